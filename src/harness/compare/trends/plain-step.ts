// Finds a step that is too large to need a test, where a series has too few points for one.

import type { Trend } from '../../result/documents/trends.ts';
import { type ChangePoint, MIN_SEGMENT } from '../statistics/change-points.ts';
import { fisherGreater } from '../statistics/fisher.ts';

/**
 * Every later point must be this many times worse than every earlier one. Separate runs of one commit have differed by up to 2.5
 * times, and single values such as the time of an election differ by more, so the factor leaves a wide margin.
 */
export const PLAIN_FACTOR = 10;

type Direction = Pick<Trend, 'better' | 'quantity'>;

/** Whether all values from the index `at` on are plainly worse than all before it. */
export function isPlainlyWorse({ better, quantity }: Direction, values: readonly number[], at: number): boolean {
  const earlier = values.slice(0, at);
  const later = values.slice(at);
  if (better === 'higher') return Math.min(...earlier) > PLAIN_FACTOR * Math.max(...later);
  // A count of 0 is usual, and a factor of it would be no limit. A time of 0 means that there was nothing to wait for.
  const worst = Math.max(...earlier, quantity === undefined ? 0 : 1);
  return worst > 0 && Math.min(...later) > PLAIN_FACTOR * worst;
}

/** Returns the first step for the worse that enough points confirm. Its p is the share of orders that have the worst points last. */
export function findPlainStep(series: Direction, values: readonly number[]): ChangePoint[] {
  for (let at = 1; at <= values.length - MIN_SEGMENT; at++) {
    if (!isPlainlyWorse(series, values, at)) continue;
    const later = values.length - at;
    const p = fisherGreater({ hits: 0, of: at }, { hits: later, of: later });
    return [{ at, p: Number(p.toPrecision(2)) }];
  }
  return [];
}
