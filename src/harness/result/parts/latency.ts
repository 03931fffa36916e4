// A histogram in run.json: milliseconds for people, and the histogram itself for merging.

import type { LatencyHistogram } from '../statistics/histogram.ts';
import type { Latency } from '../schema.ts';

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

/** Returns percentiles in milliseconds. Percentiles with fewer than 10 samples above them are absent. */
export function percentilesMs<Name extends PercentileName>(
  histogram: LatencyHistogram,
  ...names: readonly Name[]
): Partial<Record<Name, number>> {
  const found: Partial<Record<Name, number>> = {};
  for (const name of names) {
    const us = histogram.percentile(PERCENTILES[name]);
    if (us !== undefined) found[name] = us / 1_000;
  }
  return found;
}

export const PERCENTILES = { p50: 50, p90: 90, p95: 95, p99: 99, p999: 99.9 } as const;
export type PercentileName = keyof typeof PERCENTILES;
