// Groups the operations on a queue by their values.

import { elementsOf, isSet } from '../../history/value.ts';
import { keyOf } from '../models/model.ts';
import { HistoryStructureError, type Operation } from '../operation.ts';

export interface QueueItem {
  readonly value: unknown;
  readonly enqueues: Operation[];
  readonly dequeues: Operation[];
  /** Whether the value is repeated, and a drain returned it in a set, which does not show how many copies it took. */
  hidesCopies: boolean;
}

export interface GroupedQueue {
  readonly all: readonly QueueItem[];
  /** The operations that found the queue empty, in the order of their calls. */
  readonly empties: readonly Operation[];
  /** Removals whose outcome is unknown. A dequeue may have taken one value that is never seen again, and a drain all. */
  readonly unanswered: readonly Operation[];
  /** Whether the last successful removal left the queue empty. */
  readonly isDrained: boolean;
  /** Whether the history ends with final reads, whose purpose is to show that nothing was lost. */
  readonly hasFinalReads: boolean;
}

/** Returns the values that a successful dequeue or drain took out. */
export function takenBy({ f, output }: Operation): readonly unknown[] {
  return f === 'drain' ? (elementsOf(output) ?? []) : output === null ? [] : [output];
}

/**
 * Groups `enqueue`, `dequeue` (nil if the queue was empty) and `drain` (all that was left).
 * @throws HistoryStructureError for other functions
 */
export function groupByItem(operations: readonly Operation[]): GroupedQueue {
  const items = new Map<unknown, QueueItem>();
  const itemOf = (value: unknown) => {
    return items.getOrInsert(keyOf(value), { value, enqueues: [], dequeues: [], hidesCopies: false });
  };
  const empties: Operation[] = [];
  const unanswered: Operation[] = [];
  let isDrained = false;
  for (const operation of operations) {
    const { f, index, input, output, outcome } = operation;
    if (f === 'enqueue') {
      if (outcome !== 'fail') itemOf(input).enqueues.push(operation);
    } else if (f !== 'dequeue' && f !== 'drain') {
      throw new HistoryStructureError(index, `an operation on a queue must be enqueue, dequeue or drain, not ${f}`);
    } else if (outcome === 'unknown') {
      unanswered.push(operation);
    } else if (outcome === 'ok') {
      for (const value of takenBy(operation)) itemOf(value).dequeues.push(operation);
      isDrained = f === 'drain' || output === null;
      if (isDrained) empties.push(operation);
    }
  }
  for (const item of items.values())
    item.hidesCopies = item.enqueues.length > 1 && item.dequeues.some(({ f, output }) => f === 'drain' && isSet(output));
  return { all: [...items.values()], empties, unanswered, isDrained, hasFinalReads: operations.some(({ isFinal }) => isFinal) };
}
