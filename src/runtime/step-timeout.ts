// The deadline of steps that have no option of their own, and the time that a stopped step gets to end.

import { onAbort } from './abort.ts';
import { attempt } from './attempt.ts';
import { type Cancel, type Clock, LONGEST_TIMER_MS } from './clock.ts';
import { parseDuration } from './duration.ts';
import { UsageError } from './exit-code.ts';

/** The variable that --step-timeout sets, so that the processes of a command share its value. */
export const STEP_TIMEOUT = 'WINDTUNNEL_STEP_TIMEOUT';

export const RAISE_STEP_TIMEOUT = 'If it only needs more time, raise the limit with --step-timeout';

/** Default limit of a step that may rightly take long, such as a build. A lower one could fail a slow but healthy job. */
export const LONG_STEP_MS = 2 * 3_600_000;

/** Some 12 days. Callers add other times to a limit, and Node fires a timer at once if its delay is too long. */
const MAX_TIMEOUT_MS = Math.floor(LONGEST_TIMER_MS / 2);

/** Time between SIGTERM and SIGKILL. It is short, because CI systems kill a cancelled job some 10 s after their first signal. */
export const STOP_GRACE_MS = 5_000;

/** Returns the user's limit for every step, or else `defaultMs`. @throws UsageError if the variable is not a duration */
export function stepTimeoutMs(defaultMs: number): number {
  const text = process.env[STEP_TIMEOUT] ?? '';
  if (text === '') return defaultMs;
  const timeoutMs = attempt(() => parseDuration(text));
  if (timeoutMs === undefined || timeoutMs === 0)
    throw new UsageError(`--step-timeout and ${STEP_TIMEOUT} take a duration above 0, such as 90s or 2h, not '${text}'`);
  return Math.min(timeoutMs, MAX_TIMEOUT_MS);
}

/**
 * Returns the user's limit if that is longer than `defaultMs`. This is for Windtunnel's own waits, which a short limit for the
 * user's commands must not break.
 */
export function raisedTimeoutMs(defaultMs: number): number {
  return Math.max(defaultMs, stepTimeoutMs(defaultMs));
}

/** Calls `onOver` when `graceMs` have passed since `signal` was aborted, or since now if it is aborted already. */
export function onGraceOver(clock: Clock, signal: AbortSignal, graceMs: number, onOver: () => void): Cancel {
  if (signal.aborted) return clock.schedule(graceMs, onOver);
  let cancel = onAbort(signal, () => (cancel = clock.schedule(graceMs, onOver)));
  return () => cancel();
}

/** Runs `work` with a signal that is aborted `graceMs` after `signal`, with the same reason. `work` must then settle. */
export async function withGrace<T>(
  clock: Clock,
  signal: AbortSignal,
  graceMs: number,
  work: (givingUp: AbortSignal) => Promise<T>,
): Promise<T> {
  const givingUp = new AbortController();
  const cancel = onGraceOver(clock, signal, graceMs, () => givingUp.abort(signal.reason));
  try {
    return await work(givingUp.signal);
  } finally {
    cancel();
  }
}
