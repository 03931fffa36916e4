// Checks a first-in, first-out queue. If values are unique and all outcomes known, it is enough to run the checks of queue.ts and
// to check that no value overtakes another (T. Henzinger, A. Sezgin, V. Vafeiadis: Aspect-oriented linearizability proofs, CONCUR
// 2013). Other histories are decided by a search, if they are small. Without it, repeated values leave the order undecided.

import { isSet } from '../../history/value.ts';
import type { LinearizabilityOptions } from '../linearizability/linearizability.ts';
import { describeValue, keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { REMEDIES } from '../remedies.ts';
import { searchOrder } from './fifo-search.ts';
import { checkQueue, describeQueueOperation, takenBy } from './queue.ts';
import { type CheckerVerdict, contradicted } from '../verdict.ts';
import { conclude } from '../conclude.ts';

/**
 * Checks `enqueue`, `dequeue` (nil if the queue was empty) and `drain` (all that was left, in its order unless it is a set).
 * @throws HistoryStructureError for other functions
 */
export async function checkFifoQueue(
  operations: readonly Operation[],
  limits: Pick<LinearizabilityOptions, 'signal'> = {},
): Promise<CheckerVerdict> {
  const unordered = checkQueue(operations);
  const { counts } = unordered;
  if (unordered.verdict === 'violated') return { ...unordered, checker: 'fifo-queue' };
  const violated = (reason: string, involved: readonly Operation[]): CheckerVerdict => ({
    checker: 'fifo-queue',
    counts,
    ...contradicted(reason, involved, describeQueueOperation),
  });
  const passages = passagesOf(operations);
  const overtaken = findOvertaken(passages) ?? findOvertakenInDrain(passages);
  if (overtaken !== undefined) return violated('a value was dequeued before one that had been enqueued earlier', overtaken);
  const repeated = [...groupEnqueues(operations).values()].find((enqueues) => enqueues.length > 1)?.[0];
  // A set shows a repeated value only once.
  const hidesValues = repeated !== undefined && operations.some(({ f, output }) => f === 'drain' && isSet(output));
  const isProven = repeated === undefined && operations.every(({ f, outcome }) => f !== 'drain' && outcome !== 'unknown');
  const search = isProven || hidesValues ? undefined : await searchOrder(operations, limits);
  if (search?.verdict === 'violated') return violated('these operations cannot be put in any order', search.witness);
  if (repeated === undefined || search?.verdict === 'valid' || unordered.verdict === 'unknown')
    return { ...unordered, checker: 'fifo-queue' };
  const reason = `${describeValue(repeated.input)} was enqueued more than once, so the order of the values cannot be checked`;
  return {
    checker: 'fifo-queue',
    counts,
    ...conclude(undefined, [{ unexamined: operations.length, reason, remedy: REMEDIES.uniqueValues }]),
  };
}

/** Groups the enqueues that may have taken effect by their value. */
function groupEnqueues(operations: readonly Operation[]): Map<unknown, Operation[]> {
  return Map.groupBy(
    operations.filter(({ f, outcome }) => f === 'enqueue' && outcome !== 'fail'),
    ({ input }) => keyOf(input),
  );
}

interface Passage {
  readonly enqueue: Operation;
  /** The dequeue or drain that returned the value. Undefined if the value stayed in the queue. */
  readonly dequeue?: Operation;
  /** The value's place among those that this operation returned. */
  readonly place?: number;
  /** The earliest position in the history at which the value can have left the queue. */
  readonly leavesFrom: number;
}

/** Finds a value that left the queue before a value that was enqueued earlier. The earlier value may still be in the queue. */
function findOvertaken(passages: readonly Passage[]): Operation[] | undefined {
  const byReturn = passages.toSorted((a, b) => a.enqueue.returnedAt - b.enqueue.returnedAt);
  let returned = 0;
  /** Among the values enqueued earlier, the one that stays longest. */
  let latest: Passage | undefined;
  for (const passage of passages) {
    for (; (byReturn[returned]?.enqueue.returnedAt ?? Number.POSITIVE_INFINITY) < passage.enqueue.calledAt; returned++) {
      const earlier = byReturn[returned] as Passage;
      if (latest === undefined || earlier.leavesFrom > latest.leavesFrom) latest = earlier;
    }
    if (latest === undefined || passage.dequeue === undefined || latest.leavesFrom < passage.dequeue.returnedAt) continue;
    return [latest.enqueue, passage.enqueue, passage.dequeue, ...(latest.dequeue === undefined ? [] : [latest.dequeue])];
  }
  return undefined;
}

/** Finds a drain that lists a value before one that was enqueued earlier. */
function findOvertakenInDrain(passages: readonly Passage[]): Operation[] | undefined {
  for (const [drain, taken] of Map.groupBy(passages, ({ dequeue }) => dequeue)) {
    if (drain?.f !== 'drain' || !Array.isArray(drain.output)) continue;
    let newest: Operation | undefined;
    for (const { enqueue } of taken.toSorted((a, b) => (a.place ?? 0) - (b.place ?? 0))) {
      if (newest !== undefined && enqueue.returnedAt < newest.calledAt) return [enqueue, newest, drain];
      if (newest === undefined || enqueue.calledAt > newest.calledAt) newest = enqueue;
    }
  }
  return undefined;
}

/** Returns the values that were enqueued once, in the order of their enqueues' calls. */
function passagesOf(operations: readonly Operation[]): Passage[] {
  const removals = operations.filter(({ f }) => f !== 'enqueue');
  const dequeues = new Map(
    removals
      .filter(({ outcome }) => outcome === 'ok')
      .flatMap((dequeue) => takenBy(dequeue).map((value, place) => [keyOf(value), { dequeue, place }] as const)),
  );
  const enqueues = [...groupEnqueues(operations).values()].filter(({ length }) => length === 1).flat();
  const unseen = enqueues.filter(({ input }) => !dequeues.has(keyOf(input)));
  const departures = findUnseenDepartures(unseen, removals);
  return enqueues.map((enqueue) => {
    const taken = dequeues.get(keyOf(enqueue.input));
    return { enqueue, ...taken, leavesFrom: taken?.dequeue.calledAt ?? departures.get(enqueue) ?? Number.POSITIVE_INFINITY };
  });
}

/**
 * Returns when each value that nobody saw again can have left. A dequeue without a response excuses one value, and such a drain
 * excuses all. The oldest value gets the earliest excuse, because it is in the way of all that a later one is.
 */
function findUnseenDepartures(unseen: readonly Operation[], removals: readonly Operation[]): Map<Operation, number> {
  const unanswered = removals.filter(({ outcome }) => outcome === 'unknown');
  const drainedFrom = unanswered.find(({ f }) => f === 'drain')?.calledAt ?? Number.POSITIVE_INFINITY;
  const oldestFirst = unseen.filter(({ outcome }) => outcome === 'ok').toSorted((a, b) => a.returnedAt - b.returnedAt);
  return new Map(oldestFirst.map((enqueue, at) => [enqueue, Math.min(drainedFrom, unanswered[at]?.calledAt ?? drainedFrom)]));
}
