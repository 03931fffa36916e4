import { describe, expect, test } from 'vitest';
import { ServiceTrace } from '../../observe/traces/testing/service-trace.ts';
import type { KeptTrace } from '../../result/parts/traces.ts';
import type { Resilience } from '../../result/documents/resilience.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { RESILIENCE_FORMATS } from '../../report/formats/resilience.ts';
import { compareResilience } from './compare.ts';
import { findLongCalls } from './long-calls.ts';
import { answerMatrix, exitCodeOf } from './questions.ts';
import type { Matrix } from './session.ts';
import { during, HANGS, type Model, type ModelRequest, testModel } from './testing/model.ts';
import { describeCoverage } from '../../verdict/questions.ts';
import { type Removal, removeOne, withLessEvidence } from '../../verdict/testing/remove-evidence.ts';

/** Returns the outcome, the weaknesses and the number of runs of one row. */
async function judge(row: string, model: Model) {
  const [{ outcome, weaknesses, runs, problem }] = (await testModel([row], model)).rows as [Matrix['rows'][number]];
  return { outcome, found: weaknesses.map(({ kind, label }) => `${kind}: ${label}`), runs: runs.length, problem };
}

const FAILS = { error: 'HTTP_503' };
const sinceEnd = ({ fault, atMs }: ModelRequest) => (fault === undefined ? -Infinity : atMs - fault.endMs);
const untilStop = ({ atMs }: ModelRequest) => 4_000 - atMs;
const ended = (atMs: number) => ({
  member: 'api-1',
  what: 'ended' as const,
  atMs,
  reason: 'api-1 ended',
  lastLines: [],
  excused: false,
});

test('a sound service has a row for each failure and replica, and passes with one run each', async () => {
  const matrix = await testModel([]);
  expect(matrix.rows.map(({ id, outcome, runs, cells }) => [id, outcome, runs.length, ...cells.map(({ text }) => text)])).toEqual(
    [
      ['api:db:slow', 'passed', 1, '5.00ms -> 105ms', 'ok'],
      ['api:db:silent', 'passed', 1, 'fails in 5.00ms', 'ok'],
      ['api:db:restart', 'passed', 1, 'fails in 5.00ms', 'ok'],
      ['api:db:reset', 'passed', 1, 'fails in 5.00ms', 'ok'],
      ['api:db:dead-connections', 'passed', 1, 'fails in 5.00ms', 'ok'],
      ['api:db:long-outage', 'passed', 1, 'fails in 5.00ms', 'ok'],
      ['api:db:idle-restart', 'passed', 1, 'ok', 'ok'],
      ['api:db:down-at-start', 'passed', 1, 'fails in 5.00ms', 'ok'],
      ['api:db:stall', 'passed', 1, 'fails in 5.00ms', 'ok'],
      ['api-1:deploy', 'passed', 1, 'ok', 'ok'],
      ['api-2:deploy', 'passed', 1, 'ok', 'ok'],
    ],
  );
  expect(matrix).toMatchObject({
    operations: ['GET /orders', 'GET /price'],
    notes: [
      'The load goes to `api`.',
      expect.stringContaining('50 users without pauses'),
      expect.stringContaining('The overload tests send 150 requests a second'),
      expect.stringContaining('`idle` has no failure test'),
      expect.stringContaining('give --optional db'),
    ],
  });
  expect(exitCodeOf(matrix, false)).toBe(0);
});

test('a response just before the timeout is not counted as none', async () => {
  const respond = (r: ModelRequest) =>
    r.load === 'orders' && r.isDuring && (r.atMs === r.fault?.startMs ? HANGS : { tookMs: 9_700, error: undefined });
  const [weakness] = (await testModel(['silent'], { respond })).rows[0]?.weaknesses ?? [];
  expect(weakness?.evidence[0]).toMatch(/^1 of \d+ requests got no response in 10.0s, and \d+ waited nearly as long;/);
});

test('hangs names the innermost long call of the kept traces, and the page links to the stack', async () => {
  const trace = new ServiceTrace(10_000);
  const server = trace.serve(0, 11_000);
  const handler = trace.add(server, 'internal', 'api: handler', [0, 11_000]);
  const spans = [
    server,
    handler,
    trace.add(handler, 'client', 'api: quick', [0, 5]),
    trace.add(handler, 'client', 'api: query', [5, 11_000]),
  ];
  const kept = [{ traceId: server.traceId, load: 'orders', operation: 'GET' }] as KeptTrace[];
  expect(findLongCalls(kept, new Map([[server.traceId, [server]]]), 5_000)).toEqual([]);
  const longCalls = findLongCalls(kept, new Map([[server.traceId, spans]]), 5_000);
  const links = [
    { name: 'trace', url: 'http://127.0.0.1:16686/trace/1' },
    { name: 'bad', url: 'javascript:alert(1)' },
  ];
  const {
    variants: _,
    progress: _progress,
    ...matrix
  } = await testModel(['silent'], {
    ...during('orders', HANGS),
    onPlay: async () => ({ longCalls, links }),
  });
  expect(matrix.rows[0]?.weaknesses[0]?.evidence[1]).toBe('the traces show `api` waiting in `query`');
  const result = { ...matrix, id: 'id', scenario: 'shop', elapsedMs: 1, timeoutMs: 1, recoveryMs: 1, exitCode: 99 } as Resilience;
  const page = await RESILIENCE_FORMATS['html']?.(result, { resultPath: '/r/resilience.json' });
  expect(page).toContain('<a href="http://127.0.0.1:16686/trace/1">trace</a>');
  expect(page).not.toContain('javascript:alert');
  expect(await RESILIENCE_FORMATS['text']?.(result, { resultPath: '' })).toContain(
    'trace of api:db:silent: http://127.0.0.1:16686/trace/1',
  );
});

test('without replicas, the missing deploy row is explained', async () => {
  const why = 'a deploy test needs a service with two or more replicas';
  expect((await testModel([], { hasOneReplica: true })).notes).toContain(`No graceful stop was tested: ${why}.`);
  await expect(testModel(['deploy'], { hasOneReplica: true })).rejects.toThrow(why);
});

describe('a weakness is named', () => {
  test.for<[string, string, Model]>([
    [
      'hangs: hangs: no response in 10.0s',
      'silent',
      { respond: (r) => r.load === 'orders' && r.atMs === r.fault?.startMs && HANGS },
    ],
    ['no-recovery: does not recover', 'restart', { respond: (r) => r.load === 'orders' && sinceEnd(r) >= 0 && FAILS }],
    [
      'no-recovery: does not recover',
      'reset',
      { respond: (r) => r.load === 'orders' && sinceEnd(r) >= 0 && r.index % 5 === 0 && FAILS },
    ],
    [
      'no-recovery: recovers only after 6.0s',
      'reset',
      { respond: (r) => r.load === 'orders' && r.fault && sinceEnd(r) <= 6_000 && FAILS },
    ],
    [
      'dies: dies: api-1',
      'restart',
      { respond: (r) => r.fault && FAILS, result: (_, { startMs }) => ({ casualties: [ended(startMs)] }) },
    ],
    ['spreads: fails, but does not use db', 'restart', during('price', FAILS)],
    ['spreads: waits, but does not use db', 'slow', during('price', { tookMs: 1_800 })],
    ['spreads: hangs, but does not use db', 'silent', during('price', HANGS)],
    ['amplifies: amplifies: 10x the connections', 'restart', during('orders', { connections: 10 })],
    [
      'amplifies: amplifies: 5x the connections',
      'reset',
      {
        // Only the refusals at the end of the row cause retries.
        respond: (r) => r.load === 'orders' && r.isDuring && r.atMs >= 3_000 && { connections: 5 },
        result: (_, fault) => ({ faults: [fault, { ...fault, kind: 'partition', startMs: 3_000 }] }),
      },
    ],
    ['amplifies: amplifies: 6x the traffic', 'slow', during('orders', { bytes: 600 })],
    ['leaks: leaks connections', 'reset', { open: (failures) => 1 + 15 * failures }],
    ['leaks: leaks memory', 'reset', { memory: (failures) => 1e8 + 5e7 * failures }],
    ['multiplies-delay: 5.00ms -> 3.0s (30x the delay)', 'slow', during('orders', { tookMs: 3_005 })],
    ['multiplies-delay: 5.00ms -> fails after 805ms (8x the delay)', 'slow', during('orders', { tookMs: 805, ...FAILS })],
    [
      'drops-requests: drops 1 request',
      'api-1:deploy',
      { respond: (r) => r.run > 0 && r.load === 'orders' && untilStop(r) === 200 && { error: 'ECONNRESET' } },
    ],
    ['needs-optional: fails, but db is optional', 'restart', { optional: ['db=GET /orders'] }],
    [
      'wrong-results: wrong results',
      'restart',
      { result: () => ({ checks: [{ checker: 'set', verdict: 'violated' }] as ScenarioResult['checks'] }) },
    ],
  ])('%s in %s', async ([found, row, model]) => {
    expect(await judge(row, model)).toMatchObject({ outcome: 'weak', found: [found] });
  });
});

describe('no weakness is', () => {
  test.for<[string, string, Model]>([
    ['an error after 5 s', 'silent', during('orders', { tookMs: 5_000 })],
    [
      'a breaker that stays open for 4 s',
      'restart',
      { respond: (r) => r.load === 'orders' && r.fault && sinceEnd(r) < 4_000 && FAILS },
    ],
    [
      'an operation that always fails now and then',
      'silent',
      { respond: (r) => r.load === 'price' && r.index % 17 === 16 && FAILS },
    ],
    [
      'a cache in memory that filled at the first request',
      'silent',
      { respond: (r) => r.load === 'price' && (r.isDuring ? FAILS : r.index === 0 && { bytes: 90 }) },
    ],
    ['three attempts for each request', 'restart', during('orders', { connections: 3 })],
    [
      'the handshakes of a pool that grows',
      'slow',
      { respond: (r) => r.isDuring && r.index % 5 === 0 && { connections: 1, bytes: 3_000 } },
    ],
    ['SYNs that the kernel repeats', 'silent', { ...during('orders', { connections: 6 }), isOnPackets: true }],
    ['a pool that grows once', 'silent', { open: (failures) => (failures === 0 ? 1 : 50) }],
    ['a heap that grows all the time', 'silent', { memory: (_, atMs) => 1e8 + 1e4 * atMs }],
    ['a transaction on a new connection', 'slow', during('orders', { tookMs: 805 })],
    [
      'a stopped replica that refuses the load',
      'api-1:deploy',
      { respond: (r) => r.isDuring && { error: 'ECONNREFUSED', tookMs: 1 } },
    ],
    ['an optional dependency of another operation', 'restart', { optional: ['db=GET /price'] }],
  ])('%s', async ([, row, model]) => {
    expect(await judge(row, model)).toMatchObject({ outcome: 'passed', found: [], problem: undefined });
  });
});

test('with one load, only the row slow shows that an operation does not use a dependency', async () => {
  const loads = {
    price: { executor: 'constant-vus', vus: 1, duration: '9s', workload: { kind: 'http', url: '/price' } },
  } as const;
  const model: Model = { loads, respond: (r) => r.isDuring && r.fault?.kind === 'crash' && FAILS };
  expect((await testModel(['restart'], model)).rows[0]?.weaknesses).toEqual([]);
  const [weakness] = (await testModel(['slow', 'restart'], model)).rows[1]?.weaknesses ?? [];
  expect(weakness).toMatchObject({
    kind: 'spreads',
    evidence: [expect.anything(), expect.stringContaining('with 100ms of delay')],
  });
});

describe('on a busy machine', () => {
  const hangsIn = (...runs: number[]): Model => ({
    respond: (r) => r.load === 'orders' && r.isDuring && runs.includes(r.run) && HANGS,
  });

  test('a weakness needs two runs, and otherwise one', async () => {
    expect(await judge('silent', { ...hangsIn(1, 2), stallMs: 300 })).toMatchObject({ outcome: 'weak', runs: 2 });
    expect(await judge('silent', hangsIn(1))).toMatchObject({ outcome: 'weak', runs: 1 });
  });

  test('what two further runs do not show is no weakness', async () => {
    expect(await judge('silent', { ...hangsIn(1), stallMs: 300 })).toMatchObject({ outcome: 'passed', runs: 3 });
  });

  test('members that wait for a core for seconds make a weakness doubtful, but one such second only asks for a second run', async () => {
    const waiting = (...cpuWait: number[]): Model => ({
      ...hangsIn(1, 2),
      result: () => ({
        memberResources: [{ member: 'db', service: 'db', source: 'proc', at: [4e3, 5e3, 6e3], figures: { cpuWait } }],
      }),
    });
    expect(await judge('silent', waiting(0.9, 0.9, 0.9))).toMatchObject({ outcome: 'untested' });
    expect(await judge('silent', waiting(0.9, 0, 0))).toMatchObject({ outcome: 'weak', runs: 2 });
  });

  test('a backlog after the failure does not hide a hang during it', async () => {
    const figures = { cpuWait: [0.9, 0.9, 0.9] };
    const model: Model = {
      ...hangsIn(1),
      result: () => ({ memberResources: [{ member: 'db', service: 'db', source: 'proc', at: [15e3, 16e3, 17e3], figures }] }),
    };
    expect(await judge('silent', model)).toMatchObject({ outcome: 'weak', runs: 1 });
  });

  test('an overloaded machine gives "not tested", unless a member dies', async () => {
    const model = { ...hangsIn(1, 2, 3, 4), stallMs: 3_000 };
    expect(await judge('silent', model)).toMatchObject({
      outcome: 'untested',
      found: [],
      problem: expect.stringContaining('too busy'),
    });
    expect(await judge('silent', { ...model, result: () => ({ casualties: [ended(5_000)] }) })).toMatchObject({
      outcome: 'weak',
    });
  });
});

describe('a row is not tested, and the exit code is 96', () => {
  test.for<[string, string, Model]>([
    [
      'is not proven',
      'reset',
      { result: (_, fault) => ({ faults: [{ ...fault, proof: { proven: false, observations: ['none'] } }] }) },
    ],
    [
      'sent nothing to `db` before the fault: add a request that uses it',
      'slow',
      {
        respond: () => ({ bytes: 0 }),
        result: (_, fault) => ({ faults: [{ ...fault, proof: { proven: false, observations: [] } }] }),
      },
    ],
    [
      'raise --warmup',
      'reset',
      { result: (_, fault) => ({ faults: [{ ...fault, proof: { proven: false, observations: [], beforeAnySuccess: true } }] }) },
    ],
    ['failed before the fault', 'reset', { respond: (r) => r.run > 0 && FAILS }],
    ['api-1 ended', 'reset', { result: () => ({ casualties: [ended(100)] }) }],
    ['did not keep up with about 10 requests a second', 'silent', { respond: (r) => r.run > 0 && r.load === 'price' && HANGS }],
    ['was late', 'reset', { result: () => ({ invalid: ['the generator was late'] }) }],
    ["remove the request's own timeout", 'silent', during('orders', { ...HANGS, tookMs: 1_000 })],
    [
      'until the silence ended',
      'silent',
      { respond: (r) => r.load === 'orders' && r.isDuring && -sinceEnd(r) < 9_000 && { tookMs: -sinceEnd(r) } },
    ],
    ['no request was in flight', 'api-1:deploy', { respond: () => ({ tookMs: 1 }) }],
  ])('%s', async ([problem, row, model]) => {
    const matrix = await testModel([row], model);
    expect(matrix.rows).toMatchObject([{ outcome: 'untested', cells: [], problem: expect.stringContaining(problem) }]);
    expect(exitCodeOf(matrix, false)).toBe(96);
  });

  test('if all operations fail in the survey, with the remedy for a redirect', async () => {
    const matrix = await testModel([], { respond: () => ({ error: 'HTTP_307' }) });
    expect(matrix.problem).toMatch(/^`GET \/orders` fails without any fault: 40 of 40 requests failed \(HTTP_307\).* -L /);
    expect(exitCodeOf(matrix, false)).toBe(96);
  });
});

describe('an operation that fails without any fault', () => {
  test.for([
    ['untested=GET /price', 0],
    ['untested=GET /orders', 96],
    ['untested:db', 96],
  ] as const)('with accept %s gives %i', async ([accept, code]) => {
    const matrix = await testModel(['slow'], { respond: ({ load }) => load === 'price' && FAILS, accept: [accept] });
    expect(exitCodeOf(matrix, false)).toBe(code);
  });

  test('is named and left out, and the others are tested', async () => {
    const matrix = await testModel(['slow'], { respond: ({ load }) => load === 'price' && { error: 'HTTP_403' } });
    expect(matrix).toMatchObject({
      leftOut: [{ operation: 'GET /price', reason: 'without any fault, 40 of 40 requests failed (HTTP_403)' }],
      operations: ['GET /orders'],
      operationCount: 1,
      survey: 'survey-2',
      rows: [{ outcome: 'passed' }],
    });
    expect(Object.keys(matrix.variants.at(-1)?.loads ?? {})).toEqual(['orders']);
    expect(exitCodeOf(matrix, false)).toBe(96);
  });

  /** A flow of two requests. It either throws the error of the second, or only checks that response. */
  const flow = (throws: boolean): Model => ({
    loads: { orders: { executor: 'constant-vus', vus: 1, duration: '1m', workload: { kind: 'function', async run() {} } } },
    details(_fault, durationMs) {
      const times = Array.from({ length: durationMs / 100 }, (_, at) => at * 100);
      const calls = times.flatMap((startMs) => {
        const call = { load: 'orders', kind: 'step', startMs, endMs: startMs + 5, tookMs: 5 } as const;
        return [
          { ...call, operation: 'GET /orders' },
          { ...call, operation: 'GET /audits', error: 'HTTP_403' },
          { ...call, operation: 'function', kind: 'operation' as const, ...(throws && { error: 'HTTP_403' }) },
        ];
      });
      return { calls, checks: times.map((atMs) => ({ load: 'orders', name: 'has audits', atMs, passed: false })) };
    },
  });

  test('is not judged, and neither is its check, if its flow goes on', async () => {
    const matrix = await testModel(['slow'], flow(false));
    expect(matrix.variants.at(-1)?.thresholds).toMatchObject({ checks: ['rate>=0'] });
    expect(matrix).toMatchObject({
      leftOut: [{ operation: 'GET /audits' }],
      operations: ['GET /orders'],
      rows: [{ weaknesses: [] }],
    });
  });

  test('is named in place of the flow that it ends', async () => {
    expect((await testModel(['slow'], flow(true))).problem).toMatch(/^`GET \/audits` fails without any fault/);
  });
});

test('the service that gets the load is named once', async () => {
  const notes = ["the load's requests go to api, port 80"];
  expect(
    (await testModel(['slow'], { onPlay: async () => ({ notes }) })).notes.filter((note) => / goe?s? to /.test(note)),
  ).toEqual(notes);
});

test('short-lived connections are slowed before a reset, so that it finds some', async () => {
  const kindsWith = async (open: number) => (await testModel(['reset'], { open: () => open })).variants[1]?.faults;
  expect(await kindsWith(0)).toMatchObject([{ kind: 'latency' }, { kind: 'reset' }]);
  expect(await kindsWith(1)).toMatchObject([{ kind: 'reset' }]);
});

test('a replica that does not stop gracefully gets no tick, but is judged for the requests that it drops', async () => {
  const endsBy = (exit: { code: number } | { signal: string }, response: object): Model => ({
    respond: (r) => r.run > 0 && r.load === 'orders' && untilStop(r) === 200 && response,
    result: (_, fault) => ({ faults: [{ ...fault, proof: { proven: false, observations: [] } }] }),
    details: (fault) => fault && { exits: [{ member: 'api-1', atMs: fault.startMs + 9, ...exit }] },
  });
  const problemOf = async (model: Model) => (await judge('api-1:deploy', model)).problem;
  expect(await problemOf(endsBy({ code: 1 }, { tookMs: 305 }))).toContain('ended with exit code 1 on its stop signal');
  expect(await problemOf(endsBy({ signal: 'SIGKILL' }, { tookMs: 305 }))).toContain('was killed');
  expect((await judge('api-1:deploy', endsBy({ code: 1 }, { error: 'ECONNRESET' }))).found).toEqual([
    'drops-requests: drops 1 request',
  ]);
});

test('a dependency that starts slowly gets a longer run', async () => {
  expect(await judge('restart', { comebackMs: 30_000 })).toMatchObject({ outcome: 'passed', runs: 2 });
});

test.for([
  ['hangs', 'accepted', 0],
  ['hangs:api:db:silent=GET /orders', 'accepted', 0],
  ['hangs=orders', 'accepted', 0],
  ['hangs=GET /price', 'weak', 99],
  ['hangs:reset', 'weak', 99],
  ['dies', 'weak', 99],
] as const)('with accept %s, a row that hangs is %s', async ([accept, outcome, code]) => {
  const matrix = await testModel(['silent'], { ...during('orders', HANGS), accept: [accept] });
  expect([matrix.rows[0]?.outcome, exitCodeOf(matrix, false)]).toEqual([outcome, code]);
});

test('a selector that fits nothing is refused after the survey', async () => {
  await expect(testModel(['idle'])).rejects.toThrow("--only 'idle' selects no failure test. The tests are: api:db:slow, ");
  await expect(testModel([], { optional: ['api'] })).rejects.toThrow(
    "optional 'api' names no dependency. The dependencies are: api:db",
  );
  await expect(testModel([], { accept: ['hangs=GET /order'] })).rejects.toThrow(
    'names no operation. The operations are: GET /orders, GET /price; did you mean',
  );
});

test('Ctrl-C keeps the finished rows, and gives the others no tick', async () => {
  const matrix = await testModel(['db:basic'], { interruptedIn: 2 });
  expect(matrix.rows.map(({ outcome }) => outcome)).toEqual(['passed', 'untested', 'untested', 'untested']);
  expect([matrix.variants.length, exitCodeOf(matrix, true)]).toEqual([3, 105]);
});

describe('results', () => {
  async function resultOf(only: readonly string[], model: Model): Promise<Resilience> {
    const { variants: _, progress: _progress, ...matrix } = await testModel(only, model);
    const times = { startedAt: '2026-12-28T00:00:00.000Z', elapsedMs: 1_000, timeoutMs: 10_000, recoveryMs: 5_000 };
    const head = { schema: 'windtunnel-resilience', schemaVersion: 2, id: 'id', scenario: 'shop', status: 'complete' } as const;
    return { ...head, ...times, ...matrix, exitCode: exitCodeOf(matrix, false) };
  }
  const render = async (format: string, result: Resilience, width = 100) =>
    RESILIENCE_FORMATS[format]?.(result, {
      resultPath: '/r/resilience.json',
      file: '/page.html',
      terminal: { colour: false, width },
    });

  test('every format names the weakness, and keeps text from the system as text', async () => {
    const result = await resultOf(['restart'], during('price', { error: '<b>\u001B[2J|' }));
    for (const format of Object.keys(RESILIENCE_FORMATS)) {
      const text = await render(format, result);
      expect(text, format).toContain('fails, but does not use db');
      expect(text, format).not.toContain('\u001B');
    }
    expect(await render('html', result)).toMatch(/href="\.\/r\/api--db--restart\/run-1\/report\.html".*&lt;b&gt;/s);
    expect(await render('junit', result)).toMatch(/name="api:db:restart" time="0.000"><failure message="The failure spreads/);
  });

  test('every format names the variables that the command to repeat needs', async () => {
    const result = await resultOf(['silent'], during('orders', HANGS));
    for (const { repeat } of result.rows.flatMap(({ weaknesses }) => weaknesses)) repeat.variables = ['HEADER_AUTHORIZATION'];
    for (const format of Object.keys(RESILIENCE_FORMATS))
      expect(await render(format, result), format).toContain('HEADER_AUTHORIZATION');
  });

  test('the failure, the evidence and the remedy each begin a line', async () => {
    const result = await resultOf(['silent'], during('orders', HANGS));
    expect((await render('screen', result)).match(/^ +(Evidence|Remedy|This test)/gm)).toEqual(['      Remedy']);
    expect(await render('text', result)).toMatch(/^ +Evidence: \d+ of [^]*^ +Remedy: Set a [^]*^ +This test simulates a frozen/m);
  });

  test('an untested row has no tick, and is an error in JUnit', async () => {
    const result = await resultOf(['reset'], { result: () => ({ invalid: ['late'] }) });
    for (const format of ['screen', 'markdown']) expect(await render(format, result)).not.toMatch(/[✓✅]/);
    expect(await render('junit', result)).toContain('<error message="undecided: late"');
  });

  test('with forty operations, the screen gives a row one line, and the text report all', async () => {
    const result = await resultOf(['silent'], during('orders', HANGS));
    result.operations.unshift(...Array.from({ length: 38 }, (_, at) => `GET /${at}`));
    expect(await render('screen', result)).toMatch(/silent +✗ GET \/orders: hangs.* \(\+38 more\)\n/);
    expect(await render('text', result)).toContain('GET /37: not known');
  });

  test('a narrow terminal lists the cells instead of cutting them', async () => {
    const result = await resultOf(['silent'], { respond: (r) => r.isDuring && HANGS });
    expect(await render('screen', result, 80)).toMatch(
      /✗ GET \/orders: hangs: no response in 10.0s\n +✗ GET \/price: hangs, but does not use db/,
    );
  });

  const BOTH = ['silent', 'reset'];
  const spoiling = (failure: string): Model => ({
    onPlay: async (folder) => (folder.includes(failure) ? { problem: 'late' } : {}),
  });

  test.for([
    [BOTH, [], 96, 'Judged: 1 of 2 failure tests.'],
    [BOTH, ['untested:db:silent', 'hangs'], 96, 'untested:api:db:reset'],
    [BOTH, ['untested:db:reset'], 0, 'Judged: 1 of 2 failure tests. Undecided, but accepted: 1 failure test.'],
    [['reset'], ['untested'], 96, 'nothing was tested'],
  ] as const)('of the rows %j without reset, with accept %j, end with %i', async ([only, accept, code, words]) => {
    const result = await resultOf(only, { ...spoiling('reset'), accept });
    expect(result.exitCode).toBe(code);
    for (const format of ['screen', 'markdown', 'html']) expect(await render(format, result)).toContain(words);
    expect((await render('junit', result)).includes('<error')).toBe(code !== 0);
  });

  test('a default row that this machine cannot produce is outside the scope', async () => {
    const { questions, exitCode } = await resultOf([], { skip: ['db'] });
    expect([exitCode, questions.find(({ name }) => name.endsWith('surge'))?.answer]).toEqual([0, 'outside the scope']);
  });

  let played = '';
  const HANGS_IF_SILENT: Model = {
    onPlay: async (folder) => void (played = folder),
    respond: (request) => played.includes('silent') && during('orders', HANGS).respond(request),
  };
  type Side = [only: string[], model: Model];

  test.for<[string, number, Side, Side]>([
    ['a new row that hangs', 99, [['reset'], {}], [BOTH, HANGS_IF_SILENT]],
    ['a new row that is sound', 0, [['reset'], {}], [BOTH, {}]],
    ['an old weakness', 0, [BOTH, HANGS_IF_SILENT], [BOTH, HANGS_IF_SILENT]],
    ['a weakness in a row that BASE did not test', 96, [BOTH, spoiling('silent')], [BOTH, HANGS_IF_SILENT]],
    ['a row that HEAD did not test', 96, [BOTH, {}], [BOTH, spoiling('silent')]],
    ['a row that HEAD may leave untested', 0, [BOTH, {}], [BOTH, { ...spoiling('silent'), accept: ['untested:silent'] }]],
    ['a row that the user left out', 0, [BOTH, {}], [BOTH, { skip: ['silent'] }]],
    ['nothing in common', 96, [['reset'], {}], [['silent'], {}]],
  ])('a comparison with %s ends with %i', async ([, code, before, now]) => {
    const [base, head] = [await resultOf(...before), await resultOf(...now)];
    expect(compareResilience(base, head).exitCode).toBe(code);
    expect(compareResilience(base, { ...head, status: 'running' }).exitCode).toBe(code || 96);
  });

  test('a comparison without a common row has judged no row', async () => {
    const { questions } = compareResilience(await resultOf(['reset'], {}), await resultOf(['silent'], {}));
    expect(describeCoverage(questions)).toContain('0 of 1 failure test');
  });

  const REMOVALS: Record<string, Removal<Resilience>> = {
    'a row': ({ rows }, random) => removeOne(rows, random),
    "a row's runs": ({ rows }, random) =>
      Object.assign(random.pick([{}, ...rows]), { outcome: 'untested', cells: [], weaknesses: [] }),
    weaknesses: ({ rows }, random) => rows.map(({ weaknesses }) => removeOne(weaknesses, random)),
    cells: ({ rows }, random) => rows.map(({ cells }) => removeOne(cells, random)),
    problems: ({ rows }) => rows.map((row) => delete row.problem),
    'a column': ({ operations }, random) => removeOne(operations, random),
  };

  test.for([
    [99, HANGS_IF_SILENT],
    [96, spoiling('silent')],
  ] as const)('a matrix or a comparison that ends with %i never passes with less evidence', async ([code, model]) => {
    const [base, head] = [await resultOf(BOTH, {}), await resultOf(BOTH, model)];
    const plan = { rows: head.rows.map(({ id }) => ({ name: id })) };
    expect([head.exitCode, compareResilience(base, head).exitCode]).toEqual([code, code]);
    for (const [less, removed] of withLessEvidence(head, REMOVALS)) {
      expect(exitCodeOf({ ...less, questions: answerMatrix(less, plan) }, false), removed).not.toBe(0);
      expect(compareResilience(base, less).exitCode, `HEAD ${removed}`).not.toBe(0);
    }
    for (const [less, removed] of withLessEvidence(base, REMOVALS))
      expect(compareResilience(less, head).exitCode, `BASE ${removed}`).not.toBe(0);
  });

  test('a comparison lists the cells that changed, and fails only for a new weakness', async () => {
    const [sound, slower, hanging, accepted, other] = [
      await resultOf(['silent'], {}),
      await resultOf(['silent'], during('orders', { tookMs: 900 })),
      await resultOf(['silent'], during('orders', HANGS)),
      await resultOf(['silent'], { ...during('orders', HANGS), accept: ['hangs'] }),
      await resultOf(['slow'], {}),
    ];
    expect(compareResilience(sound, slower)).toMatchObject({ changes: [], exitCode: 0 });
    expect(compareResilience(sound, hanging)).toMatchObject({
      changes: [{ row: 'api:db:silent', operation: 'GET /orders', base: 'fails in 5.00ms', verdict: 'worse' }],
      exitCode: 99,
    });
    expect(compareResilience(sound, accepted).exitCode).toBe(0);
    expect(compareResilience(hanging, sound)).toMatchObject({ changes: [{ verdict: 'better' }], exitCode: 0 });
    expect(new Set(compareResilience(hanging, other).changes.map(({ verdict }) => verdict))).toEqual(new Set(['unknown']));
  });
});

test('an operation whose cache hid its use of the dependency is not accused of a spreading failure', async () => {
  const { rows, variants } = await testModel(['db:restart'], during('price', { ...FAILS, connections: 1 }));
  expect(rows).toMatchObject([{ outcome: 'passed' }]);
  expect(variants).toHaveLength(3);
});

test('the progress names the sign for which a row runs again', async () => {
  const { progress } = await testModel(['reset'], { open: (failures) => 1 + 15 * failures });
  expect(progress).toContainEqual(expect.stringContaining('once more: the caller held more resources after the failure'));
});
