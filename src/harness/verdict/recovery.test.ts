import { describe, expect, test } from 'vitest';
import { describeCosts } from '../report/text/figures/fault-cost.ts';
import { reasonsOf } from '../report/text/verdict/reasons.ts';
import type { FaultWindow } from '../result/schema.ts';
import { AFTER, countedScenario, CRASH, RECOVERY, type Story, type Tries, WARMUP } from './testing/counted-scenario.ts';
import { decideInWords } from './testing/sentences.ts';

const ALLOWED = { operations_failed: 'rate<0.9', checks: 'rate>0.1' };
const scenarioOf = (tries: Tries[], more: Partial<Story> = {}) =>
  countedScenario({ tries, faults: [CRASH], ...more, thresholds: { ...ALLOWED, ...more.thresholds } });
const judge = (tries: Tries[], more: Partial<Story> = {}) => decideInWords(scenarioOf(tries, more));
const codes = (tries: Tries[], more: Partial<Story> = {}) => judge(tries, more).map((reason) => Number.parseInt(reason));

const price = [
  { name: 'price', ok: 50 },
  { name: 'price', in: RECOVERY, ok: 20 },
  { name: 'price', in: AFTER, ok: 50 },
];
const orders = (after: Tries, before: Tries = { ok: 50 }): Tries[] => [
  ...price,
  { name: 'orders', ...before },
  { name: 'orders', in: CRASH, failed: 10 },
  { name: 'orders', in: AFTER, ...after },
];
const flow = (after: Tries, kind: Tries['kind'] = 'request'): Tries[] => [
  { kind: 'iteration', name: 'function', ok: 50 },
  { kind, name: 'GET /orders', ok: 50 },
  { kind: 'iteration', name: 'function', in: AFTER, ...(after.isCaught === true ? { ok: 50 } : after) },
  { kind, name: 'GET /orders', in: AFTER, ...after },
];

describe('an operation that worked before a fault', () => {
  test('must work again, whatever the scenario allows in general', () => {
    expect(judge(orders({ ok: 50 }))).toEqual([]);
    expect(judge(orders({ failed: 50, code: 'HTTP_503' }))).toEqual([
      '99 `orders` did not recover after the crash of db at 5.0s: 50 of 50 operations failed (HTTP_503)',
    ]);
  });

  test.each([
    [{ 'operations_failed{phase:after}': 'rate<=1' }, []],
    [{ 'operations_failed{phase:after,operation:orders}': 'rate<=1' }, []],
    [{ 'errors{phase:after,code:500}': 'rate<=1' }, []],
    [{ 'errors{phase:after,code:429}': 'rate<=1' }, [99]],
    [{ 'operations_failed{phase:after,operation:price}': 'rate<=1' }, [99]],
    [{ 'operations_failed{operation:orders}': 'rate<=1' }, [99]],
    [{ 'operations_failed{phase:recovery}': 'rate<=1' }, [99]],
    [{ 'checks{phase:after}': 'rate>=0' }, [99]],
    [{ 'response_time{phase:after}': 'max<500' }, [99]],
  ])('and fails for good gives, with %j, the exit codes %j', (thresholds, expected) => {
    expect(codes(orders({ failed: 50 }), { thresholds })).toEqual(expected);
  });

  test.each<[string, Tries, Tries, number[]]>([
    ['a third of it fails', { ok: 40, failed: 20 }, { ok: 50 }, [99]],
    ['it is rare, and fails three times', { failed: 3 }, { ok: 2 }, [99]],
    ['it is rare, and fails twice', { failed: 2 }, { ok: 2 }, [0]],
    ['it is rare, and failed before too', { failed: 3 }, { ok: 2, failed: 1 }, [0]],
    ['it is rare, and succeeds once', { ok: 1, failed: 3 }, { ok: 2 }, []],
    ['it worked only in the warm-up, and nothing else was tried', { failed: 50 }, { in: WARMUP, ok: 50 }, [99]],
    ['it fails as often as before', { ok: 70, failed: 30 }, { ok: 75, failed: 25 }, []],
    ['a few stragglers fail', { ok: 295, failed: 5 }, { ok: 4_000 }, []],
    ['the end of the load cuts some off', { ok: 50, failed: 30, code: 'cut-off' }, { ok: 50 }, []],
  ])('if %s', (_, after, before, expected) => expect(codes(orders(after, before))).toEqual(expected));

  test('is compared with the baseline, and not with a bad warm-up', () => {
    expect(codes([...orders({ ok: 25, failed: 25 }), { name: 'orders', in: WARMUP, failed: 50 }])).toEqual([99]);
  });

  test('is also compared with a warm-up without failures, so that a short baseline is enough', () => {
    expect(codes([...orders({ ok: 24, failed: 32 }, { ok: 8 }), { name: 'orders', in: WARMUP, ok: 8 }])).toEqual([99]);
  });

  test('has not recovered in time if it works again only later', () => {
    const late = [...orders({ in: [8, 10], failed: 20 }), { name: 'orders', in: [10, 20], ok: 100 } as const];
    expect(judge(late)).toEqual([
      '99 `orders` did not recover in time after the crash of db at 5.0s: 20 of 120 operations failed (HTTP_500) after the recovery time, the last at 9.8s. To allow that, raise the option recovery',
    ]);
    expect(judge([...orders({ failed: 20 }), { name: 'orders', in: AFTER, ok: 100 }])).toEqual([
      expect.stringContaining('did not recover after'),
    ]);
  });

  test('is not accused of the next fault', () => {
    const tries = [...orders({ in: [8, 10], ok: 20 }), { name: 'orders', in: [10, 11], failed: 30, takesMs: 2_000 } as const];
    expect(judge([...tries, { name: 'orders', in: [15, 20], ok: 20 }], { faults: [CRASH, [11, 12]] })).toEqual([]);
  });

  test.each([
    [[], '5.0s'],
    [[{ name: 'orders', in: [6, 7], ok: 5 }], '7.0s'],
    [[{ name: 'orders', in: [8, 9], ok: 5 }], '7.0s'],
  ] as const)('is tied to the first fault that no success followed: %#', (between, at) => {
    const tries = [...orders({ in: [10, 20], failed: 50 }), ...between];
    expect(judge(tries, { faults: [[7, 8], CRASH] })).toEqual([expect.stringContaining(`after the crash of db at ${at}`)]);
  });

  test('is judged after each fault, also if the next one repairs it', () => {
    const tries = [...orders({ in: [8, 11], failed: 20 }), { name: 'orders', in: [15, 20], ok: 50 } as const];
    expect(judge(tries, { faults: [CRASH, [11, 12]] })).toEqual([expect.stringContaining('at 5.0s: 20 of 20')]);
  });

  test('is not judged after a member that may stay down, or a fault that may not have been undone', () => {
    const casualty = { member: 'db', what: 'not-started' as const, atMs: 6_000, reason: '', lastLines: [], excused: true };
    expect(codes(orders({ failed: 50 }), { casualties: [casualty] })).toEqual([]);
    expect(codes(orders({ failed: 50 }), { casualties: [{ ...casualty, atMs: 25_000 }] })).toEqual([99]);
    const unproven = scenarioOf(orders({ failed: 50 }));
    Object.assign(unproven.faults[0]?.proof as object, { proven: false });
    expect(decideInWords(unproven)).toEqual(['96 invalid: the fault crash of db had no observed effect']);
  });
});

test.for<[string, { after?: object; load?: object; thresholds?: Story['thresholds'] }, number]>([
  ['no response is quick again', {}, 99],
  ['the only limit on times is for the baseline', { thresholds: { 'response_time{phase:baseline}': 'max<9' } }, 99],
  ['the only limit on times is for another load', { thresholds: { 'response_time{load:b}': 'max<900' } }, 99],
  ['a threshold allows that time', { thresholds: { 'response_time{phase:after}': 'max<900' } }, 0],
  ['a threshold on the whole run allows it', { thresholds: { response_time: 'max<900' } }, 0],
  ['some responses are quick, as from a cache that fills', { after: { p50: 200, min: 3 } }, 0],
  ['there are few responses', { after: { min: 150 } }, 0],
  ['the load rises', { load: { stages: [] } }, 0],
  ['a load joins later', { load: { startTimeMs: 6_000 } }, 0],
])('an operation that works again, but a hundred times slower: %s', ([, { after, load, thresholds = {} }, exitCode]) => {
  const times = { baseline: { p50: 2, min: 1 }, after: after ?? { p50: 200, min: 150 } };
  const statistics = Object.entries(times).map(([phase, serviceTime]) => {
    return { load: 'a', operation: 'orders', outcome: 'ok', phase, responseTime: serviceTime, serviceTime };
  });
  const configuration = { loads: { a: { startTimeMs: 0, ...load } } };
  expect(decideInWords({ ...scenarioOf(orders({ ok: 50 }), { thresholds }), statistics, configuration })).toEqual([
    expect.stringContaining(`${exitCode} \`orders\` stayed slow after the crash of db`),
  ]);
});

describe('in a flow', () => {
  test('the request is named, and not the step and iteration that fail with it', () => {
    const tries = [
      ...flow({ failed: 50 }),
      ...flow({ failed: 50 }, 'step')
        .map((each) => ({ ...each, name: 'buy' }))
        .filter(({ kind }) => kind === 'step'),
    ];
    expect(judge(tries)).toEqual([
      '99 `GET /orders` did not recover after the crash of db at 5.0s: 50 of 50 requests failed (HTTP_500)',
    ]);
    expect(judge(flow({ failed: 50 }, 'step'))).toEqual([expect.stringContaining('the step `GET /orders`')]);
    const other = flow({ failed: 50 }).flatMap((each) => (each.kind === 'iteration' ? [{ ...each, load: 'b' }] : []));
    expect(judge([...tries, ...other])).toContainEqual(expect.stringContaining('the load b did not recover'));
  });

  test.each(['request', 'check'] as const)('a %s must recover although the flow goes on', (kind) => {
    expect(codes(flow({ failed: 50, isCaught: true }, kind))).toEqual([99]);
  });

  test.each([
    'operations_failed{phase:after}',
    'operations_failed{phase:after,operation:function}',
    'requests_failed{phase:after}',
    'requests_failed{phase:after,operation:GET /orders}',
  ])('%s speaks for both the request and the iteration', (metric) => {
    expect(judge(flow({ failed: 50 }), { thresholds: { [metric]: 'rate<=1' } })).toEqual([]);
  });

  test('a threshold on a request that works does not speak for the iteration', () => {
    const tries = [
      ...flow({ failed: 50 }).filter(({ kind }) => kind === 'iteration'),
      { kind: 'request', in: AFTER, ok: 50 } as const,
    ];
    expect(codes(tries, { thresholds: { 'requests_failed{phase:after}': 'rate<=1' } })).toEqual([99]);
  });

  test('a login that no user repeats is not missed', () => {
    expect(judge([...flow({ ok: 50 }), { kind: 'request', name: 'login', in: [4, 6], ok: 5 }])).toEqual([]);
  });
});

describe('an operation that hangs', () => {
  const hanging = (tries: Tries, before: Tries = {}): Tries[] => [
    { ok: 50, ...before },
    { failed: 1, takesMs: 30_000, code: 'cut-off', ...tries },
  ];

  test('and began after the fault shows that the system did not recover', () => {
    expect(judge(hanging({ in: RECOVERY }))).toEqual([
      '99 the load a did not recover after the crash of db at 5.0s: nothing succeeded any more, and every user was still waiting for a response after the recovery time. Look for a call without a timeout in the service',
    ]);
    expect(judge(hanging({ in: AFTER, failed: 4 }))).toEqual([
      expect.stringMatching(/^99 .* 4 of 4 operations failed \(cut-off\)/),
    ]);
  });

  test('and began during the fault leaves the run undecided', () => {
    expect(judge(hanging({ in: CRASH }))).toEqual([expect.stringMatching(/^96 it is unknown whether the load a recovered/)]);
  });

  test('proves nothing if the load ended soon, if successes take as long, or if other operations went on', () => {
    expect(codes(hanging({ in: RECOVERY }), { loadEnd: 8.5 })).toEqual([0]);
    expect(codes(hanging({ in: RECOVERY, takesMs: 2_500 }))).toEqual([0]);
    expect(codes(hanging({ in: RECOVERY }, { in: [1, 1.1], takesMs: 3_500 }), { loadEnd: 14 })).toEqual([0]);
    expect(codes([...hanging({ in: RECOVERY }), ...price])).toEqual([0]);
    expect(codes([...hanging({ in: RECOVERY }), { in: RECOVERY, ok: 3 }])).toEqual([]);
  });
});

describe('if the load ends too soon', () => {
  const soon = { loadEnd: 7 };
  const stopped = [{ ok: 50 }, { in: CRASH, failed: 10 }] as const;

  test('a warning says so, and the run passes', () => {
    expect(judge([...stopped], soon)).toEqual([
      '0 the load ended too soon to tell whether the load a recovered after the crash of db at 5.0s: let it go on after the fault and its recovery',
    ]);
    expect(codes([{ ok: 50 }], soon)).toEqual([0]);
    expect(judge([...stopped], { ...soon, status: 'aborted' })).toEqual([expect.stringContaining('aborted')]);
  });

  test('the run is undecided if every try since the fault has failed', () => {
    const dead = [...stopped, { in: [6, 7], failed: 20 }] as Tries[];
    expect(judge(dead, soon)).toEqual([
      '96 the load ended too soon to tell whether the load a recovered after the crash of db at 5.0s, and every try since the fault has failed: let it go on after the fault and its recovery',
    ]);
    expect(codes(dead, { ...soon, thresholds: { 'operations_failed{phase:recovery}': 'rate<=1' } })).toEqual([0]);
    expect(codes([...stopped, { in: [6, 7], failed: 1 }], soon)).toEqual([0]);
    expect(codes([...stopped, { in: [6, 7], failed: 20, code: 'cut-off' }], soon)).toEqual([0]);
    const casualty = { member: 'db', what: 'not-started' as const, atMs: 6_000, reason: '', lastLines: [], excused: true };
    expect(codes(dead, { ...soon, casualties: [casualty] })).toEqual([0]);
  });

  test('only the request of a flow is named, and a threshold on its iterations allows its failures', () => {
    const dead = flow({ in: [6, 7], failed: 20 });
    expect(judge(dead, soon)).toEqual([expect.stringMatching(/^96 .* whether `GET \/orders` recovered/)]);
    expect(codes(dead, { ...soon, thresholds: { 'operations_failed{phase:recovery,operation:function}': 'rate<=1' } })).toEqual([
      0,
    ]);
  });

  test('a success after the fault is enough, unless a failure follows it', () => {
    const worked = [...stopped, { in: [6, 6.5], ok: 5 }] as Tries[];
    expect(judge(worked, soon)).toEqual([]);
    expect(codes([...worked, { in: [6.5, 7], failed: 5 }], soon)).toEqual([0]);
    expect(codes([...worked, { in: [6.5, 7], failed: 5, code: 'cut-off' }], soon)).toEqual([]);
    expect(codes([{ ok: 50 }, { in: CRASH, ok: 10 }], soon)).toEqual([0]);
  });

  test('a load that had ended before the fault is not missed', () => {
    expect(judge([...orders({ ok: 50 }), { load: 'fill', ok: 100 }])).toEqual([]);
  });
});

test('a connection that a fault has closed does not count against the time in which its user notices', () => {
  const lost = { in: AFTER, failed: 10, code: 'WS_CLOSED' };
  const open = { kind: 'connection', name: 'connect', ok: 10 } as const;
  expect(judge([open, { ok: 100 }, lost, { in: AFTER, ok: 20 }])).toEqual([]);
  expect(codes([open, { ok: 100 }, lost, { ...open, in: AFTER }, lost, { in: AFTER, ok: 20 }])).toEqual([99]);
});

test('the cost of a fault is reported for each operation', () => {
  const scenario = scenarioOf(orders({ ok: 50 }));
  expect(describeCosts(scenario.faults[0] as FaultWindow, scenario)).toEqual([
    '`orders` failed 10 of 10 times',
    '`price` failed 0 of 20 times',
  ]);
  expect(reasonsOf(scenario)[0]).toBe('crash of db at 5.0s, for 1.0s: `orders` failed 10 of 10 times');
});

describe('with several loads', () => {
  const other = [
    { load: 'b', ok: 50 },
    { load: 'b', in: AFTER, ok: 50 },
  ];

  test('one that goes on does not hide one whose users all hang', () => {
    expect(codes([...other, { ok: 50 }, { in: RECOVERY, failed: 1, takesMs: 30_000, code: 'cut-off' }])).toEqual([99]);
  });

  test("a threshold on one's iterations does not speak for the other's requests", () => {
    const tries = [...flow({ failed: 50 }), ...other.map((each) => ({ ...each, kind: 'iteration' as const }))];
    expect(codes(tries, { thresholds: { 'operations_failed{load:b,phase:after}': 'rate<=1' } })).toEqual([99]);
  });

  test('one that did not recover does not hide that another was not tried', () => {
    expect(codes([...orders({ failed: 50 }), { load: 'b', ok: 50 }, { load: 'b', in: CRASH, failed: 5 }])).toEqual([99, 0]);
  });
});

test('an operation that worked only in the warm-up must work again, and one that never worked need not', () => {
  expect(judge(orders({ ok: 25, failed: 25 }, { in: WARMUP, ok: 50 }))).toEqual([expect.stringContaining('did not recover')]);
  expect(judge([...price, { name: 'new', in: AFTER, failed: 3 }])).toEqual([expect.stringMatching(/^0 `new` never succeeded/)]);
});

describe('if the scenario plans time to see the recovery', () => {
  const exitCodes = (tries: readonly Tries[], backAt: number, durationMs = 1_000) => {
    const story = { tries, faults: [[5, backAt]], thresholds: { operations_failed: 'rate<1' } } as const;
    const configuration = { recoveryMs: 2_000, faults: [{ atMs: 5_000, durationMs }] };
    return decideInWords({ ...countedScenario(story), configuration }).map((text) => Number.parseInt(text));
  };

  test('a restart that outlasts the load leaves it open, unlike a fault that was planned so', () => {
    const tries = [{ ok: 50 }, { in: [5, 20], failed: 150 }] as const;
    expect([exitCodes(tries, 21), exitCodes(tries, 21, 15_000)]).toEqual([[96], [0]]);
  });

  test('fewer tries of a broken operation do not make it pass', () => {
    expect([3, 1].map((failed) => exitCodes(orders({ failed }), 6))).toEqual([[99], [96]]);
  });
});

test('a threshold that has no value because all users hang does not hide the hang', () => {
  const scenario = scenarioOf([{ ok: 50 }, { in: RECOVERY, failed: 1, takesMs: 30_000, code: 'cut-off' }]);
  const metric = 'operations_failed{phase:after}';
  scenario.thresholds.push({ metric, threshold: 'rate<0.1', passed: false, undecided: true, aborted: false });
  expect(decideInWords(scenario)[0]).toMatch(/^99 the load a did not recover/);
});
