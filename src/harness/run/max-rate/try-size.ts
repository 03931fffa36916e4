// Chooses how long a try warms up and measures.

import type { PlannedTry } from './next-try.ts';
import type { TrySize } from './try-scenario.ts';

/** Four medians of a second each are the fewest that show a growing queue. */
const SHORT_MS = 4_000;
const CONFIRM_MS = 10_000;
/** A try at a low rate lasts until it has had this many iterations. */
const MIN_ITERATIONS = 10;
/** The warm-up and the measured time, in iterations' lengths. Iterations end at the rate of arrivals only after the first length. */
const ITERATION_LENGTHS = { warmup: 1.5, measured: 2 };

export interface TryLengths {
  readonly minWarmupMs: number;
  readonly confirmMs: number | undefined;
  /** Time of an iteration without overload, pauses included. 0 while it is unknown. */
  readonly iterationMs: number;
}

export function sizeTry({ rate, isConfirmation }: Pick<PlannedTry, 'rate' | 'isConfirmation'>, lengths: TryLengths): TrySize {
  const { minWarmupMs, confirmMs = CONFIRM_MS, iterationMs } = lengths;
  const plannedMs = isConfirmation ? confirmMs : Math.min(SHORT_MS, confirmMs);
  const neededMs = Math.max((1_000 * MIN_ITERATIONS) / rate, ITERATION_LENGTHS.measured * iterationMs);
  return {
    rate,
    warmupMs: toWholeSeconds(Math.max(minWarmupMs, ITERATION_LENGTHS.warmup * iterationMs)),
    measuredMs: toWholeSeconds(Math.max(plannedMs, neededMs)),
  };
}

/** A try is judged by its timeline, which has whole seconds. */
function toWholeSeconds(ms: number): number {
  return 1_000 * Math.ceil(ms / 1_000);
}
