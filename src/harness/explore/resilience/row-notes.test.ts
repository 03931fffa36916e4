import { expect, test } from 'vitest';
import type { LinkStatement } from '../../result/documents/details.ts';
import type { LogPattern } from '../../result/parts/members.ts';
import { testModel } from './testing/model.ts';

const UNCAUGHT = 'Uncaught TypeError: pool is null';
const STACK = 'TypeError: pool is null\n    at load (api.js:7:3)';

function log(example: string, firstMs: number): LogPattern[] {
  return [{ member: 'api-1', level: 'error', pattern: example, example, count: 1, countBefore: 0, firstMs, lastMs: firstMs }];
}

test.for<[string, string, number, LogPattern[], string[]]>([
  ['an uncaught exception', UNCAUGHT, 10, [], [`uncaught exception. \`api-1\` logged: ${UNCAUGHT}`]],
  ['a stack trace', STACK, 10, [], ['exception. `api-1` logged: TypeError: pool is null']],
  ['a handled error', 'Error: db is down', 10, [], []],
  ['an exception before the fault', UNCAUGHT, -500, [], []],
  ['an exception of the healthy run', UNCAUGHT, 10, log(UNCAUGHT, 0), []],
])('two rows with %s', async ([, example, afterMs, healthy, expected]) => {
  const { notes } = await testModel(['api:db:restart', 'api:db:reset'], {
    everyResult: { logPatterns: healthy },
    result: (_, fault) => ({ logPatterns: log(example, fault.startMs + afterMs) }),
  });
  expect(notes.filter((note) => note.includes('exception'))).toEqual(
    expected.map((text) => `In api:db:restart, api:db:reset, there was a new ${text}`),
  );
});

test.for<[string, number, number, boolean]>([
  ['that commit one of two writes are named', 20, 17, true],
  ['that roll both writes back are not named', 20, 20, false],
  ['are not blamed for a write that healthy requests skip too', 18, 17, false],
])('failed requests %s', async ([, healthyItems, items, isNamed]) => {
  const link = { from: 'api', to: 'db', protocol: 'postgresql' };
  const write = (table: string, committed: number): LinkStatement[] =>
    Array.from({ length: 25 }, (_, at) => ({
      ...link,
      name: `INSERT INTO ${table}`,
      tables: [table],
      connection: 1,
      startMs: at,
      ...(at < committed && { isCumulative: true }),
    }));
  const byName = ['orders', 'items'].map((table) => ({
    ...link,
    kind: 'statement',
    name: `INSERT INTO ${table}`,
    calls: { min: 1, max: 1 },
  }));
  const { notes } = await testModel(['api:db:restart'], {
    hasOneReplica: true,
    everyResult: { calls: { dependencies: [], byName: [], routes: [{ load: 'orders', name: 'POST /orders', byName }] } },
    details: (fault) => ({ statements: [...write('orders', 20), ...write('items', fault ? items : healthyItems)] }),
  });
  expect(notes.filter((note) => note.includes('half done'))).toEqual(
    isNamed
      ? [expect.stringMatching(/up to 3 failed requests of `POST \/orders`.*orders` was confirmed 20 times.*items` only 17/)]
      : [],
  );
});
