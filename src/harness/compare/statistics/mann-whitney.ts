// The Mann-Whitney U test: H. Mann, D. Whitney, "On a test of whether one of two random variables is stochastically larger than
// the other", 1947. benchstat uses this test. The gate uses it for single requests, but not for the samples of a benchmark, which
// depend on each other.

import { assert } from '../../../runtime/assert.ts';
import { upperTail } from '../../load/statistics/distributions/normal-distribution.ts';

/** Two-sided p, by the normal approximation with corrections for ties and continuity. */
export function mannWhitney(one: readonly number[], other: readonly number[]): number {
  assert(one.length > 0 && other.length > 0, 'both lists have numbers');
  const all = [...one.map((value) => ({ value, first: true })), ...other.map((value) => ({ value, first: false }))];
  all.sort((a, b) => a.value - b.value);
  let [rankSum, ties] = [0, 0];
  for (let from = 0, to = 0; from < all.length; from = to) {
    while (to < all.length && all[to]?.value === all[from]?.value) to++;
    const equal = to - from;
    ties += equal ** 3 - equal;
    rankSum += all.slice(from, to).filter(({ first }) => first).length * ((from + 1 + to) / 2);
  }
  const [m, n, total] = [one.length, other.length, all.length];
  const distance = Math.max(0, Math.abs(rankSum - (m * (total + 1)) / 2) - 0.5);
  const variance = ((m * n) / 12) * (total + 1 - ties / (total * (total - 1)));
  return variance <= 0 ? 1 : Math.min(1, 2 * upperTail(distance / Math.sqrt(variance)));
}
