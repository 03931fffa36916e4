// Summarises samples. Times have long tails, so all figures but the mean are order statistics: they
// assume no distribution, and one garbage collection moves only the maximum.

import { assert } from '../../../runtime/assert.ts';
import { medianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';
import { quantileRanks95 } from '../../result/statistics/quantile-ranks.ts';
import type { Microbenchmark } from '../../result/schema.ts';

/** Minimum number of samples above a percentile. With fewer, it is mostly noise. */
const SAMPLES_ABOVE = 10;

/**
 * Computes a benchmark's statistics.
 * @param samples nanoseconds per operation, at least one, in any order
 */
export function summarise(samples: readonly number[]): NonNullable<Microbenchmark['nanoseconds']> {
  assert(samples.length > 0, 'no samples to summarise');
  const sorted = samples.toSorted((a, b) => a - b);
  const median = medianOf(sorted);
  const deviations = sorted.map((sample) => Math.abs(sample - median));
  const hasP99 = Math.round(sorted.length * 0.01) >= SAMPLES_ABOVE;
  return {
    median,
    mean: sum(sorted) / sorted.length,
    min: sorted[0] as number,
    max: sorted.at(-1) as number,
    p75: percentileOf(sorted, 75),
    ...(hasP99 ? { p99: percentileOf(sorted, 99) } : {}),
    mad: medianOf(deviations),
    interval95: medianInterval95(sorted),
  };
}

/** Nearest rank: the smallest sample that at least `p` percent of the samples do not exceed. */
function percentileOf(sorted: readonly number[], p: number): number {
  return sorted[Math.max(0, Math.ceil((p / 100) * sorted.length) - 1)] as number;
}

/** 95 % interval of the median. Falls back to the range if there are fewer than 6 samples. */
export function medianInterval95(sorted: readonly number[]): [number, number] {
  const [low, high] = quantileRanks95(sorted.length, 0.5);
  return [sorted[low - 1] as number, sorted[high - 1] as number];
}
