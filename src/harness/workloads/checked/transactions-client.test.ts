import { expect, test } from 'vitest';
import { sqlTransactions, type TransactionStep } from './transactions-client.ts';

const STEPS: TransactionStep[] = [
  { type: 'append', key: '3', value: 7 },
  { type: 'read', key: '3' },
];

/** @param failures errors, by the first word of the statement */
function database(failures: Record<string, object> = {}, rows: unknown = []) {
  const verbs: string[] = [];
  const execute = async (statement: string) => {
    const [verb = ''] = statement.split(' ');
    verbs.push(verb);
    if (verb in failures) throw Object.assign(new Error(verb), failures[verb]);
    return rows;
  };
  return { verbs, client: sqlTransactions({ dialect: 'postgres', execute }) };
}

test.each([
  [{ rows: [{ elements: ' 5 7' }] }, ['5', '7']],
  [
    [[{ elements: ' 5 7' }], ['fields']],
    ['5', '7'],
  ],
  [[[Buffer.from(' 7')]], ['7']],
  [{ rows: [] }, []],
  [[[], ['fields']], []],
])('the rows %j are the list %j', async (rows, list) => {
  expect(await database({}, rows).client.transact(STEPS)).toEqual([undefined, list]);
});

test('an `execute` that returns nothing is not taken for an empty list', async () => {
  await expect(database({}, null).client.transact(STEPS)).rejects.toThrow('execute must resolve with the rows');
});

test.each([{ insert: { code: '40P01' } }, { commit: { code: '40001' } }, { insert: { errno: 1213 } }])(
  'the conflict %j is rolled back, and not applied',
  async (failures) => {
    const { client, verbs } = database(failures);
    expect([await client.transact(STEPS), verbs.at(-1)]).toEqual([false, 'rollback']);
  },
);

test('other errors are certain only before the commit, on a connection that still works', async () => {
  const thrown = (failures: Record<string, object>) =>
    database(failures)
      .client.transact(STEPS)
      .catch((error: unknown) => error);
  expect(await thrown({ insert: {} })).toMatchObject({ message: 'insert', maybeApplied: false });
  expect(await thrown({ insert: {}, rollback: {} })).toEqual(new Error('insert'));
  expect(await thrown({ commit: { code: '40003' } })).not.toHaveProperty('maybeApplied');
});

test('options and keys cannot change the statements', async () => {
  const execute = async () => [];
  expect(() => sqlTransactions({ dialect: 'mysql', execute, table: 'a; b' })).toThrow('table must be a plain name');
  expect(() => sqlTransactions({ dialect: 'mysql', execute, isolation: 'read-committed' as never })).toThrow(
    "did you mean 'read committed'",
  );
  await expect(database().client.transact([{ type: 'read', key: "a'b" }])).rejects.toThrow('a key must consist of letters');
});
