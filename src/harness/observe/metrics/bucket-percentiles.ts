// Computes percentiles of the values that a member's histogram counted between its scrapes. They are estimated within a
// bucket, as by Prometheus's histogram_quantile.

import { sum } from '../../../runtime/sum.ts';
import { growthOf, stepsOf } from './counter-growth.ts';
import type { MemberSeries, Series } from './member-series.ts';
import { numberOf, parseLabels } from './sample-line.ts';

/**
 * Shortest interval for a percentile. The extra scrape at the start or end of a fault may directly follow a regular scrape, and
 * so short an interval has too few values.
 */
const SHORTEST_STEP_MS = 500;

/** Returns a value for each quantile and scrape. A value is null if nothing was counted. */
export function bucketPercentiles(
  buckets: readonly Series[],
  member: MemberSeries,
  quantiles: readonly number[],
): (number | null)[][] {
  const steps = stepsOf(member);
  const byBound = new Map<number, number[]>();
  for (const { bound, series } of wholeHistograms(buckets)) {
    const sums = byBound.get(bound) ?? steps.map(() => 0);
    for (const [at, { least }] of growthOf(series, member, steps).entries()) sums[at] = (sums[at] ?? 0) + least;
    byBound.set(bound, sums);
  }
  const columns = [...byBound].sort(([a], [b]) => a - b);
  const all = quantiles.map(() => member.scrapes.map((): number | null => null));
  for (const [at, { moment, toMs }] of steps.entries()) {
    let first = at;
    while (first > 1 && toMs - (steps[first]?.fromMs ?? 0) < SHORTEST_STEP_MS) first--;
    const counts = columns.map(([bound, sums]) => ({ bound, below: sum(sums.slice(first, at + 1)) }));
    for (const [place, values] of all.entries()) values[moment] = quantileOf(counts, quantiles[place] as number);
  }
  return all;
}

/**
 * Returns the buckets of the complete histograms that have the same bounds as the first complete histogram. Buckets with other
 * bounds cannot be added to these.
 */
function wholeHistograms(buckets: readonly Series[]): { readonly bound: number; readonly series: Series }[] {
  const parsed = buckets.map((series) => {
    const labels = parseLabels(series.labels);
    const bound = numberOf(labels.find(([name]) => name === 'le')?.[1] ?? NaN);
    return { series, bound, others: JSON.stringify(labels.filter(([name]) => name !== 'le')) };
  });
  const histograms = [...Map.groupBy(parsed, ({ others }) => others).values()].filter((own) =>
    own.some(({ bound }) => bound === Infinity),
  );
  const boundsOf = (own: typeof parsed) => own.map(({ bound }) => bound).join();
  return histograms.filter((own) => boundsOf(own) === boundsOf(histograms[0] ?? [])).flat();
}

/** Estimates a quantile from cumulative bucket counts. A quantile in the +Inf bucket is reported as the last finite bound. */
function quantileOf(counts: readonly { readonly bound: number; readonly below: number }[], quantile: number): number | null {
  const rank = quantile * (counts.at(-1)?.below ?? 0);
  const at = counts.findIndex(({ below }) => below >= rank);
  const [lower = { bound: 0, below: 0 }, upper] = [counts[at - 1], counts[at]];
  if (rank === 0 || upper === undefined || counts.length < 2) return null;
  if (upper.bound === Infinity) return lower.bound;
  if (upper.bound <= lower.bound) return upper.bound;
  return lower.bound + ((upper.bound - lower.bound) * (rank - lower.below)) / (upper.below - lower.below);
}
