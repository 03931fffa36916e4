// Finds a step that is too large to need a test, where a series has too few points for one.

import { medianOf } from '../../../runtime/median.ts';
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

/** Separate runs of one commit have differed by up to 2.5 times, so a step of twice that is worth a look. */
const NOTABLE_FACTOR = 5;

/**
 * Returns the index from which the last points are far worse than the usual level before them, although no test has found that
 * change. It is only shown, and never fails `history`. A single point must also be the worst so far.
 */
export function findRecentStep({ better, points, changes, exact }: Trend): number | undefined {
  if (exact === true) return undefined;
  const from = changes?.at(-1)?.at ?? 0;
  const costs = points.slice(from).map(({ value }) => (better === 'higher' ? 1 / value : value));
  // A series that was tested has no step before its last few points.
  for (let at = changes === undefined ? 1 : Math.max(1, costs.length - MIN_SEGMENT + 1); at < costs.length; at++) {
    const earlier = costs.slice(0, at);
    const lowest = Math.min(...costs.slice(at));
    if (at === costs.length - 1 && lowest <= Math.max(...earlier)) return undefined;
    const usual = medianOf(earlier);
    if (usual > 0 && lowest > NOTABLE_FACTOR * usual) return from + at;
  }
  return undefined;
}
