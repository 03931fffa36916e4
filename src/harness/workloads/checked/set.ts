import { deferred } from '../../../runtime/deferred.ts';
import { defineWorkload, firstColumn, numbersFrom } from './checked-workload.ts';
import { ordered, type SqlDatabase } from './databases.ts';
import { consistencyModel, finalReadOptions, promised } from './promise-options.ts';

export interface SetClient {
  /** Puts the value into the set. */
  add(value: number): Promise<unknown>;
  /** Resolves with all elements, in any order. */
  readAll(): Promise<unknown>;
}

export const set = defineWorkload({
  kind: 'set',
  summary: 'adds unique elements and reads the whole set at the end; shows whether an acknowledged write was lost',
  options: deferred(() => ({
    /**
     * Consistency model that the system promises. To check it, the load also reads the set from time to time. Default: only the
     * final read is checked, for lost and wrong elements.
     */
    consistency: consistencyModel().optional(),
    ...finalReadOptions,
  })),
  sharedOptions: ['consistency'],
  operations: {
    add: { usage: 'add(value)', call: (client: SetClient, { value }) => client.add(value) },
    'read-all': { usage: 'readAll()', isRead: true, call: (client) => client.readAll(), found: numbersFrom },
  },
  operationNames: ({ consistency }) => (consistency === undefined ? ['add'] : ['add', 'read-all']),
  sql: {
    tables: (table) => [`create table if not exists ${table('elements')} (value integer primary key)`],
    client: (database) => ({
      add: (value) => database.execute(`insert into ${database.table('elements')} (value) values (?)`, [value]),
      readAll: () => readPages(database),
    }),
  },
  etcd: ({ put, list }) => ({
    add: (value) => put(`elements/${ordered(value)}`, String(value)),
    readAll: () => list('elements/'),
  }),
  history: (workload) => ({ model: 'set', ...promised(workload) }),
  plan({ consistency }, { freshValue }) {
    let added = 0;
    let readAt = consistency === undefined ? Infinity : addsBetweenReads(0);
    return {
      next() {
        if (added >= readAt) {
          readAt = added + addsBetweenReads(added);
          return { operation: 'read-all' };
        }
        added++;
        return { operation: 'add', value: freshValue() };
      },
      finalReads: () => [{ operation: 'read-all' }],
    };
  },
});

/** Reads get rarer as the set grows, so that together they return fewer than a million of a plan's elements. */
function addsBetweenReads(added: number): number {
  return 9 + added ** 2 / 100_000;
}

/** Rows per page, far below a node's row limit. */
const PAGE = 10_000;

async function readPages({ table, execute }: SqlDatabase): Promise<unknown[]> {
  const elements: unknown[] = [];
  for (;;) {
    const sql = `select value from ${table('elements')} where value > ? order by value limit ${PAGE}`;
    const page = firstColumn((await execute(sql, [Number(elements.at(-1) ?? -1)])).rows);
    for (const value of page) elements.push(value);
    if (page.length < PAGE) return elements;
  }
}
