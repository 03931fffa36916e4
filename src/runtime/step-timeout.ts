// The deadline of steps that have no option of their own, and the time that a stopped step gets to end.

import { attempt } from './attempt.ts';
import { LONGEST_TIMER_MS } from './clock.ts';
import { parseDuration } from './duration.ts';
import { UsageError } from './exit-code.ts';

/** The variable that --step-timeout sets, so that the processes of a command share its value. */
export const STEP_TIMEOUT = 'WINDTUNNEL_STEP_TIMEOUT';

export const RAISE_STEP_TIMEOUT = 'If it only needs more time, raise the limit with --step-timeout';

/** Time between SIGTERM and SIGKILL. It is short, because CI systems kill a cancelled job some 10 s after their first signal. */
export const STOP_GRACE_MS = 5_000;

/** Returns the user's limit for every step, or else `defaultMs`. @throws UsageError if the variable is not a duration */
export function stepTimeoutMs(defaultMs: number): number {
  const text = process.env[STEP_TIMEOUT] ?? '';
  if (text === '') return defaultMs;
  const timeoutMs = attempt(() => parseDuration(text));
  if (timeoutMs === undefined || timeoutMs === 0)
    throw new UsageError(`--step-timeout and ${STEP_TIMEOUT} take a duration above 0, such as 90s or 2h, not '${text}'`);
  return Math.min(timeoutMs, LONGEST_TIMER_MS);
}
