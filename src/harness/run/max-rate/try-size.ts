// Chooses how long a try warms up and measures.

import type { PlannedTry } from './next-try.ts';
import type { TrySize } from './try-scenario.ts';

/** Four medians of a second each are the fewest that show a growing queue. */
const SHORT_MS = 4_000;
const CONFIRM_MS = 10_000;
/** A try at a low rate lasts until it has had this many iterations. */
const MIN_ITERATIONS = 10;
/** A try measures for at least this many times the length of an iteration. */
const MIN_ITERATION_LENGTHS = 2;
/** Iterations end at the full rate only one iteration's length after the ramp. A delay up to this long needs no more warm-up. */
const NEGLIGIBLE_DELAY_MS = 400;

export interface TryLengths {
  readonly minWarmupMs: number;
  readonly confirmMs: number | undefined;
  /** Time of an iteration without overload, pauses included. 0 while it is unknown. */
  readonly iterationMs: number;
}

export function sizeTry({ rate, isConfirmation }: Pick<PlannedTry, 'rate' | 'isConfirmation'>, lengths: TryLengths): TrySize {
  const { minWarmupMs, confirmMs = CONFIRM_MS, iterationMs } = lengths;
  const plannedMs = isConfirmation ? confirmMs : Math.min(SHORT_MS, confirmMs);
  const neededMs = Math.max((1_000 * MIN_ITERATIONS) / rate, MIN_ITERATION_LENGTHS * iterationMs);
  return {
    rate,
    rampMs: minWarmupMs,
    warmupMs: toWholeSeconds(minWarmupMs + Math.max(0, iterationMs - NEGLIGIBLE_DELAY_MS)),
    measuredMs: toWholeSeconds(Math.max(plannedMs, neededMs)),
  };
}

/** A try is judged by its timeline, which has whole seconds. */
function toWholeSeconds(ms: number): number {
  return 1_000 * Math.ceil(ms / 1_000);
}
