// A histogram in run.json: milliseconds for people, and the histogram itself for merging.

import { LatencyHistogram } from '../statistics/histogram.ts';
import type { Latency } from '../schema.ts';
import type { RequestTimes } from './requests.ts';

/** The percentiles that tables show, and that traces are kept for. */
export const SHOWN_PERCENTILES = [
  ['p50', 50],
  ['p90', 90],
  ['p99', 99],
  ['p99.9', 99.9],
] as const;

/** Converts a histogram to milliseconds for run.json. An empty histogram has no percentiles, and 0 for the other figures. */
export function latencyOf(histogram: LatencyHistogram): Latency {
  return {
    min: histogram.min / 1_000,
    // The mean of whole microseconds has a fraction, for which three digits are enough.
    mean: Math.round(histogram.mean * 1_000) / 1_000_000,
    max: histogram.max / 1_000,
    histogram: histogram.encode(),
    ...percentilesMs(histogram, 'p50', 'p90', 'p95', 'p99', 'p999'),
  };
}

/** Returns the times of a row of figures, in milliseconds. The histogram must not be empty. */
export function summariseTimes(times: LatencyHistogram): RequestTimes {
  const at = (percentile: number): number => times.nearestRank(percentile) / 1_000;
  return { mean: times.mean / 1_000, p50: at(50), p95: at(95), p99: at(99), max: times.max / 1_000 };
}

/** Returns percentiles in milliseconds, by the nearest rank. An empty histogram has none. */
export function percentilesMs<Name extends PercentileName>(
  histogram: LatencyHistogram,
  ...names: readonly Name[]
): Partial<Record<Name, number>> {
  const found: Partial<Record<Name, number>> = {};
  if (histogram.count > 0) for (const name of names) found[name] = histogram.nearestRank(PERCENTILES[name]) / 1_000;
  return found;
}

/**
 * Whether a percentile of so many samples has fewer than 10 samples above it. Such a percentile is shown with a mark, because
 * another run may give a very different value.
 * @param percentile a name such as 'p99', or a number from 0 to 100
 */
export function restsOnFewSamples(samples: number, percentile: PercentileName | number): boolean {
  const p = typeof percentile === 'number' ? percentile : PERCENTILES[percentile];
  return samples > 0 && p > 0 && p < 100 && samples < LatencyHistogram.samplesFor(p);
}

export const PERCENTILES = { p50: 50, p90: 90, p95: 95, p99: 99, p999: 99.9 } as const;
export type PercentileName = keyof typeof PERCENTILES;

/** Whether a percentile of so many samples is merely their maximum, as the p95 of three is. Reports leave it out. */
export function isMerelyMaximum(samples: number, percentile: PercentileName | number): boolean {
  const p = typeof percentile === 'number' ? percentile : PERCENTILES[percentile];
  return samples > 0 && p > 50 && samples * (100 - p) < 100;
}
