import { deferred } from '../../../runtime/deferred.ts';
import { known } from '../../../runtime/assert.ts';
import { integer, notNegative, options } from '../../options/options.ts';
import { defineWorkload, firstColumn, numbersFrom } from './checked-workload.ts';
import { chooser, distribution } from './choose-key.ts';
import { consistencyModel, finalReadOptions, promised } from './promise-options.ts';

export interface AppendClient {
  /** Puts the value at the end of the list `key`. */
  append(key: string, value: number): Promise<unknown>;
  /** Resolves with the elements in order, or with null, undefined or [] if there are none. */
  read(key: string): Promise<unknown>;
}

export const append = defineWorkload({
  kind: 'append',
  summary:
    'appends unique elements to lists and reads them; each read shows the order of earlier appends, so few anomalies go unseen',
  options: deferred(() => ({
    /** Number of lists in use at a time, 1 to 10,000. Default 10. */
    keys: integer(1, 10_000).default(10),
    /**
     * Relative weights. Default { append: 1, read: 1 }.
     * @remarks Each is >= 0, and not all are 0.
     */
    mix: options({ append: notNegative().default(0), read: notNegative().default(0) }).default({ append: 1, read: 1 }),
    /** Number of appends after which a list is replaced by a new list, to keep reads small. 1 to 10,000. Default 50. */
    appendsPerKey: integer(1, 10_000).default(50),
    /** How operations choose a list. Default 'uniform'. */
    distribution: distribution(),
    /** Consistency model that the system promises, from docs/reference/histories.md. Default 'linearizable'. */
    consistency: consistencyModel().optional(),
    ...finalReadOptions,
  })),
  sharedOptions: ['consistency'],
  operations: {
    append: { usage: 'append(key, value)', call: (client: AppendClient, { key, value }) => client.append(key, value) },
    read: {
      usage: 'read(key)',
      isRead: true,
      call: (client, { key }) => client.read(key),
      found: (answer) => emptyAsNull(numbersFrom(answer)),
    },
  },
  operationNames: ({ mix }) => Object.entries(mix).flatMap(([name, weight]) => (weight > 0 ? [name] : [])),
  sql: {
    // The table has no unique constraint on `value`, so that an append that is applied twice is visible.
    tables: (table) => [
      `create table if not exists ${table('lists')} (key integer, position integer, value integer, primary key (key, position))`,
    ],
    client({ table, execute }) {
      const lists = table('lists');
      return {
        append: (key, value) =>
          execute(
            `insert into ${lists} (key, position, value) select ?, coalesce(max(position), 0) + 1, ? from ${lists} where key = ?`,
            [Number(key), value, Number(key)],
          ),
        read: async (key) =>
          firstColumn((await execute(`select value from ${lists} where key = ? order by position`, [Number(key)])).rows),
      };
    },
  },
  etcd: ({ get, change }) => ({
    append: (key, value) => change([`lists/${key}`], ([list]) => [list === undefined ? String(value) : `${list} ${value}`]),
    read: async (key) => (await get(`lists/${key}`))?.split(' '),
  }),
  history: (workload) => ({ model: 'append', ...promised(workload) }),

  plan({ keys, mix, appendsPerKey, distribution: distributed }, { random, freshValue, ownKey }) {
    const pickSlot = chooser(keys, distributed, random);
    /**
     * The lists in use, one for each slot. `generation` counts how often the slot got a new list, and `appends` counts the
     * appends to its current list.
     */
    const slots = Array.from({ length: keys }, () => ({ generation: 0, appends: 0 }));
    const keyOf = (slot: number, generation: number) => ownKey(generation * keys + slot);
    return {
      next() {
        const draw = random.float() * (mix.append + mix.read);
        const at = pickSlot();
        const slot = known(slots[at], `no list ${at}`);
        if (draw >= mix.append) return { operation: 'read', key: keyOf(at, slot.generation) };
        if (slot.appends === appendsPerKey) {
          slot.generation++;
          slot.appends = 0;
        }
        slot.appends++;
        return { operation: 'append', key: keyOf(at, slot.generation), value: freshValue() };
      },
      finalReads: () =>
        slots.flatMap(({ generation }, at) =>
          Array.from({ length: generation + 1 }, (_, each) => ({ operation: 'read', key: keyOf(at, each) })),
        ),
    };
  },
});

/** Treats an empty list as a list that does not exist yet. */
function emptyAsNull(value: unknown): unknown {
  return Array.isArray(value) && value.length === 0 ? null : value;
}
