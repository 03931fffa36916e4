// Checkers rely on certainty. Taking "maybe" for "no" would raise a false alarm, or hide an error.

import { afterEach, expect, test } from 'vitest';
import { type ErrorCode, RpcError } from '../../../reference/rpc/errors.ts';
import { startFakeNode } from '../../../reference/rpc/testing/fake-node.ts';
import type { Query } from '../../../reference/rpc/wire.ts';
import type { ResultSet } from '../../../reference/store/outcome.ts';
import { registers } from '../checked/registers.ts';
import { set } from '../checked/set.ts';
import { contextOf } from '../testing/driver-of.ts';
import { connectSql } from './driver.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** The node answers as the test says. */
async function storeOf(answer: (query: Query) => ResultSet) {
  const node = await startFakeNode(async (query) => ({ results: [answer(query)] }));
  cleanups.push(() => node.close());
  const store = await connectSql(contextOf({ endpoints: [node.endpoint] }));
  cleanups.push(() => store.close());
  const { signal } = new AbortController();
  return {
    store,
    read: () => store.invoker(registers.checked)({ kind: 'call', workload: 'registers', operation: 'read', key: 3 }, signal),
    write: () =>
      store.invoker(registers.checked)({ kind: 'call', workload: 'registers', operation: 'write', key: 3, value: 7 }, signal),
    cas: () =>
      store.invoker(registers.checked)({ kind: 'call', workload: 'registers', operation: 'cas', key: 3, value: [7, 8] }, signal),
    insert: () => store.invoke({ operation: 'sql1', sql: 'insert into t values (1)', params: [] }, signal),
    add: () => store.invoker(set.checked)({ kind: 'call', workload: 'set', operation: 'add', value: 9 }, signal),
  };
}

const rows = (...values: number[]): ResultSet => ({ columns: ['value'], rows: values.map((value) => [value]), rowsAffected: 0 });
const affected = (rowsAffected: number): ResultSet => ({ columns: [], rows: [], rowsAffected });

test('answers become outcomes', async () => {
  let result = rows(42);
  const { read, write, cas, add } = await storeOf(() => result);
  expect(await read()).toEqual({ outcome: 'ok', value: 42 });
  result = rows();
  expect(await read()).toEqual({ outcome: 'ok', value: null });
  result = affected(1);
  expect([await write(), await cas(), await add()]).toEqual([{ outcome: 'ok' }, { outcome: 'ok' }, { outcome: 'ok' }]);
  result = affected(0);
  expect(await cas()).toEqual({ outcome: 'fail', code: 'cas-mismatch' });
});

test.each<[ErrorCode, 'fail' | 'info']>([
  ['sql-error', 'fail'],
  ['expired', 'fail'],
  ['internal', 'info'],
  ['deadline-exceeded', 'info'],
  ['session-expired', 'info'],
])('a write that ended with %s is %s, a read is fail', async (code, outcome) => {
  const { read, write, cas, add } = await storeOf(() => {
    throw new RpcError(code, 'why');
  });
  for (const answer of [await write(), await cas(), await add()]) expect(answer).toEqual({ outcome, code });
  expect(await read()).toEqual({ outcome: 'fail', code });
});

test("the reason is told where a user's own statement fails", async () => {
  const { insert } = await storeOf(() => {
    throw new RpcError('constraint', 'NOT NULL constraint failed: t.n');
  });
  expect(await insert()).toMatchObject({ code: 'constraint', message: expect.stringContaining('t.n') as string });
});

test('the set is read in pages, to its end', async () => {
  const all = Array.from({ length: 25_000 }, (_, at) => at + 1);
  const { store } = await storeOf(({ params: [after] }) =>
    rows(...all.filter((value) => value > Number(after)).slice(0, 10_000)),
  );
  const { signal } = new AbortController();
  expect(await store.invoker(set.checked)({ kind: 'call', workload: 'set', operation: 'read-all' }, signal)).toEqual({
    outcome: 'ok',
    value: all,
  });
});
