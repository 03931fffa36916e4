import { describe, expect, test } from 'vitest';
import { Random } from '../../../../../runtime/random.ts';
import { VirtualClock } from '../../../../../runtime/virtual-clock.ts';
import { ExperimentError } from '../../../../compare/rounds/experiment.ts';
import { suggestRatio } from '../../../../report/text/gate/gate-format.ts';
import { validateScenario } from '../../../../scenario/validate.ts';
import { worseText } from '../../../../verdict/gate-questions.ts';
import { accept } from '../../../lists/accepted.ts';
import { planFaultRun, planFaults } from './cost-plan.ts';
import { gateCosts } from './gate-costs.ts';

const CRASH = { kind: 'crash', target: 'leader', at: '6s', duration: '3s' };

function makeStore(more = {}) {
  const db = { command: ['db'], count: 3, metrics: '/metrics', role: () => 'leader' };
  const loads = { clients: { executor: 'constant-vus', vus: 2, duration: '5m', workload: { kind: 'http', url: '/' } } };
  return validateScenario(
    { name: 'store', description: 'A store.', system: { kind: 'processes', services: { db } }, loads, ...more },
    'test',
  );
}

const sampled = (values) =>
  Object.fromEntries(Object.entries(values).map(([name, samples]) => [name, { value: samples[0], samples }]));
const around = (value) => [1, 1.01, 0.99, 1.02].map((factor) => value * factor);

function writes({ diskBytes = 12_288, bytes = 500, syncs = 3, through = 'leader' } = {}) {
  const figures = sampled({ diskBytes: around(diskBytes), bytes: around(bytes) });
  return {
    kind: 'operation',
    name: 'each write',
    through,
    operations: 100,
    figures,
    counters: sampled({ syncs_total: around(syncs) }),
  };
}

const crashes = (figures) => ({
  kind: 'fault',
  name: 'crash of leader',
  fault: { kind: 'crash', target: 'leader' },
  figures: sampled(figures),
});

/** `play` gets the side, the scenario of the look and the side's number of such looks, and returns its accounts or its result. */
async function gate(play, { scenario = makeStore(), seed = 1, ...options } = {}) {
  const clock = new VirtualClock();
  const runs = [];
  async function runWhole(side, played, _, { earlyRecovery }) {
    const hasFaults = played.faults.length > 0;
    const earlier = runs.filter((each) => each.side === side && each.hasFaults === hasFaults).length;
    runs.push({ side, hasFaults, played });
    if (side === 'head') clock.advance(hasFaults ? played.faults.at(-1).atMs + 8_000 : 16_000);
    const given = play(side, played, earlier, earlyRecovery);
    const own = Array.isArray(given) ? { costs: { accounts: given, notSeen: [] } } : given;
    return { result: { checks: [], faults: [], ...own } };
  }
  const sides = { base: { system: scenario.system }, head: { system: scenario.system } };
  const surroundings = { clock, random: new Random(seed), signal: new AbortController().signal };
  const startMs = clock.now();
  const compared = await gateCosts(
    scenario,
    { launcher: { runWhole }, sides, thresholds: [], isLastWord: true, ...options },
    surroundings,
  );
  const blocking = (compared?.subjects ?? []).filter(
    ({ verdict, notRequired }) => verdict !== 'same' && verdict !== 'faster' && !notRequired,
  );
  return { ...compared, runs, tookMs: clock.now() - startMs, verdicts: blocking.map(({ id, verdict }) => `${id} ${verdict}`) };
}

const changing = (change) => (side) => [writes(side === 'head' ? change : {})];

test('equal costs need one look', async () => {
  const { verdicts, runs, subjects } = await gate(changing({ bytes: 600 }));
  expect([verdicts, runs.length, subjects.length]).toEqual([[], 2, 2]);
});

test('one more sync on the leader fails on fresh systems too, and the counter explains it', async () => {
  const { verdicts, runs, subjects } = await gate(changing({ diskBytes: 16_384, syncs: 4 }));
  expect([verdicts, runs.length]).toEqual([['store each write: bytes to disk slower'], 4]);
  expect(subjects.find(({ verdict }) => verdict === 'slower').causes).toMatchObject([{ kind: 'counter', name: 'syncs_total' }]);
});

test('a system with bad luck does not fail the gate', async () => {
  const { verdicts } = await gate((side, _, earlier) => [writes({ bytes: side === 'head' && earlier === 0 ? 50_000 : 500 })]);
  expect(verdicts).toEqual([]);
});

describe("a member's own counter", () => {
  const play = changing({ syncs: 6 });

  test('only explains', async () => {
    const { verdicts, notes } = await gate(play);
    expect([verdicts, notes]).toEqual([[], [expect.stringContaining('each write: syncs_total 3 → 6')]]);
  });

  test.each([
    ['a threshold', { scenario: makeStore({ thresholds: { 'metric{name:syncs_total}': ['count<100'] } }) }],
    ['thresholds.json', { thresholds: [{ benchmark: 'store *: syncs_total', change: '25%' }] }],
  ])('decides if %s names it', async (_, options) => {
    expect((await gate(play, options)).verdicts).toEqual(['store each write: syncs_total slower']);
  });

  test('does not decide under a lower limit, or under an entry for the whole scenario', async () => {
    const scenario = makeStore({ thresholds: { 'metric{name:syncs_total}': ['count>1'] } });
    expect((await gate(play, { scenario, thresholds: [{ benchmark: 'store *', change: '5%' }] })).verdicts).toEqual([]);
  });
});

test.each([
  [1_200, 'each write: bytes between members', '200%', 0],
  [1_200, 'store', '200%', 0],
  [650, 'each write: bytes between members', '10%', 1],
  [650, 'store', '10%', 0],
])(
  '500 bytes became %d under an entry of thresholds.json for %s with %s: %d rows fail',
  async (bytes, benchmark, change, failing) => {
    expect((await gate(changing({ bytes }), { thresholds: [{ benchmark, change }] })).verdicts).toHaveLength(failing);
  },
);

test('accepted.json accepts a cost by its id, and by a wildcard', async () => {
  const [row] = (await gate(changing({ bytes: 1_500 }))).subjects.filter(({ verdict }) => verdict === 'slower');
  const verdictWith = (benchmark, ratio) => {
    return accept(row, [{ benchmark, ratio, reason: 'wanted' }]).verdict;
  };
  for (const id of ['each write: bytes between members', 'store *: bytes between members'])
    expect([verdictWith(id, suggestRatio(row)), verdictWith(id, 2)]).toEqual(['accepted', 'slower']);
  expect(verdictWith('store *: bytes to disk', 9)).toBe('slower');
});

describe('with another leader', () => {
  const through = (role) => [writes({ through: role, bytes: role === 'leader' ? 500 : 900 })];

  test('further systems are started until requests take the same way in both commits', async () => {
    const { verdicts, runs, subjects } = await gate((side, _, earlier) =>
      through(side === 'base' || earlier > 1 ? 'leader' : 'follower'),
    );
    expect([verdicts, runs.length, subjects.length]).toEqual([[], 6, 2]);
  });

  test('a way that never matches is named, and is no regression', async () => {
    const { verdicts, answers, failure } = await gate((side) => through(side === 'base' ? 'leader' : 'follower'));
    expect([verdicts, answers]).toMatchObject([[], [{ name: 'store each write', answer: 'outside the scope' }]]);
    expect(failure).toContain('to a follower in the other');
  });
});

test('a cost that only BASE has is not answered', async () => {
  const notSeen = [{ what: 'each write', reason: 'single operations failed after the load, with HTTP_500' }];
  const { answers } = await gate((side) => (side === 'base' ? [writes()] : { costs: { accounts: [], notSeen } }));
  expect(answers).toMatchObject([{ answer: 'not answered', reason: expect.stringContaining('HTTP_500') }]);
});

test('a side that does not start is named', async () => {
  const { failure } = await gate((side) => {
    if (side === 'head') throw new ExperimentError('HEAD: db-1 ended');
    return [writes()];
  });
  expect(failure).toBe('HEAD: db-1 ended');
});

test('a member that ends only in HEAD keeps the gate from passing', async () => {
  const casualties = [{ member: 'db-2', reason: 'db-2 ended by itself', excused: false }];
  const costs = { accounts: [writes()], notSeen: [] };
  const { answers } = await gate((side) => (side === 'base' ? [writes()] : { costs, casualties }));
  expect(answers).toMatchObject([{ answer: 'not answered', reason: expect.stringContaining('db-2 ended by itself') }]);
});

test('stateless replicas are left to the counts of routes', async () => {
  const { subjects, runs } = await gate(() => ({ costs: { isCluster: false, accounts: [writes()], notSeen: [] } }), {
    scenario: makeStore({ faults: [CRASH] }),
  });
  expect([subjects, runs.length]).toEqual([undefined, 2]);
});

test('a violation fails the gate at once', async () => {
  const checks = [{ verdict: 'violated', checker: 'linearizability' }];
  const { subjects, runs } = await gate((side) => (side === 'base' ? [writes()] : { checks }));
  expect([subjects, runs.length]).toMatchObject([[{ verdict: 'failed', violated: true }], 2]);
});

describe('a violation in BASE', () => {
  const violating = (symptoms, diskBytes = 12_288) => ({
    checks: [{ verdict: 'violated', checker: 'set', symptoms }],
    costs: { accounts: [writes({ diskBytes })], notSeen: [] },
  });

  test.for([
    ['only', () => [writes({ diskBytes: 30_000 })], 'store each write: bytes to disk slower'],
    ['and in HEAD', () => violating(['lost'], 30_000), 'store each write: bytes to disk slower'],
  ])('%s does not stop the comparison', async ([, ofHead, expected]) => {
    expect((await gate((side) => (side === 'base' ? violating(['lost']) : ofHead()))).verdicts).toEqual([expected]);
  });

  test.for([
    [2, []],
    [Infinity, ['store failed']],
  ])('that comes only with the faults of its look %d', async ([look, expected]) => {
    const play = (side, { faults }, earlier) =>
      faults.length > 0 && earlier === (side === 'base' ? look : 0) ? violating(['lost']) : [writes()];
    const { subjects } = await gate(play, { scenario: makeStore({ faults: [CRASH] }) });
    expect(subjects.filter(({ violated }) => violated).map(({ verdict }) => `store ${verdict}`)).toEqual(expected);
  });

  test('is looked for with recoveries that are long enough', async () => {
    const play = (side, { faults }) => {
      const costs = { accounts: [crashes({ catchUpMs: [9_000] })], notSeen: [] };
      return faults.length === 0 ? [writes()] : { ...(side === 'head' && violating(['lost'])), costs };
    };
    const { runs } = await gate(play, { scenario: makeStore({ faults: [CRASH] }) });
    expect(runs.at(-1).played.recoveryMs).toBe(19_000);
  });

  test('does not excuse another kind of violation in HEAD', async () => {
    const { subjects } = await gate((side) => violating(side === 'base' ? ['lost'] : ['lost', 'unexpected']));
    expect(subjects[0]).toMatchObject({ violated: true, reason: expect.stringContaining('HEAD gave wrong responses') });
  });
});

describe('elections that take one to two timeouts', () => {
  const scenario = makeStore({ faults: [CRASH] });

  async function gateTimeouts(seed, headMs) {
    const random = new Random(seed);
    const elect = (timeoutMs) => {
      const wait = timeoutMs * (1 + Math.min(random.float(), random.float()));
      return random.chance(0.1) ? wait + elect(timeoutMs) : wait;
    };
    const play = (side, { faults }) =>
      faults.length === 0 ? [writes()] : [crashes({ unavailableMs: faults.map(() => elect(side === 'head' ? headMs : 1_000)) })];
    return gate(play, { scenario, seed });
  }
  const tally = (headMs) => Promise.all(Array.from({ length: 300 }, (_, seed) => gateTimeouts(seed, headMs)));

  test('do not fail on chance, within 90 s', async () => {
    const gates = await tally(1_000);
    expect(gates.filter(({ verdicts }) => verdicts.length > 0)).toEqual([]);
    expect(Math.max(...gates.map(({ tookMs }) => tookMs))).toBeLessThanOrEqual(90_000);
  });

  test('fail in nine gates of ten with three times the timeout', async () => {
    const failed = (await tally(3_000)).filter(
      ({ verdicts }) => verdicts[0] === 'store crash of leader: time without service slower',
    );
    expect(failed.length).toBeGreaterThan(270);
  });
});

test('only the fault that is in doubt is repeated', async () => {
  const scenario = makeStore({ faults: [CRASH, { kind: 'pause', target: 'follower', at: '20s', duration: '3s' }] });
  const play = (side, { faults }) => {
    const elections = faults.filter(({ kind }) => kind === 'crash').map(() => (side === 'head' ? 4 : 1));
    return elections.length === 0 ? [writes()] : [crashes({ elections })];
  };
  const { verdicts, runs } = await gate(play, { scenario });
  expect(verdicts).toEqual(['store crash of leader: elections slower']);
  expect(new Set(runs.at(-1).played.faults.map(({ kind }) => kind))).toEqual(new Set(['crash']));
});

describe('the plan of faults', () => {
  const planOf = (faults) => {
    const scenario = makeStore({ faults });
    return planFaultRun(scenario, planFaults(scenario, 1, 18_000)).faults.map(
      ({ kind, atMs, durationMs }) => `${kind} ${atMs}+${durationMs}`,
    );
  };

  test('keeps the length of each fault, and repeats a long one less often', () => {
    expect(planOf([{ ...CRASH, duration: '7s' }])).toEqual(['crash 2000+7000', 'crash 11500+7000']);
    expect(planOf([{ ...CRASH, duration: '1m' }])).toEqual(['crash 2000+60000']);
  });

  test('leaves out no fault', () => {
    const faults = [20, 21, 22].map((seconds, at) => ({ ...CRASH, at: `${at + 1}m`, duration: `${seconds}s` }));
    expect(planOf(faults)).toEqual(['crash 2000+20000', 'crash 24500+21000', 'crash 48000+22000']);
  });

  test('keeps overlapping faults together, and deletes data only once, at the end', () => {
    const wipe = { kind: 'wipe', target: 'follower', at: '5s', duration: '1s' };
    const slow = { kind: 'latency', target: 'all', delay: '5ms', at: '20s', duration: '2s' };
    expect(planOf([wipe, slow, { ...CRASH, at: '21s', duration: '1s' }])).toEqual([
      ...[2_000, 6_500, 11_000].flatMap((atMs) => [`latency ${atMs}+2000`, `crash ${atMs + 1_000}+1000`]),
      'wipe 15500+1000',
    ]);
  });
});

describe('a small leak', () => {
  const STEADY = [1_200, 1_250, 1_220, 1_270];
  const USUAL = [440, 700, 570, 580];
  const keeping = (memoryBytes) => [{ ...writes(), figures: sampled({ memoryBytes }) }];

  test.for([
    ['in every sample of four systems fails', () => STEADY, ['store each write: memory that stays slower'], 8],
    ['that a further system lacks passes', (earlier) => (earlier < 2 ? STEADY : USUAL), [], 6],
    ['in steps passes at once', () => [0, 9_000, 0, 12_000], [], 2],
  ])('%s', async ([, ofHead, expected, systems]) => {
    const { verdicts, runs } = await gate((side, _, earlier) => keeping(side === 'head' ? ofHead(earlier) : USUAL));
    expect([verdicts, runs.length]).toEqual([expected, systems]);
  });
});

describe.for([
  ['operation', 'each write', 'bytes', 1_100, 1_600, 'bytes between members'],
  ['idle', 'idle second', 'cpuMs', 20, 35, 'CPU time'],
  ['load', 'under load', 'loadedMs', 10, 20, 'mean response time'],
])('a moderate rise in the account of the kind %s', ([kind, name, figure, usual, risen, words]) => {
  const gateRise = (hasRisen) =>
    gate((side, _, earlier) => {
      const value = side === 'head' && hasRisen(earlier) ? risen : usual;
      return [{ kind, name, operations: 500, figures: sampled({ [figure]: around(value) }) }];
    });

  test('fails if four systems show it', async () => {
    expect((await gateRise(() => true)).verdicts).toEqual([`store ${name}: ${words} slower`]);
  });

  test('passes if one of them lacks it', async () => {
    expect((await gateRise((earlier) => earlier !== 2)).verdicts).toEqual([]);
  });
});

test.for([
  [2, false],
  [3, true],
])('%i users of three members each keep to one member during faults: %s', ([vus, pinsUsers]) => {
  const loads = { clients: { executor: 'constant-vus', vus, duration: '5m', workload: { kind: 'http', url: '/' } } };
  const scenario = makeStore({ loads, faults: [CRASH] });
  expect(planFaultRun(scenario, planFaults(scenario, 1, 22_000)).pinsUsers).toBe(pinsUsers);
});

test('a large rise in scattered samples gets further looks, whatever time they take', async () => {
  const play = (side, { faults }) =>
    faults.length === 0 ? [writes()] : [crashes({ catchUpMs: side === 'head' ? [2_500, 2_500, 2_500, 0] : [0, 0, 0, 50] })];
  const { verdicts } = await gate(play, { scenario: makeStore({ faults: [CRASH] }) });
  expect(verdicts).toEqual(['store crash of leader: time to catch up slower']);
});

test('a wait for a timer shows in the lowest times, although a busy machine raises the others', async () => {
  const play = (side) => [{ ...writes(), figures: sampled({ aloneMs: side === 'head' ? [9, 10, 10, 11] : [3, 6, 7, 8] }) }];
  expect((await gate(play)).verdicts).toEqual(['store each write: time alone slower']);
});

test.for([
  ['40 % in four systems fails, although the machine changes its speed', () => 1.4, ['store each write: CPU time slower']],
  ['15 % passes', () => 1.15, []],
  ['40 % in only three systems passes', (earlier) => (earlier < 3 ? 1.4 : 1), []],
])('CPU time that rises by %s', async ([, factorAt, expected]) => {
  const play = (side, _, earlier) => {
    const cpuMs = around([1.5, 3, 1, 2][earlier] * (side === 'head' ? factorAt(earlier) : 1));
    return [{ ...writes(), figures: sampled({ cpuMs }) }];
  };
  expect((await gate(play)).verdicts).toEqual(expected);
});

test('three faults each come twice in the first look', () => {
  const faults = [CRASH, { ...CRASH, target: 'follower', at: '20s' }, { ...CRASH, kind: 'pause', at: '40s' }];
  const scenario = makeStore({ faults });
  expect(planFaultRun(scenario, planFaults(scenario, 1, 22_000)).faults).toHaveLength(6);
});

describe('a time that the recovery cuts off', () => {
  const gateCatchUp = (baseMs, headMs, isSeenLive = true) =>
    gate(
      (side, { faults, recoveryMs: maxMs }, _, earlyRecovery) => {
        if (faults.length === 0) return [writes()];
        const recoveryMs = isSeenLive ? maxMs : earlyRecovery.minMs;
        const neededMs = side === 'base' ? baseMs : headMs;
        const samples = faults.map((_, at) => Math.min(neededMs + at, recoveryMs));
        const catchUpMs = { value: samples[0], samples, ...(neededMs > recoveryMs && { cutOff: samples }) };
        return [{ ...crashes({}), figures: { catchUpMs } }];
      },
      { scenario: makeStore({ faults: [CRASH] }) },
    );
  const findRow = ({ subjects }) => subjects.find(({ id }) => id.endsWith('time to catch up'));

  test.for([
    [0, 60_000],
    [2_000, 60_000],
    [5_000, 60_000],
    [30_000, Infinity],
  ])('fails as a lower bound if %d ms became %d ms', async ([baseMs, headMs]) => {
    for (const isSeenLive of [true, false]) {
      const row = findRow(await gateCatchUp(baseMs, headMs, isSeenLive));
      expect(row).toMatchObject({ verdict: 'slower', base: expect.closeTo(baseMs, -1), cost: { atLeast: ['head'] } });
      expect(worseText(row)).toContain('became at least');
    }
  });

  test.for([
    [2_000, 2_000, 4],
    [2_000, 3_900, 6],
    [8_000, 8_000, 6],
    [30_000, 35_000, 8],
  ])('is measured to its end, and passes, if %d ms became %d ms', async ([baseMs, headMs, systems]) => {
    const gates = [await gateCatchUp(baseMs, headMs), await gateCatchUp(baseMs, headMs, false)];
    for (const each of gates) expect(findRow(each)).toMatchObject({ verdict: 'same', head: expect.closeTo(headMs, -1) });
    // Only a recovery that the run cannot see while it lasts needs further systems.
    expect(gates.map(({ runs }) => runs.length)).toEqual([4, systems]);
  });

  test('is not called the same if neither commit ever recovers', async () => {
    const compared = await gateCatchUp(Infinity, Infinity);
    expect(compared.runs).toHaveLength(4);
    expect(findRow(compared)).toMatchObject({ verdict: 'undecided', notRequired: true, cost: { atLeast: ['base', 'head'] } });
  });
});

describe('an outage at four of ten faults', () => {
  const tally = (baseShare, headShare) =>
    Promise.all(
      Array.from({ length: 100 }, (_, seed) => {
        const random = new Random(seed);
        const play = (side, { faults }) => {
          const drawGap = () => (random.chance(side === 'base' ? baseShare : headShare) ? 2_000 : 20) * (1 + random.float());
          return faults.length === 0 ? [writes()] : [crashes({ longestGapMs: faults.map(drawGap) })];
        };
        return gate(play, { scenario: makeStore({ faults: [CRASH] }), seed });
      }),
    );

  test('fails in most gates, and the row says how often it came', async () => {
    const rows = (await tally(0, 0.4)).flatMap(({ subjects }) => subjects.filter(({ verdict }) => verdict === 'slower'));
    expect(rows.length).toBeGreaterThan(75);
    expect(rows.filter(({ reason }) => /^at \d+ of \d+ faults$/.test(reason)).length).toBeGreaterThan(60);
  });

  test.for([0.1, 0.4])('passes if both commits have it at a share of %d', async (share) => {
    expect((await tally(share, share)).filter(({ verdicts }) => verdicts.length > 0).length).toBeLessThanOrEqual(2);
  });
});

describe('work in bursts', () => {
  const STEADY = [12_000, 12_100, 11_900, 12_000];

  test.for([
    ['fails by its mean', () => [12_000, 90_000, 12_100, 11_900], ['store each write: bytes to disk slower'], 8],
    ['passes at once if it adds up to the same', () => [0, 48_000, 0, 0], [], 2],
    ['passes if it comes only once', (earlier) => (earlier === 0 ? [12_000, 90_000, 12_100, 11_900] : STEADY), [], 6],
  ])('%s', async ([, ofHead, expected, systems]) => {
    const play = (side, _, earlier) => [
      { ...writes(), figures: sampled({ diskBytes: side === 'head' ? ofHead(earlier) : STEADY }) },
    ];
    const { verdicts, runs } = await gate(play);
    expect([verdicts, runs.length]).toEqual([expected, systems]);
  });
});

test.for([
  [10, { 'mean response time': 'slower', 'bytes to disk': 'same' }],
  [1, { 'mean response time': 'same', 'bytes to disk': 'faster' }],
])('larger batches are a lower cost only if nobody waits for them: %d ms', async ([headMs, expected]) => {
  const underLoad = (loadedMs, diskBytes) => [
    {
      kind: 'load',
      name: 'under load',
      operations: 500,
      figures: sampled({ loadedMs: around(loadedMs), diskBytes: around(diskBytes) }),
    },
  ];
  const { subjects } = await gate((side) => (side === 'base' ? underLoad(1, 12_000) : underLoad(headMs, 2_000)));
  expect(Object.fromEntries(subjects.map(({ cost, verdict }) => [cost.figure, verdict]))).toEqual(expected);
});

test.for([
  [900, []],
  [2_000, ['store each write: bytes between members slower']],
])('a rise to %d bytes counts only beyond the error of the idle cost', async ([headBytes, expected]) => {
  const play = (side) => [
    {
      ...writes(),
      figures: { bytes: { ...sampled({ bytes: around(side === 'head' ? headBytes : 100) }).bytes, idleError: 1_000 } },
    },
  ];
  expect((await gate(play)).verdicts).toEqual(expected);
});

test.for([
  ["that BASE's idle moments meet less often passes at once", [3_000, 3_100, 23_000, 3_000], [], 2],
  ['that BASE lacks fails', [3_000, 3_100, 3_200, 3_000], ['store idle second: bytes between members slower'], 4],
])('a periodic task %s', async ([, ofBase, expected, systems]) => {
  const play = (side) => [
    { kind: 'idle', name: 'idle second', figures: sampled({ bytes: side === 'base' ? ofBase : around(22_000) }) },
  ];
  const { verdicts, runs } = await gate(play);
  expect([verdicts, runs.length]).toEqual([expected, systems]);
});

test('a long fault whose requests took different ways is repeated, whatever time that takes', async () => {
  const play = (side, { faults }, earlier) => {
    if (faults.length === 0) return [writes()];
    const unavailableMs = faults.map(() => (side === 'head' ? 9_000 : 2_000));
    return [{ ...crashes({ unavailableMs }), through: side === 'head' && earlier === 0 ? 'any' : 'leader' }];
  };
  const { verdicts } = await gate(play, { scenario: makeStore({ faults: [{ ...CRASH, duration: '1m' }] }) });
  expect(verdicts).toEqual(['store crash of leader: time without service slower']);
});

test('an outage of a steady length that doubles at half of the faults fails', async () => {
  const play = (side, { faults }) =>
    faults.length === 0
      ? [writes()]
      : [crashes({ longestGapMs: side === 'head' ? [2_950, 1_480, 2_960, 1_490] : around(1_500) })];
  const { verdicts } = await gate(play, { scenario: makeStore({ faults: [CRASH] }) });
  expect(verdicts).toEqual(['store crash of leader: longest gap slower']);
});
