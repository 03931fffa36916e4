import { deferred } from '../../../runtime/deferred.ts';
import { DELIVERIES } from '../../history/promises.ts';
import { duration, notNegative, oneOf, options } from '../../options/options.ts';
import { defineWorkload, firstColumn, numberFrom } from './checked-workload.ts';
import { promised } from './promise-options.ts';
import { createQueueGuard, toOwnMessage } from './queue-guard.ts';

export interface QueueClient {
  /** Puts the value into the queue. */
  enqueue(value: number): Promise<unknown>;
  /** Removes an element and resolves with it, or with null or undefined if the queue is empty. */
  dequeue(): Promise<unknown>;
  /**
   * Resolves with the number of waiting elements.
   * @remarks With it, the run refuses a queue that has some without taking one.
   */
  size?(): Promise<unknown>;
}

export const queue = defineWorkload({
  kind: 'queue',
  summary:
    'enqueues unique elements and dequeues them in any order; finds elements that are lost, duplicated, or were never enqueued',
  options: deferred(() => ({
    /**
     * Relative weights. Default { enqueue: 1, dequeue: 1 }.
     * @remarks Each is >= 0, and not all are 0.
     */
    mix: options({ enqueue: notNegative().default(0), dequeue: notNegative().default(0) }).default({ enqueue: 1, dequeue: 1 }),
    /**
     * Delivery guarantee of the queue. 'linearizable' is exactly once, and never "empty" while the queue has an element. Default
     * 'linearizable'.
     */
    consistency: oneOf('linearizable', ...DELIVERIES).optional(),
    /**
     * How long the queue must stay empty at the end, so that the system has time to redeliver unacknowledged elements. Default:
     * 10 seconds for 'at-least-once' and 'exactly-once', otherwise 0.
     */
    convergeWithin: duration({ zero: 'allowed' }).optional(),
  })),
  sharedOptions: ['consistency'],
  operations: {
    enqueue: { usage: 'enqueue(value)', call: (client: QueueClient, { value }) => client.enqueue(value) },
    dequeue: { usage: 'dequeue()', call: (client) => client.dequeue(), found: numberFrom },
    size: { usage: 'size()', isOptional: true, isRead: true, call: async (client) => client.size?.(), found: numberFrom },
  },
  guard: createQueueGuard,
  operationNames: ({ mix }) => Object.entries(mix).flatMap(([name, weight]) => (weight > 0 ? [name] : [])),
  sql: {
    tables: (table) => [`create table if not exists ${table('queue')} (id integer primary key, value integer not null)`],
    client: ({ table, execute }) => ({
      enqueue: (value) => execute(`insert into ${table('queue')} (value) values (?)`, [value]),
      dequeue: async () => {
        const sql = `delete from ${table('queue')} where id = (select min(id) from ${table('queue')}) returning value`;
        return firstColumn((await execute(sql)).rows)[0];
      },
    }),
  },
  etcd: ({ change }) => ({
    enqueue: (value) => change(['queue'], ([queue]) => [queue ? `${queue} ${value}` : String(value)]),
    async dequeue() {
      let taken: string | undefined;
      await change(['queue'], ([queue = '']) => {
        const [first = '', ...others] = queue.split(' ');
        taken = first === '' ? undefined : first;
        return first === '' ? undefined : [others.join(' ')];
      });
      return taken;
    },
  }),
  history: (workload) => ({ model: 'queue', ...promised(workload) }),
  plan: ({ mix, hasClient }, { random, freshValue }) => ({
    next: () =>
      random.float() * (mix.enqueue + mix.dequeue) < mix.enqueue
        ? { operation: 'enqueue', value: hasClient === true ? toOwnMessage(freshValue()) : freshValue() }
        : { operation: 'dequeue' },
    finalReads: () => [{ operation: 'dequeue' }],
  }),
});
