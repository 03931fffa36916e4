// Guesses which copy of a repeated value each dequeue took. If the history is right with that guess, it is right. A wrong guess
// proves nothing.

import { keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { type GroupedQueue, takenBy } from './queue-items.ts';

/** The moments at which a guess takes operations to have happened, as a share of their duration. */
export const GUESSED_MOMENTS = [0.5, 0, 1];

/** Returns the history with unique values: the copies of a value leave in the order in which they came. */
export function numberCopies(operations: readonly Operation[], { all }: GroupedQueue, share: number): Operation[] {
  const momentOf = ({ calledAt, returnedAt }: Operation): number => calledAt + share * (returnedAt - calledAt);
  const byMoment = (a: Operation, b: Operation): number => momentOf(a) - momentOf(b);
  const inputs = new Map<Operation, number>();
  /** For each value, the numbers of the copies that each removal took. */
  const outputs = new Map<unknown, Map<Operation, number[]>>();
  for (const { value, enqueues, dequeues } of all) {
    const { ok = [], unknown = [] } = Object.groupBy(enqueues, ({ outcome }) => outcome);
    const arrivals = ok.sort(byMoment);
    for (const enqueue of enqueues) inputs.set(enqueue, inputs.size);
    const taken = new Map<Operation, number[]>();
    let arrived = 0;
    let recovered = 0;
    for (const dequeue of dequeues.toSorted(byMoment)) {
      // An unanswered enqueue counts only where no acknowledged one has come in time.
      const isInTime = (arrivals[arrived]?.calledAt ?? Infinity) < dequeue.returnedAt;
      const enqueue = isInTime ? arrivals[arrived++] : unknown[recovered++];
      if (!taken.has(dequeue)) taken.set(dequeue, []);
      taken.get(dequeue)?.push((enqueue && inputs.get(enqueue)) ?? -1);
    }
    outputs.set(keyOf(value), taken);
  }
  return operations.map((operation) => {
    const { f, outcome, output } = operation;
    if (f === 'enqueue') return { ...operation, input: inputs.get(operation) ?? -1 };
    if (outcome !== 'ok') return operation;
    const copies = takenBy(operation).map((value) => outputs.get(keyOf(value))?.get(operation)?.shift());
    if (f === 'dequeue') return { ...operation, output: copies[0] ?? null };
    return { ...operation, output: Array.isArray(output) ? copies : { '#set': copies } };
  });
}
