// Decides how often an operation is called while it is counted. Only counts decide, never times,
// so the same code makes the same calls on any machine.

import { known } from '../../../../runtime/assert.ts';
import { medianOf } from '../../../../runtime/median.ts';

/** Least instructions of a stretch of calls. Beginning and ending one costs some thousands. */
const STRETCH = 10e6;

/** Stretches of full length before the first one may count. V8 compiles during them. */
const WARM_UP_STRETCHES = 3;

/** So many stretches in a row must agree within `AGREEMENT`. */
const AGREEING = 3;
const AGREEMENT = 0.002;

const MAX_STRETCHES = 24;

/** Slow operations get fewer stretches: callgrind needs some twenty seconds for this many. */
const MAX_INSTRUCTIONS = 2e9;

/**
 * Instructions for one call, once the code is compiled.
 * @param count makes so many calls, and returns their instructions
 */
export function countUntilSteady(count: (calls: number) => number): { readonly perCall: number; readonly isSteady: boolean } {
  const stretches: number[] = [];
  let calls = 1;
  let total = 0;
  for (;;) {
    const instructions = count(calls);
    if (instructions < STRETCH) {
      // Powers of two, so that a small change of the code seldom changes the calls.
      calls *= instructions < STRETCH / 8 ? 8 : 2;
      continue;
    }
    stretches.push(instructions / calls);
    total += instructions;
    const last = stretches.slice(-AGREEING).sort((a, b) => a - b);
    const isSpent = stretches.length >= MAX_STRETCHES || (total >= MAX_INSTRUCTIONS && stretches.length > AGREEING);
    if (!isSpent && stretches.length < WARM_UP_STRETCHES + AGREEING) continue;
    const isSteady = known(last.at(-1), 'one was counted') <= (1 + AGREEMENT) * known(last[0], 'one was counted');
    if (isSteady) return { perCall: medianOf(last), isSteady };
    if (isSpent) return { perCall: medianOf(stretches.slice(stretches.length >>> 1)), isSteady };
  }
}
