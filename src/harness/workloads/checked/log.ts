import { deferred } from '../../../runtime/deferred.ts';
import { UNKNOWN_RECORDS } from '../../history/initial-reads.ts';
import { highestOffset, type Offset } from '../../history/offsets.ts';
import { DELIVERIES } from '../../history/promises.ts';
import { integer, notNegative, oneOf, options } from '../../options/options.ts';
import { defineWorkload } from './checked-workload.ts';
import { type LogClient, offsetFrom, readAll, readOn, type Records } from './log-client.ts';
import { finalReadOptions, promised } from './promise-options.ts';

const READING = 'poll(key, after) or watch(key, after, signal)';

export const log = defineWorkload({
  kind: 'log',
  summary:
    'appends records to logs, reads them by offset, and finds lost, repeated, reordered or skipped records and reused offsets',
  options: deferred(() => ({
    /** Number of logs, such as partitions or streams, 1 to 10,000. Default 1. */
    keys: integer(1, 10_000).default(1),
    /**
     * Relative weights. Default { append: 1, poll: 1 }.
     * @remarks Each is >= 0, and not all are 0.
     */
    mix: options({ append: notNegative().default(0), poll: notNegative().default(0) }).default({ append: 1, poll: 1 }),
    /**
     * Delivery guarantee of the log. 'at-least-once' allows duplicates, and 'at-most-once' allows lost and skipped records.
     * Default 'exactly-once'.
     */
    consistency: oneOf(...DELIVERIES).default('exactly-once'),
    ...finalReadOptions,
  })),
  sharedOptions: ['consistency'],
  operations: {
    append: {
      usage: 'append(key, value)',
      call: (client: LogClient, { key, value }) => client.append(key, value),
      found: (answer) => ((answer ?? null) === null ? null : offsetFrom(answer, 'append must resolve with')),
    },
    poll: {
      usage: READING,
      isRead: true,
      call: (client, { key, value }) => readOn(client, key, value.after),
      found: (records) => records,
    },
    'read-all': {
      usage: READING,
      isRead: true,
      call: (client, { key, ...waiting }) => readAll(client, key, waiting),
      found: (records) => records,
    },
  },
  operationNames: ({ mix }) => Object.entries(mix).flatMap(([name, weight]) => (weight > 0 ? [name] : [])),
  history: (workload) => ({ model: 'log', initial: UNKNOWN_RECORDS, ...promised(workload) }),

  /** Every user reads every log from its beginning, as an independent consumer. */
  plan({ keys, mix }, { random, freshValue }) {
    const cursors = new Map<number, Offset | null>();
    /** The cursor of each poll in flight, keyed by the poll's argument. */
    const polls = new Map<unknown, number>();
    return {
      next(user) {
        const isAppend = random.float() * (mix.append + mix.poll) < mix.append;
        const key = random.integer(0, keys - 1);
        if (isAppend) return { operation: 'append', key, value: freshValue() };
        const cursor = user * keys + key;
        const value = { after: cursors.get(cursor) ?? null };
        polls.set(value, cursor);
        return { operation: 'poll', key, value };
      },
      learn({ value }, outcome, found) {
        const cursor = polls.get(value);
        polls.delete(value);
        if (cursor !== undefined && outcome === 'ok' && Array.isArray(found))
          cursors.set(cursor, highestOffset(cursors.get(cursor) ?? null, found as Records));
      },
      finalReads: () => Array.from({ length: keys }, (_, key) => ({ operation: 'read-all', key })),
    };
  },
});
