// Finds a value that overtakes another in a first-in, first-out queue. If values are unique, a queue that passes this and the
// checks of queue.ts is linearizable (T. Henzinger, A. Sezgin, V. Vafeiadis: Aspect-oriented linearizability proofs, CONCUR 2013).
// That proof is for answered dequeues. A drain counts as a row of them, and `findUnseenDepartures` gives the unanswered ones the
// results that excuse the most.

import { keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { takenBy } from './queue-items.ts';

/** Returns the operations of two values that left in the wrong order. Looks only at values that were enqueued once. */
export function findOvertaking(operations: readonly Operation[]): Operation[] | undefined {
  const passages = passagesOf(operations);
  return findOvertaken(passages) ?? findOvertakenInDrain(passages);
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
