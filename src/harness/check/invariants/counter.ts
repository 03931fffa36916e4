// Checks that a counter's reads are between what was certainly added and what may have been. This check can explain a violation
// with two operations, whereas the explanation from a search for an order would list hundreds.

import { describeValue } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { type CheckerVerdict, contradicted } from '../verdict.ts';
import { firstWhere } from '../../../runtime/bisect.ts';

/** A change of the counter's lower or upper bound, at a position in the history. */
interface Move {
  readonly at: number;
  readonly by: number;
}

/**
 * Returns a violation for the first read that is out of bounds. A history without such a read may still be wrong.
 * @param operations `add` of numbers and `read`, on one counter
 * @param initial value of the counter before the first operation
 */
export function findImpossibleRead(operations: readonly Operation[], initial: number): CheckerVerdict | undefined {
  const adds = operations.filter(({ f, outcome, input }) => f === 'add' && outcome !== 'fail' && typeof input === 'number');
  const reads = operations.filter(({ f, outcome, output }) => f === 'read' && outcome === 'ok' && typeof output === 'number');
  const certain = sums(adds.map(({ input, returnedAt }) => ({ at: returnedAt, by: Math.max(0, input as number) })));
  const possible = sums(adds.map(({ input, calledAt }) => ({ at: calledAt, by: Math.max(0, input as number) })));
  const certainlyLess = sums(adds.map(({ input, returnedAt }) => ({ at: returnedAt, by: Math.min(0, input as number) })));
  const possiblyLess = sums(adds.map(({ input, calledAt }) => ({ at: calledAt, by: Math.min(0, input as number) })));
  for (const read of reads) {
    const least = initial + certain(read.calledAt) + possiblyLess(read.returnedAt);
    const most = initial + possible(read.returnedAt) + certainlyLess(read.calledAt);
    const seen = read.output as number;
    if (seen >= least && seen <= most) continue;
    const reason =
      seen < least
        ? `a read returned ${describeValue(seen)} when it had to be at least ${describeValue(least)}, given the additions that had been acknowledged`
        : `a read returned ${describeValue(seen)} when it could be ${describeValue(most)} at most, given the additions that had begun`;
    const witness = seen < least ? lastBefore(read, reads, adds) : [];
    return {
      checker: 'linearizability',
      counts: { additions: adds.length, reads: reads.length },
      ...contradicted(reason, [...witness, read], describeOperation),
    };
  }
  return undefined;
}

/** Returns a function that gives the sum of all moves before a position. */
function sums(moves: readonly Move[]): (position: number) => number {
  const inOrder = moves.filter(({ at, by }) => by !== 0 && at !== Number.POSITIVE_INFINITY).toSorted((a, b) => a.at - b.at);
  const totals = [0];
  for (const { by } of inOrder) totals.push((totals.at(-1) as number) + by);
  return (position) => totals[firstWhere(inOrder, ({ at }) => at >= position)] as number;
}

/**
 * Returns the operation that shows why `read` is too low: an earlier read that saw more, or else the last acknowledged addition.
 */
function lastBefore(read: Operation, reads: readonly Operation[], adds: readonly Operation[]): Operation[] {
  const ended = ({ returnedAt }: Operation) => returnedAt < read.calledAt;
  const sawMore = reads.findLast((other) => ended(other) && (other.output as number) > (read.output as number));
  const shown =
    sawMore ??
    adds
      .filter(ended)
      .toSorted((a, b) => a.returnedAt - b.returnedAt)
      .at(-1);
  return shown === undefined ? [] : [shown];
}

function describeOperation({ f, input, output }: Operation): string {
  return f === 'add' ? `add ${describeValue(input)}` : `read -> ${describeValue(output)}`;
}
