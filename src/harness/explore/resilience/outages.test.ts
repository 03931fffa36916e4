// The rows long-outage, idle-restart and down-at-start, and a scenario's own rows.

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { FaultWindow, ScenarioResult } from '../../result/schema.ts';
import { defineScenario, processes } from '../../scenario/scenario.ts';
import { validateScenario } from '../../scenario/validate.ts';
import { FAILURES } from './failures/registry.ts';
import { during, HANGS, type Model, type ModelRequest, testModel } from './testing/model.ts';

async function judge(row: string, model: Model) {
  const matrix = await testModel([row], model);
  const [{ outcome, weaknesses, problem, runs }] = matrix.rows as [(typeof matrix.rows)[number]];
  return { ...matrix, outcome, problem, runs: runs.length, found: weaknesses.map(({ kind, label }) => `${kind}: ${label}`) };
}

const FAILS = { error: 'HTTP_503' };
const sinceEnd = ({ fault, atMs }: ModelRequest) => (fault === undefined ? -Infinity : atMs - fault.endMs);
const failingUntil = (untilMs: number): Model => ({
  respond: (r) => r.load === 'orders' && r.fault && sinceEnd(r) < untilMs && FAILS,
});

test.for(FAILURES)('the reference has the summary of $name', ({ name, summary }) => {
  const page = readFileSync(new URL('../../../../docs/reference/exploring.md', import.meta.url), 'utf8');
  expect(page).toContain(`| \`${name}\` | ${summary}`);
});

describe('long-outage', () => {
  test('a client that gives up for good is named in the second run, also on a busy machine', async () => {
    expect(await judge('long-outage', { ...failingUntil(Infinity), stallMs: 300 })).toMatchObject({
      found: ['no-recovery: does not recover'],
      runs: 2,
    });
  });

  test('a back-off that has grown to 40 s is no weakness, and the cell has the time', async () => {
    const { outcome, rows } = await judge('long-outage', failingUntil(40_000));
    expect([outcome, rows[0]?.cells[0]?.text]).toEqual(['passed', 'fails in 5.00ms, back after 39.9s']);
  });

  test('a back-off that is longer than the outage is one', async () => {
    expect((await judge('long-outage', failingUntil(65_000))).found).toEqual(['no-recovery: recovers only after 1m05s']);
  });
});

describe('idle-restart', () => {
  /** The first requests after the pause fail. The model's restart ends 5.8 s before the load goes on. */
  const stale = (failures: number, open = 10): Model => ({ ...failingUntil(5_800 + 100 * failures), open: () => open });

  test('a burst on a slowed link comes first, and no request is sent from then until the time for recovery is over', async () => {
    const [, variant] = (await testModel(['idle-restart'])).variants;
    expect(variant?.faults).toMatchObject([
      { kind: 'latency', at: '2.5s', duration: '1.4s' },
      { kind: 'crash', at: '4.9s', duration: '1s' },
    ]);
    const { stages } = (variant?.loads?.['orders'] ?? {}) as { stages: { target: number; duration: string }[] };
    const levels = stages.filter(({ duration }) => duration !== '0s').map(({ target, duration }) => `${target} for ${duration}`);
    expect(levels).toEqual(['10 for 2.9s', '80 for 250ms', '0 for 8750ms', '10 for 4s']);
  });

  test.for([
    [8, ['stale-connections: 8 fail on stale connections'], 1],
    [1, ['stale-connections: 1 fails on stale connections'], 2],
  ] as const)('%d failures after the pause are stale connections', async ([failures, found, runs]) => {
    expect(await judge('idle-restart', stale(failures))).toMatchObject({ found, runs });
  });

  test('more failures than connections are a slow recovery, whose remedy names the pool too', async () => {
    const { rows } = await judge('idle-restart', stale(15));
    expect(rows[0]?.weaknesses).toMatchObject([{ kind: 'no-recovery', remedy: expect.stringContaining('test a connection') }]);
  });

  test('one failure that no other run repeats is no weakness', async () => {
    const model: Model = { respond: (r) => r.run === 1 && stale(1).respond?.(r) };
    expect((await judge('idle-restart', model)).outcome).toBe('passed');
  });

  test('the pause grows if the dependency needs longer, and the early failures are not counted', async () => {
    const model = { ...failingUntil(2_000), comebackMs: 5_000, open: () => 50 };
    expect(await judge('idle-restart', model)).toMatchObject({ outcome: 'passed', runs: 2 });
  });

  test('a caller without lasting connections gets no such failure test', async () => {
    expect((await testModel(['db'], { open: () => 0 })).rows.map(({ failure }) => failure)).not.toContain('idle-restart');
  });
});

describe('down-at-start', () => {
  const casualty = (what: 'ended' | 'not-started', atMs: number) =>
    ({ member: 'api', what, atMs, reason: 'api ended', lastLines: ['Error: ECONNREFUSED'], excused: false }) as const;
  /** The caller ends at these times after the row's start, and its restart policy starts it again unless it `staysDown`. */
  const ending = (what: 'ended' | 'not-started', offsetsMs: number[], staysDown: boolean): Model => {
    const times = (fault: FaultWindow) => offsetsMs.map((ms) => fault.startMs + ms);
    const result = (fault: FaultWindow): Partial<ScenarioResult> => ({
      casualties: times(fault).map((atMs) => casualty(what, atMs)),
      reasons: times(fault).map((_, at) => ({ kind: 'casualty', exitCode: 99, casualty: at })),
      roles: times(fault)
        .flatMap((atMs) => [
          { node: 'api', role: 'down' as const, atMs, term: 0 },
          { node: 'api', role: 'up' as const, atMs: atMs + 100, term: 0 },
        ])
        .slice(0, staysDown ? -1 : undefined),
    });
    return {
      hasOneReplica: true,
      ...(staysDown && failingUntil(Infinity)),
      result: (_, fault) => result(fault),
      details: (fault) => fault && { exits: times(fault).map((atMs) => ({ member: 'api', atMs, code: 1 })) },
    };
  };

  test.for(['ended', 'not-started'] as const)('a caller that has %s for good fails to start', async (what) => {
    expect(await judge('down-at-start', ending(what, [1_200], true))).toMatchObject({
      found: ['fails-to-start: api fails to start'],
      problem: undefined,
      runs: 1,
    });
  });

  test('a caller that its restart policy brings back gets a tick and a note', async () => {
    const { outcome, notes } = await judge('down-at-start', ending('ended', [1_200, 2_000, 4_000], false));
    expect([outcome, notes.at(-1)]).toEqual(['passed', expect.stringContaining('`api` ended 3 times')]);
  });

  test('a restart policy that gives up is named after a longer run', async () => {
    expect(await judge('down-at-start', ending('ended', [1_200, 2_000], true))).toMatchObject({
      found: ['fails-to-start: api fails to start'],
      runs: 2,
    });
  });

  test('a restart policy excuses no death in another row', async () => {
    expect((await judge('restart', ending('ended', [100], false))).found).toEqual(['dies: dies: api']);
  });

  test('a member that dies, and that its policy restarts in vain, is named after one run', async () => {
    const model = ending('ended', [100, 1_500], true);
    const result: Model['result'] = (run, fault) => {
      const ended = model.result?.(run, fault);
      return {
        ...ended,
        casualties: ended?.casualties?.map((each, at) => (at === 0 ? each : casualty('not-started', each.atMs))),
      };
    };
    expect(await judge('long-outage', { ...model, result })).toMatchObject({
      found: ['dies: dies: api'],
      problem: undefined,
      runs: 1,
    });
  });

  test('a caller that starts, but never connects, does not recover', async () => {
    expect((await judge('down-at-start', failingUntil(Infinity))).found).toEqual(['no-recovery: does not recover']);
  });

  test('the dependency stays down for longer than the caller needs to start', async () => {
    const { variants } = await judge('down-at-start', { details: () => ({ starts: [{ member: 'api-2', tookMs: 12_000 }] }) });
    expect(variants[1]?.faults).toMatchObject([
      { target: 'api', at: '2.5s', duration: '1s' },
      { target: 'db', at: '3s', duration: '16.5s' },
    ]);
  });
});

describe("a scenario's own row", () => {
  const both = [
    { kind: 'hold', between: ['api', 'db'], at: '10s', duration: '12s' },
    { kind: 'crash', target: 'idle', at: '11s', duration: '2s' },
  ] as const;
  const resilience = { rows: { both } };

  test('has its faults after the baseline, at their distances, and is the last row', async () => {
    const { variants, outcome } = await judge('both', { resilience });
    expect([outcome, variants[1]?.faults]).toEqual([
      'passed',
      [
        { ...both[0], at: '2.5s' },
        { ...both[1], at: '3.5s' },
      ],
    ]);
    expect((await testModel(['deploy', 'both'], { resilience })).rows.at(-1)).toMatchObject({ id: 'both', failure: 'both' });
  });

  test('is judged by the load, and by every link', async () => {
    expect((await judge('both', { resilience, ...during('orders', HANGS) })).found).toEqual([
      'hangs: hangs: no response in 10.0s',
    ]);
    const worker: Model['worker'] = (atMs, fault) => (fault === undefined || atMs < fault.startMs ? 200 : 0);
    expect((await judge('both', { resilience, worker })).found).toEqual(['no-recovery: idle: never uses db again']);
  });

  test('is not tested if one of its faults was skipped', async () => {
    const skippedFaults = [{ kind: 'hold', target: 'api and db', atMs: 2_500, reason: 'no means' }];
    const { problem } = await judge('both', { resilience, result: (_, fault) => ({ faults: [fault], skippedFaults }) });
    expect(problem).toBe("the fault 'hold api and db' was skipped: no means");
  });

  test.for([
    [{ a: [] }, 'resilience.rows.a'],
    [{ 'a:b': both }, 'lower case letters'],
    [{ a: [{ ...both[1], target: 'dp' }] }, 'resilience.rows.a[0].target must be one of'],
    [{ a: [both[1], both[1]] }, 'resilience.rows.a[1] must not overlap resilience.rows.a[0]'],
  ] as const)('%j is refused', ([rows, message]) => {
    const scenario = defineScenario({
      name: 'a',
      description: 'A.',
      system: processes({ db: { command: ['db'] }, idle: { command: ['idle'] }, api: { command: ['api'] } }),
      loads: { a: { executor: 'constant-vus', vus: 1, duration: '9s', workload: { kind: 'http', url: '/' } } },
      resilience: { rows },
    });
    expect(() => validateScenario(scenario, 'a', '/a.ts')).toThrow(message);
  });
});

describe('memory in a long outage', () => {
  const secondsDown = (atMs: number): number => Math.max(0, atMs / 1_000 - 2.5);

  test.for<[string, (seconds: number) => number, string[], boolean]>([
    ['triples, and is freed', (seconds) => (seconds < 61 ? 2.2 * seconds : 0), ['grows: holds ever more memory'], false],
    ['reaches a limit', (seconds) => 4 * Math.min(seconds, 40), [], false],
    ['grows a little', (seconds) => 0.7 * Math.min(seconds, 60), [], true],
    ['goes on growing afterwards', (seconds) => 4 * seconds, [], true],
  ])('that %s', async ([, megabytes, expected, isNoted]) => {
    const { found, notes } = await judge('long-outage', { memory: (_, atMs) => (64 + megabytes(secondsDown(atMs))) * 2 ** 20 });
    expect([found, notes.some((note) => note.includes('ever more memory'))]).toEqual([expected, isNoted]);
  });
});

test.for([
  ['each waits for a timeout', 0, []],
  ['they queue', 2, ['needs-optional: serves 35 of 110, but db is optional']],
] as const)('requests that succeed without a silent optional dependency, while %s', async ([, growth, expected]) => {
  const respond: Model['respond'] = ({ load, isDuring, fault, atMs }) =>
    load === 'orders' &&
    isDuring &&
    fault && { error: undefined, tookMs: Math.min(2_500 + growth * (atMs - fault.startMs), fault.endMs - atMs, 7_500) };
  expect((await judge('silent', { optional: ['db'], respond })).found).toEqual(expected);
  expect((await judge('silent', { respond })).notes.join().includes('give --optional db')).toBe(expected.length > 0);
});

test.for([
  [3_000, 'passed', undefined],
  [12_000, 'untested', expect.stringContaining('of the burst had not ended when `db` was killed')],
])('idle-restart after a burst that takes %i ms is %s in its second run', async ([tookMs, outcome, problem]) => {
  const respond: Model['respond'] = (r) => r.run > 0 && r.atMs === 3_000 && { tookMs };
  expect(await judge('idle-restart', { respond })).toMatchObject({ outcome, problem, runs: 2 });
});

test('the rows that TLS removes are listed', async () => {
  const { leftOutRows } = await testModel(['db'], {
    everyResult: { links: [{ from: 'api-1', to: 'db', protocols: ['tls'] }] },
    skip: ['long-outage', 'stall'],
  });
  expect(leftOutRows?.filter(({ reason }) => reason.includes('TLS')).map(({ id }) => id)).toEqual([
    'api:db:error-status',
    'api:db:lost-response',
    'api:db:read-only',
    'api:db:table-lock',
  ]);
});

test('the first weakness is printed before the longer run of its row, unless it is accepted', async () => {
  const respond: Model['respond'] = (r) => r.load === 'orders' && r.fault && FAILS;
  expect((await judge('restart', { respond })).progress.join('\n')).toMatch(
    /first weakness, in api:db:restart: .*does not recover.*\n.*once more/,
  );
  expect((await judge('restart', { respond, accept: ['no-recovery'] })).progress.join()).not.toContain('first weakness');
});

test("a scenario's own row replaces a built-in one of its name", async () => {
  const { rows } = await testModel(['stall'], {
    resilience: { rows: { stall: [{ kind: 'crash', target: 'db', at: '0s', duration: '1s' }] } },
  });
  expect(rows.map(({ id }) => id)).toEqual(['stall']);
});

test('a weakness that was printed stays if the longer run is interrupted', async () => {
  const { outcome, problem } = await judge('restart', {
    respond: (r) => r.load === 'orders' && r.fault && FAILS,
    interruptedIn: 2,
  });
  expect([outcome, problem]).toEqual(['weak', 'it was interrupted']);
});

test.for([
  [300, 'Shed load'],
  [0, 'Discard broken connections'],
] as const)('a caller that never recovers, and sends %i bytes in place of 100, is told: %s', async ([bytes, remedy]) => {
  const { rows } = await judge('silent', {
    respond: (r) => r.load === 'orders' && r.fault && { ...FAILS, tookMs: 3_000, bytes },
  });
  expect(rows[0]?.weaknesses[0]?.remedy).toContain(remedy);
});
