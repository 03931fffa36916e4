import { deferred } from '../../../runtime/deferred.ts';
import type { Random } from '../../../runtime/random.ts';
import { integer, notNegative, options } from '../../options/options.ts';
import { defineWorkload, firstColumn, numberFrom } from './checked-workload.ts';
import { finalReadOptions } from './promise-options.ts';

export interface CounterClient {
  /** Adds `delta` to the total. */
  add?(delta: number): Promise<unknown>;
  /** Adds 1. A client needs `add` or `increment`. */
  increment?(): Promise<unknown>;
  /** Resolves with the total. null and undefined count as 0. */
  read(): Promise<unknown>;
}

/** With more different amounts, telling which unanswered additions make up a total takes the checker too long. */
const MAX_AMOUNTS = 5;

/** Returns one of a few evenly spaced amounts, up to `maxDelta`. */
function drawAmount(random: Random, maxDelta: number): number {
  const count = Math.min(maxDelta, MAX_AMOUNTS);
  return random.integer(1, count) * Math.floor(maxDelta / count);
}

export const counter = defineWorkload({
  kind: 'counter',
  summary: 'adds to a number and reads it; every result is checked for linearizability',
  options: deferred(() => ({
    /** Largest amount that one operation adds, 1 to 1,000,000. Default 5. */
    maxDelta: integer(1, 1_000_000).default(5),
    /**
     * Relative weights. Default { add: 1, read: 1 }.
     * @remarks Each is >= 0, and not all are 0.
     */
    mix: options({ add: notNegative().default(0), read: notNegative().default(0) }).default({ add: 1, read: 1 }),
    ...finalReadOptions,
  })),
  operations: {
    add: {
      usage: 'add(delta) or increment()',
      call: async (client: CounterClient, { value }) => (client.add === undefined ? client.increment?.() : client.add(value)),
    },
    read: { usage: 'read()', isRead: true, call: (client) => client.read(), found: (answer) => numberFrom(answer) ?? 0 },
  },
  operationNames: ({ mix }) => Object.entries(mix).flatMap(([name, weight]) => (weight > 0 ? [name] : [])),
  sql: {
    tables: (table) => [
      `create table if not exists ${table('counters')} (id integer primary key, total integer not null)`,
      `insert into ${table('counters')} (id, total) values (0, 0) on conflict (id) do nothing`,
    ],
    client: ({ table, execute }) => ({
      add: (delta) => execute(`update ${table('counters')} set total = total + ? where id = 0`, [delta]),
      read: async () => firstColumn((await execute(`select total from ${table('counters')} where id = 0`)).rows)[0],
    }),
  },
  etcd: ({ get, change }) => ({
    add: (delta) => change(['counter'], ([total]) => [String(Number(total ?? 0) + delta)]),
    read: () => get('counter'),
  }),
  history: () => ({ model: 'counter', initial: 0 }),
  plan: ({ maxDelta, mix, without = [] }, { random }) => ({
    next: () =>
      random.float() * (mix.add + mix.read) < mix.add
        ? { operation: 'add', value: without.includes('add') ? 1 : drawAmount(random, maxDelta) }
        : { operation: 'read' },
    finalReads: () => [{ operation: 'read' }],
  }),
});
