// Sequential test that two sides agree. It can stop after any round, so that the gate spends its time on other benchmarks.
//
// This is a test by betting. There are two stakes. Each round bets a part of the first stake that HEAD is less than `closely`
// slower than BASE, and a part of the second stake that HEAD is less than `closely` faster. If the rounds are symmetric around
// such a limit, the bet is fair. The probability that a fair bet ever multiplies its stake by 60 is at most 1/60, however often
// it is checked (Ville's inequality).

import { medianOf } from '../../../runtime/median.ts';

export const AGREEMENT = {
  /**
   * Factor by which the stakes of both bets (see above) must have grown before the sides count as the same. That takes seven
   * rounds or more. A factor of 20 was too low: of a hundred slowdowns of 5 %, the rule then missed one more (in rounds that
   * scatter by 5 %).
   */
  gain: 60,
  /**
   * The sides count as the same only if the median of the rounds also lies within this share of the limit `closely`. The median
   * of a slowdown near the limit is seldom that small.
   */
  centre: 0.25,
} as const;

/** Largest share of its stake that the betting test can lose in one round. This limits the effect of a disturbed round. */
const MAX_BET = 0.95;

/**
 * Scatter of the rounds that the test assumes before it has measured any, as a share of the limit `closely`. The assumption
 * weighs as much as `ASSUMED_ROUNDS` measured rounds.
 */
const ASSUMED_SCATTER = 0.5;
const ASSUMED_ROUNDS = 2;

/**
 * The first number of rounds at which the sides agree, if any.
 * @param rounds ln(HEAD / BASE) of each, in their order
 * @param closely ln of the ratio within which the sides count as the same
 */
export function roundsUntilAgreement(rounds: readonly number[], closely: number): number | undefined {
  let [notSlower, notFaster] = [1, 1];
  let squares = ASSUMED_ROUNDS * ASSUMED_SCATTER ** 2;
  for (const [at, round] of rounds.entries()) {
    const change = round / closely;
    // A bet's size may depend only on earlier rounds. The more they scatter, the smaller the bet.
    const boldness = (ASSUMED_ROUNDS + at) / squares;
    notSlower *= 1 + MAX_BET * Math.tanh(boldness * (1 - change));
    notFaster *= 1 + MAX_BET * Math.tanh(boldness * (1 + change));
    squares += Math.min(change ** 2, 4);
    if (Math.min(notSlower, notFaster) < AGREEMENT.gain) continue;
    if (Math.abs(medianOf(rounds.slice(0, at + 1))) <= AGREEMENT.centre * closely) return at + 1;
  }
  return undefined;
}
