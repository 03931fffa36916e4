import { describe, expect, test } from 'vitest';
import type { LinkStatement } from '../../result/documents/details.ts';
import type { FaultWindow, ScenarioResult } from '../../result/schema.ts';
import { REMEDIES } from './advice/remedies.ts';
import { during, HANGS, type Model, testModel } from './testing/model.ts';

const [INSERT, SELECT] = ['INSERT INTO orders VALUES (?)', 'SELECT * FROM prices'];
const EDGE = { from: 'api', to: 'db', protocol: 'postgresql' };

/** @param attempts returns the statements of a write that begins so long after the start of the failure */
function withDatabase(attempts: (sinceMs: number) => Partial<LinkStatement>[], more: Model = {}, ofPrice = SELECT): Model {
  const listStatements = (fault: FaultWindow | undefined, durationMs: number): LinkStatement[] => {
    const common = { ...EDGE, connection: 1 };
    const writes = Array.from({ length: durationMs / 100 }, (_, index) => index * 100).flatMap((startMs) => {
      const changes =
        fault !== undefined && startMs >= fault.startMs && startMs < fault.endMs ? attempts(startMs - fault.startMs) : [{}];
      return changes.map((each) => ({
        ...common,
        name: INSERT,
        tables: ['orders'],
        startMs,
        digest: `${startMs}`,
        isCumulative: true,
        ...each,
      }));
    });
    return [{ ...common, name: SELECT, tables: ['prices'], startMs: 0, drivers: ['SQLAlchemy'] }, ...writes];
  };
  const route = (load: string, name: string) => ({
    load,
    name: `GET /${load}`,
    requests: 10,
    byName: [{ ...EDGE, name, calls: { min: 1, median: 1, max: 1 } }],
  });
  const calls = {
    dependencies: [],
    byName: [
      { ...EDGE, name: SELECT, calls: 10, maxMs: 1 },
      { ...EDGE, name: INSERT, calls: 20, maxMs: 11_000 },
    ],
    routes: [route('orders', INSERT), route('price', ofPrice)],
  };
  return {
    hasOneReplica: true,
    callTotals: calls as ScenarioResult['calls'],
    details: (fault, durationMs) => ({ statements: listStatements(fault, durationMs) }),
    ...more,
  };
}

async function judge(row: string, model: Model): Promise<string> {
  const { weaknesses = [], problem, outcome } = (await testModel([row], model)).rows[0] ?? {};
  return weaknesses.map(({ label }) => label).join() || String(problem ?? outcome);
}

const LOST = { fault: 'lost' } as const;
const REFUSED = { fault: 'refused', isCumulative: undefined } as const;

test.for<[string, string, string, Parameters<typeof withDatabase>[0]]>([
  ['lost-response', 'a repeat', 'repeats INSERT', () => [LOST, LOST]],
  ['lost-response', 'no repeat', 'passed', () => [LOST]],
  ['lost-response', 'a repeat that adds nothing', 'passed', () => [LOST, { ...LOST, isCumulative: false }]],
  ['read-only', 'a kept connection', 'stays read-only', () => [REFUSED]],
  ['read-only', 'a kept connection beside a new one', 'stays read-only', () => [REFUSED, { connection: 2 }]],
  ['read-only', 'one error on each connection', 'passed', (sinceMs) => [{ ...REFUSED, connection: sinceMs }]],
  ['read-only', 'a short lifetime', 'passed', (sinceMs) => [sinceMs < 4_000 ? REFUSED : { connection: 2 }]],
])('%s with %s: %s', async ([row, , verdict, attempts]) => expect(await judge(row, withDatabase(attempts))).toBe(verdict));

test('a `verify` that holds does not excuse a row that was inserted twice', async () => {
  const everyResult = { checks: [{ hook: 'verify', checker: 'every order is shipped', verdict: 'valid' }] };
  expect(
    await judge(
      'lost-response',
      withDatabase(() => [LOST, LOST], { everyResult }),
    ),
  ).toBe('repeats INSERT');
});

describe('table-lock', () => {
  /** Both routes use the database. Unless `isCached`, `price` waits only beside `orders`. */
  function withSharedPool(blocked: Partial<LinkStatement>, { ofPrice = SELECT, isCached = false } = {}): Model {
    let isAlone = false;
    const more: Model = {
      onPlay: async (folder) => void (isAlone = folder.includes('alone') && !isCached),
      respond: ({ load, isDuring }) => load === 'price' && { bytes: 100, ...(isDuring && !isAlone && { error: 'HTTP_503' }) },
    };
    return withDatabase(() => [{ fault: 'blocked', ...blocked }], more, ofPrice);
  }

  test('names a route that does not use the table, the statement that waited, and the remedy', async () => {
    const { rows, variants } = await testModel(['table-lock'], withSharedPool({}));
    expect(variants.at(-1)).toMatchObject({ faults: [{ table: 'orders' }] });
    expect(rows[0]?.weaknesses).toMatchObject([{ label: 'fails, but does not use orders', remedy: REMEDIES.lockTimeout }]);
    expect(rows[0]?.weaknesses[0]?.evidence).toContain(`\`api\` waited up to 11.0s for \`${INSERT}\``);
  });

  test('a pipelined statement may outlast two timeouts, and a route that still fails gets a note', async () => {
    const timedOut = (endMs: number) => ({ fault: 'blocked', error: '55P03', endMs }) as const;
    const pipelined = withDatabase((sinceMs) => (sinceMs < 100 ? [timedOut(7_500), timedOut(12_500)] : []));
    const { rows, notes } = await testModel(['table-lock'], { ...withSharedPool({}), details: pipelined.details });
    expect(rows[0]?.outcome).toBe('passed');
    expect(notes.join()).toContain('routes on other tables still failed or waited: `GET /price`');
  });

  test('spares a route that may use the table, and a service with a timeout in the database', async () => {
    for (const options of [{ ofPrice: INSERT }, { ofPrice: '(other)' }, { isCached: true }])
      expect(await judge('table-lock', withSharedPool({}, options))).toBe('passed');
    expect(await judge('table-lock', withSharedPool({ error: '55P03' }))).toBe('passed');
    expect(await judge('table-lock', withSharedPool({ error: '57014', endMs: 13_000 }))).toMatch(/^fails/);
  });
});

test("a finding has its caller's new error, and the settings of drivers that any row has revealed", async () => {
  const logged = (member: string, firstMs: number, example: string) => ({
    member,
    level: 'error' as const,
    pattern: '',
    example,
    count: 1,
    countBefore: 0,
    firstMs,
    lastMs: 9_000,
  });
  const result: Model['result'] = (_, { kind, startMs }) => ({
    logPatterns: [
      logged('api', 0, 'OldError: ioredis is no driver of this link'),
      logged('db', startMs, 'Error: Connection terminated unexpectedly'),
      logged(
        'api',
        startMs,
        kind === 'hold' ? 'Traceback\n  in run\nTimeoutError: the pool is full' : 'psycopg.OperationalError: closed',
      ),
    ],
  });
  const respond: Model['respond'] = (request) => request.fault?.kind === 'hold' && during('orders', HANGS).respond?.(request);
  const [silent] = (
    await testModel(
      ['silent', 'restart'],
      withDatabase(() => [], { respond, result }),
    )
  ).rows;
  expect(silent?.imitates).toMatch(/^a frozen server .* `network: 'private'`$/);
  expect(silent?.weaknesses[0]?.evidence.at(-1)).toBe('`api` logged: TimeoutError: the pool is full');
  expect(silent?.weaknesses[0]?.remedy.match(/(?<=With )\w+/g)).toEqual(['SQLAlchemy', 'psycopg']);
});

test('--drop-packets accuses nobody if the run had links', async () => {
  const model = { ...during('orders', HANGS), dropsPackets: true };
  expect(await judge('silent', model)).toMatch(/^--drop-packets had no effect/);
  const { rows, variants } = await testModel(['silent'], { ...model, isOnPackets: true });
  expect([variants.at(-1)?.preferLinks, rows[0]?.outcome, rows[0]?.imitates]).toEqual([
    false,
    'weak',
    expect.stringMatching(/^a dead host/),
  ]);
});

test('a protocol that links cannot read is not said to have no writes', async () => {
  await expect(testModel(['lost-response'], { isUnread: true })).rejects.toThrow('Windtunnel cannot read this protocol');
});
