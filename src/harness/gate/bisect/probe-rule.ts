// Decides after as few rounds as possible whether a rise lies above or below a limit.
//
// This is Wald's sequential probability ratio test of "no rise" against "twice the limit" (A. Wald, "Sequential Analysis",
// chapter 7). A wrong outcome costs time and never names a commit, so the test is far less strict than the gate's rule.

import { medianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';

/** ln of the odds at which the test ends: 1,000 to 1. */
const LOG_ODDS = Math.log(1_000);

/** Four rounds may agree by chance, so their scatter counts as at least 3 %. */
const MIN_SCATTER = 0.03;

/** A commit that lies near the limit would never end the test, and either outcome is right for it. */
const MAX_ROUNDS = 16;

/** A single round may be an outlier. In 0.3 % of rounds, equal code differs by a factor of 1.5 (see `HUGE`), which this implies. */
const SINGLE_ROUND_SCATTER = 0.14;

/** Scales the median absolute deviation to the standard deviation of a normal distribution. */
const MAD_TO_DEVIATION = 1.48;

/** Returns the standard deviation of rounds, without the weight of an outlier. 0 without rounds. */
export function measureScatter(rounds: readonly number[]): number {
  if (rounds.length === 0) return 0;
  const middle = medianOf(rounds);
  return MAD_TO_DEVIATION * medianOf(rounds.map((round) => Math.abs(round - middle)));
}

/**
 * @param rounds the rise in each round so far
 * @param scatter the standard deviation of earlier rounds of this figure
 */
export function isProbeDecided(rounds: readonly number[], limit: number, scatter: number): boolean {
  if (rounds.length >= MAX_ROUNDS) return true;
  const deviation = Math.max(rounds.length > 1 ? MIN_SCATTER : SINGLE_ROUND_SCATTER, scatter, measureScatter(rounds));
  return (2 * limit * Math.abs(sumDistances(rounds, limit))) / deviation ** 2 >= LOG_ODDS;
}

export function isAboveLimit(rounds: readonly number[], limit: number): boolean {
  return sumDistances(rounds, limit) > 0;
}

/** No round counts for more than the limit, so that one stall cannot outweigh the other rounds. */
function sumDistances(rounds: readonly number[], limit: number): number {
  return sum(rounds, (round) => Math.max(-limit, Math.min(limit, round - limit)));
}
