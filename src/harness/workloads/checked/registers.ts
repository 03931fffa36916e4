import { deferred } from '../../../runtime/deferred.ts';
import { integer, notNegative, options } from '../../options/options.ts';
import { defineWorkload, firstColumn, numberFrom } from './checked-workload.ts';
import { chooser, distribution } from './choose-key.ts';
import { consistencyModel, finalReadOptions, promised } from './promise-options.ts';

export interface RegistersClient {
  /** Resolves with the value, or with null or undefined if there is none. */
  read(key: string): Promise<unknown>;
  /** Stores the value under the key. */
  write(key: string, value: number): Promise<unknown>;
  /** Writes `to` if the value is `from`, and otherwise resolves with false. */
  cas?(key: string, from: number, to: number): Promise<boolean>;
}

/** One in this many compare-and-sets expects a stale value, so that one that never compares is found without concurrency. */
const STALE_CAS_EVERY = 5;

export const registers = defineWorkload({
  kind: 'registers',
  summary: 'reads, writes and compare-and-sets single keys, and checks that the results for each key are linearizable',
  options: deferred(() => ({
    /** Number of keys, 1 to 1,000,000. Default 100. */
    keys: integer(1, 1_000_000).default(100),
    /**
     * Relative weights. Default { read: 5, write: 4, cas: 1 }.
     * @remarks Each is >= 0, and not all are 0.
     */
    mix: options({
      read: notNegative().default(0),
      write: notNegative().default(0),
      cas: notNegative().default(0),
    }).default({ read: 5, write: 4, cas: 1 }),
    /** How operations choose a key. `zipfian` has exponent 0.99, as in YCSB. Default 'uniform'. */
    distribution: distribution(),
    /** Consistency model that the system promises, from docs/reference/histories.md. Default 'linearizable'. */
    consistency: consistencyModel().optional(),
    ...finalReadOptions,
  })),
  sharedOptions: ['consistency'],
  operations: {
    read: { usage: 'read(key)', isRead: true, call: (client: RegistersClient, { key }) => client.read(key), found: numberFrom },
    write: { usage: 'write(key, value)', call: (client, { key, value }) => client.write(key, value) },
    cas: {
      usage: 'cas(key, from, to)',
      isOptional: true,
      call: async (client, { key, value: [from, to] }) => client.cas?.(key, from, to),
      refusal: 'cas-mismatch',
    },
  },
  operationNames: ({ mix }) => Object.entries(mix).flatMap(([name, weight]) => (weight > 0 ? [name] : [])),
  sql: {
    tables: (table) => [`create table if not exists ${table('registers')} (key integer primary key, value integer not null)`],
    client({ table, execute }) {
      const registers = table('registers');
      const read = `select value from ${registers} where key = ?`;
      const write = `insert into ${registers} (key, value) values (?, ?) on conflict (key) do update set value = excluded.value`;
      const cas = `update ${registers} set value = ? where key = ? and value = ?`;
      return {
        read: async (key) => firstColumn((await execute(read, [Number(key)])).rows)[0],
        write: (key, value) => execute(write, [Number(key), value]),
        cas: async (key, from, to) => (await execute(cas, [to, Number(key), from])).rowsAffected === 1,
      };
    },
  },
  etcd: ({ get, put, replace }) => ({
    read: (key) => get(`registers/${key}`),
    write: (key, value) => put(`registers/${key}`, String(value)),
    cas: (key, from, to) => replace(`registers/${key}`, String(from), String(to)),
  }),
  history: (workload) => ({ model: 'register-map', ...promised(workload) }),

  /**
   * Operations, keys and new values depend only on the random numbers. A compare-and-set (cas) expects the value that was last
   * seen in its key, or else the value that was last written. That lets a fair share of these operations succeed. The first cas
   * of a key becomes a write, because there is nothing to compare.
   */
  plan({ keys, mix, distribution: distributed, without = [] }, { random, freshValue }) {
    const { read, write } = mix;
    const cas = without.includes('cas') ? 0 : mix.cas;
    const pickKey = chooser(keys, distributed, random);
    const lastSeen = new Map<number, number>();
    const lastPlanned = new Map<number, number>();
    const firstPlanned = new Map<number, number>();
    let casCount = 0;
    return {
      next() {
        const draw = random.float() * (read + write + cas);
        const key = pickKey();
        if (draw < read) return { operation: 'read', key };
        const value = freshValue();
        const isCas = draw >= read + write && lastPlanned.has(key);
        const isStale = isCas && ++casCount % STALE_CAS_EVERY === 0;
        const expected = isStale ? firstPlanned.get(key) : (lastSeen.get(key) ?? lastPlanned.get(key));
        if (!firstPlanned.has(key)) firstPlanned.set(key, value);
        lastPlanned.set(key, value);
        return isCas ? { operation: 'cas', key, value: [expected, value] } : { operation: 'write', key, value };
      },
      learn({ operation, key = 0, value }, outcome, found) {
        if (outcome !== 'ok') return;
        const seen = operation === 'read' ? found : operation === 'cas' ? (value as number[])[1] : value;
        if (typeof seen === 'number') lastSeen.set(key, seen);
      },
      finalReads: () => Array.from({ length: keys }, (_, key) => ({ operation: 'read', key })),
    };
  },
});
