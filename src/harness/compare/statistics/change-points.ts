// Finds where a series changes its level: E-divisive (D. Matteson, N. James, "A nonparametric approach for multiple change point
// analysis of multivariate data", JASA 109, 2014), with energy distance of exponent 1. The method splits a series where its two
// parts differ most, and then splits each part in the same way. A split is rejected if shuffled copies of the series often have
// an equally good split.

import { assert } from '../../../runtime/assert.ts';
import type { Random } from '../../../runtime/random.ts';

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
  if (values.length < MIN_POINTS) return [];
  const { at, statistic } = bestSplit(values);
  const p = chanceOf(statistic, values, random);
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
function chanceOf(statistic: number, values: readonly number[], random: Random): number {
  let asLarge = 1;
  for (let permutation = 0; permutation < PERMUTATIONS; permutation++) {
    // The tolerance keeps a floating-point error from making an equal statistic look smaller.
    if (bestSplit(random.shuffle(values)).statistic >= statistic * (1 - 1e-9)) asLarge++;
    if (asLarge > FALSE_RATE * (PERMUTATIONS + 1)) return 1;
  }
  return asLarge / (PERMUTATIONS + 1);
}

/** The split with the largest energy distance between its parts, scaled by their sizes. */
function bestSplit(values: readonly number[]): { at: number; statistic: number } {
  const n = values.length;
  // Sums of distances between the parts, and within each. Updated as each point changes sides.
  let [between, left, right] = [0, 0, 0];
  for (let i = 0; i < n; i++) for (let j = i + 1; j < n; j++) right += distance(values, i, j);
  let best = { at: MIN_SEGMENT, statistic: -Infinity };
  for (let at = 1; at <= n - MIN_SEGMENT; at++) {
    const moved = at - 1;
    let [toLeft, toRight] = [0, 0];
    for (let i = 0; i < moved; i++) toLeft += distance(values, i, moved);
    for (let i = at; i < n; i++) toRight += distance(values, i, moved);
    between += toRight - toLeft;
    left += toLeft;
    right -= toRight;
    if (at < MIN_SEGMENT) continue;
    const [a, b] = [at, n - at];
    const energy = (2 * between) / (a * b) - (2 * left) / (a * (a - 1)) - (2 * right) / (b * (b - 1));
    const statistic = ((a * b) / n) * energy;
    if (statistic > best.statistic) best = { at, statistic };
  }
  return best;
}

function distance(values: readonly number[], i: number, j: number): number {
  return Math.abs((values[i] as number) - (values[j] as number));
}
