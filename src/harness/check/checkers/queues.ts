import { DELIVERIES, type Delivery } from '../../history/promises.ts';
import { checkByKey } from '../linearizability/by-key.ts';
import { checkFifoQueue } from '../invariants/fifo-queue.ts';
import { checkQueue } from '../invariants/queue.ts';
import { type Checker, listed } from './checker.ts';

export const queue: Checker<Delivery> = {
  model: 'queue',
  examine: () => listed(async (operations) => [await checkByKey(operations, checkQueue)]),
  weaker: DELIVERIES,
  examineWeaker: ({ consistency }) =>
    listed(async (operations) => [await checkByKey(operations, (each) => checkQueue(each, consistency))]),
};

export const fifoQueue: Checker = {
  model: 'fifo-queue',
  examine: () => listed(async (operations, limits) => [await checkByKey(operations, (each) => checkFifoQueue(each, limits))]),
};
