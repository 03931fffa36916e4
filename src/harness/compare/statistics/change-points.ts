// Finds where a series changes its level: E-divisive (D. Matteson, N. James, "A nonparametric approach for multiple change point
// analysis of multivariate data", JASA 109, 2014), with energy distance of exponent 1. The method splits a series where its two
// parts differ most, and then splits each part in the same way. A split is rejected if shuffled copies of the series often have
// an equally good split.

import { assert } from '../../../runtime/assert.ts';
import type { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';

/** Minimum number of points on each side of a change. Fewer are outliers rather than a new level. */
export const MIN_SEGMENT = 3;

/** Minimum length of a series. A shorter one has too few permutations to reach significance. */
export const MIN_POINTS = 10;

const PERMUTATIONS = 999;

/** Probability that a series without a change shows one. */
export const FALSE_RATE = 0.01;

export interface ChangePoint {
  /** Index of the first point of the new level. */
  readonly at: number;
  readonly p: number;
}

/** Change points in ascending order. Fewer than `MIN_POINTS` values have none. */
export function changePoints(values: readonly number[], random: Random): ChangePoint[] {
  assert(values.every(Number.isFinite), 'every value is a finite number');
  if (values.length < MIN_POINTS || values.every((value) => value === values[0])) return [];
  const series = new RankedSeries(values);
  const { at, statistic } = series.findBestSplit(series.ranks);
  const p = chanceOf(statistic, series, random);
  if (p > FALSE_RATE) return [];
  return [
    ...changePoints(values.slice(0, at), random),
    { at, p },
    ...changePoints(values.slice(at), random).map((each) => ({ ...each, at: at + each.at })),
  ];
}

/**
 * Returns the p-value of a split, by a permutation test. Stops early and returns 1 once p exceeds `FALSE_RATE`, which happens
 * soon in a series without a change.
 */
function chanceOf(statistic: number, series: RankedSeries, random: Random): number {
  let asLarge = 1;
  for (let permutation = 0; permutation < PERMUTATIONS; permutation++) {
    // The tolerance keeps a floating-point error from making an equal statistic look smaller.
    if (series.findBestSplit(random.shuffle(series.ranks)).statistic >= statistic * (1 - 1e-9)) asLarge++;
    if (asLarge > FALSE_RATE * (PERMUTATIONS + 1)) return 1;
  }
  return asLarge / (PERMUTATIONS + 1);
}

/** Holds what all permutations of a series have in common, so that each takes n log n steps. */
class RankedSeries {
  /** The position of each value among the sorted ones. */
  readonly ranks: readonly number[];
  /** Relative to the smallest value, so that sums lose no small difference. */
  readonly #sorted: Float64Array;
  /** For each rank, the sum of its distances to all values. */
  readonly #distances: Float64Array;
  /** Fenwick trees over the ranks of the left part: their number, and the sum of their values. */
  readonly #counts: Float64Array;
  readonly #sums: Float64Array;

  constructor(values: readonly number[]) {
    const order = [...values.keys()].sort((a, b) => (values[a] as number) - (values[b] as number));
    const ranks = values.map(() => 0);
    for (const [rank, at] of order.entries()) ranks[at] = rank;
    this.ranks = ranks;
    const smallest = Math.min(...values);
    const sorted = Float64Array.from(order, (at) => (values[at] as number) - smallest);
    const total = sum(sorted);
    let below = 0;
    this.#sorted = sorted;
    this.#distances = sorted.map((value, rank) => {
      const distance = rank * value - below + (total - below - (sorted.length - rank) * value);
      below += value;
      return distance;
    });
    this.#counts = new Float64Array(values.length + 1);
    this.#sums = new Float64Array(values.length + 1);
  }

  /** Returns the split with the largest energy distance between its parts, scaled by their sizes. */
  findBestSplit(ranks: readonly number[]): { at: number; statistic: number } {
    const n = ranks.length;
    const counts = this.#counts.fill(0);
    const sums = this.#sums.fill(0);
    // Sums of distances between the parts, and within each. Updated as each point changes sides.
    let between = 0;
    let left = 0;
    let right = sum(this.#distances) / 2;
    let sumOfLeft = 0;
    const best = { at: MIN_SEGMENT, statistic: -Infinity };
    for (let at = 1; at <= n - MIN_SEGMENT; at++) {
      const rank = ranks[at - 1] as number;
      const value = this.#sorted[rank] as number;
      let countBelow = 0;
      let sumBelow = 0;
      for (let node = rank; node > 0; node &= node - 1) {
        countBelow += counts[node] as number;
        sumBelow += sums[node] as number;
      }
      for (let node = rank + 1; node <= n; node += node & -node) {
        counts[node] = (counts[node] as number) + 1;
        sums[node] = (sums[node] as number) + value;
      }
      const toLeft = countBelow * value - sumBelow + (sumOfLeft - sumBelow - (at - 1 - countBelow) * value);
      const toRight = (this.#distances[rank] as number) - toLeft;
      sumOfLeft += value;
      between += toRight - toLeft;
      left += toLeft;
      right -= toRight;
      if (at < MIN_SEGMENT) continue;
      const rest = n - at;
      const energy = (2 * between) / (at * rest) - (2 * left) / (at * (at - 1)) - (2 * right) / (rest * (rest - 1));
      const statistic = ((at * rest) / n) * energy;
      if (statistic <= best.statistic) continue;
      best.at = at;
      best.statistic = statistic;
    }
    return best;
  }
}
