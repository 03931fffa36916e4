// Decides after any round that two sides agree, so that the gate can spend its time on others.
//
// Each round bets a part of a stake that HEAD is less than `closely` slower, and another that it is
// less than `closely` faster. If the rounds are symmetric around such a limit, the bet is fair. A
// fair bet ever multiplies its stake by 60 in at most one case of 60, however often one looks
// (Ville's inequality).

import { medianOf } from '../../../runtime/median.ts';

export const AGREEMENT = {
  /** Factor by which both stakes must have grown. That takes seven rounds or more. With 20, the
   * rule missed one more in a hundred slowdowns of 5 % among rounds that scatter by 5 %. */
  gain: 60,
  /** Share of `closely` within which the median must lie. A slowdown near the limit seldom does. */
  centre: 0.25,
} as const;

/** One disturbed round loses no more than this share of a stake. */
const MAX_BET = 0.95;

/** Until rounds show their scatter, it is taken as this share of `closely`, as if seen twice. */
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
    // Only earlier rounds may size a bet. The more they scatter, the less a round says.
    const boldness = (ASSUMED_ROUNDS + at) / squares;
    notSlower *= 1 + MAX_BET * Math.tanh(boldness * (1 - change));
    notFaster *= 1 + MAX_BET * Math.tanh(boldness * (1 + change));
    squares += Math.min(change ** 2, 4);
    if (Math.min(notSlower, notFaster) < AGREEMENT.gain) continue;
    if (Math.abs(medianOf(rounds.slice(0, at + 1))) <= AGREEMENT.centre * closely) return at + 1;
  }
  return undefined;
}
