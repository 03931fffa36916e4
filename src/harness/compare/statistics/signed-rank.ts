// Estimates a difference from paired measurements of any distribution: Hodges-Lehmann estimate and
// exact interval of Wilcoxon's signed-rank test (M. Hollander, D. Wolfe, "Nonparametric Statistical
// Methods", sections 3.2 and 3.3).

import { assert, known } from '../../../runtime/assert.ts';
import { medianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';

export interface PairedEstimate {
  /** The Hodges-Lehmann estimate: the median of the means of all pairs of differences, including each paired with itself. */
  readonly estimate: number;
  readonly low: number;
  readonly high: number;
  /** Confidence of the interval, 0 to 1. With few pairs it may be lower than the wanted one. */
  readonly confidence: number;
}

/** Limit on pairs: the exact method needs n^2 / 2 means, and beyond this the normal approximation is nearly as good. */
const MAX_PAIRS = 200;

/** Longer series are condensed to this length, at which the exact method takes about a millisecond. */
const CONDENSED_PAIRS = 120;

/** Replaces neighbouring differences of a long series by their means. Those are still independent and symmetric. */
export function condense(differences: readonly number[]): readonly number[] {
  if (differences.length <= CONDENSED_PAIRS) return differences;
  const startOf = (group: number): number => Math.floor((group * differences.length) / CONDENSED_PAIRS);
  return Array.from({ length: CONDENSED_PAIRS }, (_, at) => {
    const group = differences.slice(startOf(at), startOf(at + 1));
    return sum(group) / group.length;
  });
}

/**
 * @param differences 1 to 200 finite numbers, independent and symmetric around the estimate
 * @param confidence above 0 and below 1
 */
export function estimateDifference(differences: readonly number[], confidence: number): PairedEstimate {
  const n = differences.length;
  assert(n >= 1 && n <= MAX_PAIRS, `there are 1 to ${MAX_PAIRS} pairs, not ${n}`);
  assert(differences.every(Number.isFinite), 'every difference is a finite number');
  assert(confidence > 0 && confidence < 1, `the confidence is above 0 and below 1, not ${confidence}`);
  const means = walshAverages(differences);
  const { rank, achieved } = rankOf(n, confidence);
  return {
    // The means are sorted, so only the middle one or two matter.
    estimate: medianOf(means.subarray((means.length - 1) >> 1, (means.length >> 1) + 1)),
    low: known(means[rank - 1], 'the rank is within the means'),
    high: known(means[means.length - rank], 'the rank is within the means'),
    confidence: achieved,
  };
}

function walshAverages(differences: readonly number[]): Float64Array {
  const means = new Float64Array((differences.length * (differences.length + 1)) / 2);
  let count = 0;
  for (const [at, a] of differences.entries()) for (const b of differences.slice(at)) means[count++] = (a + b) / 2;
  return means.sort();
}

/** The distributions that have been computed, by their number of pairs. */
const DISTRIBUTIONS: Float64Array[] = [];

/**
 * Returns the rank (from 1) of the pairwise mean at which the confidence interval ends, and the confidence that this achieves.
 */
function rankOf(n: number, confidence: number): { readonly rank: number; readonly achieved: number } {
  const tail = (1 - confidence) / 2;
  const probabilities = (DISTRIBUTIONS[n] ??= signedRankDistribution(n));
  let below = 0;
  let rank = 0;
  while (below + known(probabilities[rank], 'both tails together are less than all') <= tail)
    below += probabilities[rank++] as number;
  if (rank === 0) return { rank: 1, achieved: 1 - 2 * (probabilities[0] as number) };
  return { rank, achieved: 1 - 2 * below };
}

export interface SignedRankTest {
  /** Sum of the ranks of the differences above 0. */
  readonly statistic: number;
  /** Probability of this sum or a larger one if there is no difference. */
  readonly above: number;
  /** Probability of this sum or a smaller one if there is no difference. */
  readonly below: number;
}

/**
 * Wilcoxon's signed-rank test, exact even with ties. Differences of 0 are left out, as Wilcoxon
 * did, and equal ones share the mean of their ranks. Without differences, both probabilities are 1.
 * @param differences 0 to 200 finite numbers
 */
export function signedRankTest(differences: readonly number[]): SignedRankTest {
  assert(differences.length <= MAX_PAIRS, `there are at most ${MAX_PAIRS} pairs, not ${differences.length}`);
  assert(differences.every(Number.isFinite), 'every difference is a finite number');
  const other = differences.filter((difference) => difference !== 0);
  const ranks = doubledRanks(other.map(Math.abs));
  const positive = sum(ranks.filter((_, at) => (other[at] as number) > 0));
  const probabilities = signSums(ranks);
  const total = (from: number, to: number): number => sum(probabilities.subarray(from, to));
  return {
    statistic: positive / 2,
    above: Math.min(1, total(positive, probabilities.length)),
    below: Math.min(1, total(0, positive + 1)),
  };
}

/** Returns twice the rank of each size. Ties share their mean rank, and doubling makes that a whole number. */
function doubledRanks(sizes: readonly number[]): number[] {
  return sizes.map((size) => {
    const smaller = sizes.filter((other) => other < size).length;
    const equal = sizes.filter((other) => other === size).length;
    return 2 * smaller + equal + 1;
  });
}

/** Probability of each sum of positive ranks, 0 to n (n + 1) / 2, if there is no difference. */
export function signedRankDistribution(n: number): Float64Array {
  return signSums(Array.from({ length: n }, (_, at) => at + 1));
}

/** Returns the probability of each sum of ranks, from 0 to their total, if each rank is included with probability 1/2. */
function signSums(ranks: readonly number[]): Float64Array {
  const probabilities = new Float64Array(1 + sum(ranks));
  probabilities[0] = 1;
  let highest = 0;
  for (const rank of ranks.toSorted((a, b) => a - b))
    for (let total = (highest += rank); total >= 0; total--) {
      // The loop counts downwards, so that `total - rank` does not include this rank yet.
      const without = total < rank ? 0 : (probabilities[total - rank] as number);
      probabilities[total] = ((probabilities[total] as number) + without) / 2;
    }
  return probabilities;
}
