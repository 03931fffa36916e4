import { defineWorkload } from './checked-workload.ts';

export interface UniqueIdsClient {
  /** Resolves with a new id, a number or text. */
  generate(): Promise<unknown>;
}

export const uniqueIds = defineWorkload({
  kind: 'unique-ids',
  summary: 'requests new ids, such as order or ticket numbers; no two may be the same',
  options: {},
  operations: {
    generate: { usage: 'generate()', call: (client: UniqueIdsClient) => client.generate(), found: (id) => id ?? null },
  },
  sql: {
    tables: (table) => [
      `create table if not exists ${table('ids')} (id integer primary key, next integer not null)`,
      `insert into ${table('ids')} (id, next) values (0, 0) on conflict (id) do nothing`,
    ],
    client: ({ table, execute }): UniqueIdsClient => ({
      generate: async () =>
        (await execute(`update ${table('ids')} set next = next + 1 where id = 0 returning next`)).rows[0]?.[0],
    }),
  },
  etcd: ({ change }): UniqueIdsClient => ({
    async generate() {
      let next = 0;
      await change(['ids'], ([last]) => [String((next = Number(last ?? 0) + 1))]);
      return next;
    },
  }),
  history: () => ({ model: 'unique-ids' }),
  plan: () => ({ next: () => ({ operation: 'generate' }) }),
});
