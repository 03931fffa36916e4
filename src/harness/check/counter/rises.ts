// Lays out the history of a counter that only grows. Its reads, sorted by their totals, are in their true order. So each addition
// must belong to one *rise*: the step from one total that was read to the next.

import { known } from '../../../runtime/assert.ts';
import { firstWhere } from '../../../runtime/bisect.ts';
import type { Operation } from '../operation.ts';

export interface Rise {
  readonly from: number;
  readonly to: number;
  /** Among the reads of `from` or more, the one that returned first. Undefined for the first rise. */
  readonly opening: Operation | undefined;
  /** Among the reads of `to` or less, the one that was called last. Additions that returned before that are in the total. */
  readonly closing: Operation;
  /** Among the reads of `to` or more, the one that returned first. Additions that were called after that are not in the total. */
  readonly seenBy: Operation;
}

export interface Addition {
  readonly operation: Operation;
  /** Above 0. */
  readonly amount: number;
  /** Indexes of the first and the last rise that real time allows. An index beyond the rises means "after all reads". */
  readonly first: number;
  readonly last: number;
}

export interface Rises {
  readonly rises: readonly Rise[];
  /** Additions that happened, in the order of their calls. */
  readonly certain: readonly Addition[];
  /** Additions that need not be in any rise, such as unanswered ones, in the order of their calls. */
  readonly spare: readonly Addition[];
}

const totalOf = ({ output }: Operation): number => (output ?? 0) as number;

/**
 * Returns the rises. The first one is empty if a read returned the initial total.
 * @param reads with whole numbers from `initial` on
 * @param additions of whole numbers above 0, in the order of their calls
 */
export function layOutRises(initial: number, reads: readonly Operation[], additions: readonly Operation[]): Rises {
  const groups = [...Map.groupBy(reads, totalOf)].sort(([a], [b]) => a - b);
  const firstReturns: Operation[] = [];
  let earliest: Operation | undefined;
  for (const [, group] of groups.toReversed()) {
    for (const read of group) if (read.returnedAt < (earliest?.returnedAt ?? Infinity)) earliest = read;
    firstReturns.push(known(earliest, 'a group has a read'));
  }
  firstReturns.reverse();
  const rises: Rise[] = [];
  let latest: Operation | undefined;
  for (const [at, [to, group]] of groups.entries()) {
    for (const read of group) if (read.calledAt > (latest?.calledAt ?? -1)) latest = read;
    const seenBy = known(firstReturns[at], 'each total has a read');
    const from = rises.at(-1)?.to ?? initial;
    rises.push({ from, to, opening: firstReturns[at - 1], closing: known(latest, 'a group has a read'), seenBy });
  }
  const placed = additions.map((operation) => ({
    operation,
    amount: operation.input as number,
    first: firstWhere(rises, ({ seenBy }) => seenBy.returnedAt > operation.calledAt),
    last: firstWhere(rises, ({ closing }) => closing.calledAt > operation.returnedAt),
  }));
  const { certain = [], spare = [] } = Object.groupBy(placed, ({ operation }) =>
    operation.outcome === 'ok' ? 'certain' : 'spare',
  );
  return { rises, certain, spare };
}

/**
 * Returns the rises from `begin` to `end` alone. An addition that may belong to an earlier rise becomes spare. So if the part is
 * impossible, the whole is too.
 */
export function cutRises({ rises, certain, spare }: Rises, begin: number, end: number): Rises {
  const shift = (additions: readonly Addition[]): Addition[] =>
    additions
      .filter(({ first, last }) => first <= end && last >= begin)
      .map((each) => ({ ...each, first: each.first - begin, last: each.last - begin }));
  const near = shift(certain);
  const earlier = near.filter(({ first }) => first < 0);
  return {
    rises: rises.slice(begin, end + 1),
    certain: near.filter(({ first }) => first >= 0),
    spare: [...shift(spare), ...earlier].sort((a, b) => a.operation.calledAt - b.operation.calledAt),
  };
}

/** Returns a function that gives the certain additions whose first rise has this index. */
export function groupByFirstRise({ certain }: Rises): (rise: number) => readonly Addition[] {
  const groups = Map.groupBy(certain, ({ first }) => first);
  return (rise) => groups.get(rise) ?? [];
}

export const byReturn = (a: Addition, b: Addition): number => a.operation.returnedAt - b.operation.returnedAt;
