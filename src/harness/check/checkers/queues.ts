import { Deadline } from '../deadline.ts';
import { DELIVERIES, type Delivery } from '../../history/promises.ts';
import { checkByKey } from '../linearizability/by-key.ts';
import { checkQueue } from '../invariants/check-queue.ts';
import type { QueueOrder } from '../invariants/queue-search.ts';
import type { QueuePromise } from '../invariants/queue.ts';
import { type Checker, type Examination, listed } from './checker.ts';

export const queue: Checker<Delivery> = {
  model: 'queue',
  examine: () => examine('strict-serializable', 'any'),
  weaker: DELIVERIES,
  examineWeaker: ({ consistency }) => examine(consistency, 'any'),
};

export const fifoQueue: Checker = { model: 'fifo-queue', examine: () => examine('strict-serializable', 'fifo') };

function examine(promise: QueuePromise, order: QueueOrder): Examination {
  return listed(async (operations, limits) => {
    const deadline = new Deadline(limits);
    return [await checkByKey(operations, (each) => checkQueue(each, promise, order, deadline.limitsLeft))];
  });
}
