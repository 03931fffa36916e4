// Repeats a flow until it is clear which of its operations fail without any fault.

import type { PlayedRound, RoundFailure } from '../../../survey/single-user.ts';
import { type Clock, sleep } from '../../../../runtime/clock.ts';
import { safeLine } from '../../../../runtime/plain-text.ts';
import type { LeftOutOperation } from '../operations.ts';

export interface FailingOperation extends LeftOutOperation {
  /** False if the service refused the request with a status below 500, or if the request was never sent. */
  readonly isServerError: boolean;
}

export interface TrialOutcome {
  /** The operations that keep failing. If there are none, those that the flow never reaches. */
  readonly failing: readonly FailingOperation[];
  /** The failure of the last iteration. */
  readonly failure: RoundFailure | undefined;
}

/** Error code of an iteration whose login failed. A login is not among the requests. */
export const LOGIN_FAILED = 'LOGIN_FAILED';

interface RepeatOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Whether the system has just been started, so that server errors may end by themselves. */
  readonly mayBeStarting: boolean;
}

/** An operation is left out if it fails this many times in a row. One that fails now and then stays, and the run reports it. */
const FAILURES_IN_A_ROW = 4;
/** The second iteration shows the operations that succeed only once. */
const MIN_ITERATIONS = 2;
const MAX_ITERATIONS = 8;
const RETRY_MS = 1_000;
/** Time for which server errors are tried again: if a few operations have them, and if at least half do. */
const FEW_ERRORS_MS = 8_000;
const MAX_ERRORS_MS = 75_000;

/** @throws the reason of the signal */
export async function findFailingOperations(
  operations: readonly string[],
  iterate: () => Promise<PlayedRound>,
  { clock, signal, mayBeStarting }: RepeatOptions,
): Promise<TrialOutcome> {
  const startMs = clock.now();
  /** For each request that was sent, its failures since its last success. */
  const streaks = new Map<string, RoundFailure[]>();
  for (let count = 1; ; count++) {
    const { requests, failure } = await iterate();
    signal.throwIfAborted();
    for (const { name, failure: own } of requests)
      streaks.set(name, own === undefined ? [] : [...(streaks.get(name) ?? []), own]);
    const elapsedMs = clock.now() - startMs;
    const errors = requests.filter((request) => isServerError(request.failure)).length;
    const isLockedOut = failure?.code === LOGIN_FAILED;
    const isDown = isLockedOut ? !/[ _(]4\d\d\b/.test(failure.message ?? '') : 2 * errors >= requests.length;
    if (mayBeStarting && (isLockedOut ? isDown : errors > 0) && elapsedMs < (isDown ? MAX_ERRORS_MS : FEW_ERRORS_MS)) {
      await sleep(clock, RETRY_MS, signal);
      continue;
    }
    if (isLockedOut) return { failing: [], failure };
    const needed = elapsedMs < MAX_ERRORS_MS ? FAILURES_IN_A_ROW : Math.min(count, FAILURES_IN_A_ROW);
    const isOpen = operations.some((name) => (streaks.get(name)?.length ?? 0) > 0 && (streaks.get(name)?.length ?? 0) < needed);
    if (count < MIN_ITERATIONS || (isOpen && count < MAX_ITERATIONS)) continue;
    const failing = operations.flatMap((operation) => {
      const last = streaks
        .get(operation)
        ?.slice(needed - 1)
        .at(-1);
      return last
        ? { operation, reason: `it fails without any fault (${describe(last)})`, isServerError: isServerError(last) }
        : [];
    });
    if (failing.length > 0) return { failing, failure };
    const reason = `it was never sent (${failure === undefined ? 'no response had the id that it needs' : describe(failure)})`;
    const unsent = operations.filter((name) => !streaks.has(name));
    return { failing: unsent.map((operation) => ({ operation, reason, isServerError: false })), failure };
  }
}

function isServerError(failure: RoundFailure | undefined): boolean {
  return failure !== undefined && !/^HTTP_[1-4]/.test(failure.code ?? '');
}

function describe({ code, message }: RoundFailure): string {
  return safeLine([code, message].filter(Boolean).join(': '), 160);
}
