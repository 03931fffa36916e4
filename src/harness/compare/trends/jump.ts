// Finds a step for the worse that too few results show for a test. Such a jump is only shown, and never fails `history`.

import { medianOf } from '../../../runtime/median.ts';
import type { Trend } from '../../result/documents/trends.ts';
import { judgeRecordedCost } from '../figures/cost-rule.ts';
import { compareRecorded } from '../figures/request-counts.ts';
import { MIN_SEGMENT } from '../statistics/change-points.ts';

/** Separate runs of one commit have differed by up to 2.5 times, so a step of twice that is worth a look. */
const NOTABLE_FACTOR = 5;

export interface Jump {
  /** Index of the first point after the jump. */
  readonly at: number;
  readonly base: number;
  readonly head: number;
  readonly reason?: string | undefined;
}

type Points = Trend['points'];

/** Returns the earliest jump that lasts until the latest result. */
export function findJump(trend: Trend): Jump | undefined {
  const { points, changes } = trend;
  const from = changes?.at(-1)?.at ?? 0;
  // A series that was tested has no further step before its last few points.
  const first = Math.max(from + 1, changes === undefined ? 0 : points.length - MIN_SEGMENT + 1);
  for (let at = first; at < points.length; at++) {
    const rise = findRise(trend, points.slice(from, at), points.slice(at));
    if (rise !== undefined) return { ...rise, at };
  }
  return undefined;
}

/** Returns the levels, if every later point is worse by the rule of the series. */
function findRise(trend: Trend, earlier: Points, later: Points): Omit<Jump, 'at'> | undefined {
  const { quantity, cost } = trend;
  const before = earlier.map(({ value }) => value);
  const after = later.map(({ value }) => value);
  const levels = { base: medianOf(before), head: medianOf(after) };
  // A cost is held against the highest of its earlier results, because the next result may differ as much as they did.
  if (cost !== undefined)
    return judgeRecordedCost(cost, Math.max(...before), Math.min(...after)) === 'slower' ? levels : undefined;
  if (quantity === undefined) return isFarWorse(trend, before, after) ? levels : undefined;
  const comparisons = later.map((point) => compareRecorded(quantity, earlier.slice(-1), [point]));
  return comparisons.every(({ verdict }) => verdict === 'slower') ? comparisons.at(-1) : undefined;
}

/** Compares times or rates with their usual level. A single point must also be the worst so far. */
function isFarWorse({ better, exact }: Trend, before: readonly number[], after: readonly number[]): boolean {
  if (exact === true) return false;
  const toCost = (value: number): number => (better === 'higher' ? 1 / value : value);
  const earlier = before.map(toCost);
  const lowest = Math.min(...after.map(toCost));
  if (after.length === 1 && lowest <= Math.max(...earlier)) return false;
  const usual = medianOf(earlier);
  return usual > 0 && lowest > NOTABLE_FACTOR * usual;
}
