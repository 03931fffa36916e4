// Chooses how often an operation is called while it is counted. A stretch is one counted batch of calls. The choice depends only
// on counts, never on times, so the same code makes the same calls on any machine.

import { known } from '../../../../runtime/assert.ts';
import { medianOf } from '../../../../runtime/median.ts';

/** Minimum number of instructions in a stretch (one counted batch of calls). Starting and ending one costs a few thousand. */
const STRETCH = 10e6;

/** Number of full-length stretches to discard at the start, while V8 compiles the code. */
const WARM_UP_STRETCHES = 3;

/** The count is steady when this many consecutive batches differ by at most the share `AGREEMENT`. */
const AGREEING = 3;
const AGREEMENT = 0.002;

const MAX_STRETCHES = 24;

/** Limit on the total instructions, so that slow operations get fewer stretches. callgrind needs about 20 s for this many. */
const MAX_INSTRUCTIONS = 2e9;

/**
 * Returns the instructions of one call, once the code is compiled.
 * @param count makes the given number of calls, and returns their instructions
 */
export function countUntilSteady(count: (calls: number) => number): { readonly perCall: number; readonly isSteady: boolean } {
  const stretches: number[] = [];
  let calls = 1;
  let total = 0;
  for (;;) {
    const instructions = count(calls);
    if (instructions < STRETCH) {
      // Grow in powers of two, so that a small code change seldom changes the number of calls.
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
