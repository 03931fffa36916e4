// Whether a series rises or falls: H. Mann, "Nonparametric tests against trend", 1945, with the
// slope of P. Sen, 1968. Both are distribution-free and robust to single outliers.

import { assert } from '../../../../runtime/assert.ts';
import { medianOf } from '../../../../runtime/median.ts';
import { upperTail } from './normal-distribution.ts';

export interface Trend {
  /** Two-sided p-value: the probability of a series this ordered without a trend, by the normal approximation. */
  readonly probability: number;
  /** How much the whole series rises, in its unit; negative if it falls. */
  readonly change: number;
}

/**
 * Tests a series for a trend.
 * @param series 8 or more finite values, in time order and evenly spaced
 */
export function trendOf(series: readonly number[]): Trend {
  const n = series.length;
  assert(n >= 8, `a trend takes at least 8 values, not ${n}`);
  const slopes: number[] = [];
  let order = 0;
  for (const [at, earlier] of series.entries()) {
    for (const [distance, later] of series.slice(at + 1).entries()) {
      order += Math.sign(later - earlier);
      slopes.push((later - earlier) / (distance + 1));
    }
  }
  const deviation = Math.sqrt((n * (n - 1) * (2 * n + 5)) / 18);
  return {
    probability: Math.min(1, 2 * upperTail(Math.max(0, Math.abs(order) - 1) / deviation)),
    change: medianOf(slopes) * (n - 1),
  };
}
