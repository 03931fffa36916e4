// Repeats a flow until it is clear which of its operations fail without any fault.

import type { PlayedRound, RoundFailure } from '../../../survey/single-user.ts';
import { isServerFailure } from '../../../result/server-failures.ts';
import { DEADLINE_EXCEEDED } from '../../../workloads/http/answer.ts';
import { type Clock, sleep } from '../../../../runtime/clock.ts';
import { safeLine } from '../../../../runtime/plain-text.ts';
import type { LeftOutOperation } from '../operations.ts';

export interface FailingOperation extends LeftOutOperation {
  /** False if the service may have been right to refuse the request, or if the request was never sent. */
  readonly isServerError: boolean;
  /** Absent if the request was never sent. */
  readonly failure?: RoundFailure;
}

export interface TrialOutcome {
  /** The operations that keep failing, and those that the flow never reaches. */
  readonly failing: readonly FailingOperation[];
  readonly working: readonly string[];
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
  /** Whether an iteration is long, so that a request which the service refuses is tried only twice. Default false. */
  readonly isLarge?: boolean;
  /** Returns the operations that provide the ids of another. Default: any of them may. */
  readonly listNeeds?: (operation: string) => readonly string[];
  /** Whether a 404 for an operation is the server's failure. Default: never. */
  readonly mustExist?: (operation: string) => boolean;
}

/** An operation is left out if it fails this many times in a row. One that fails now and then stays, and the run reports it. */
const FAILURES_IN_A_ROW = 4;
/** The same for tries that take long, such as those that time out. */
const COSTLY_FAILURES = 2;
/** The second iteration shows the operations that succeed only once. */
const MIN_ITERATIONS = 2;
const MAX_ITERATIONS = 8;
const RETRY_MS = 1_000;
/** Time for which server errors are tried again: if a few operations have them, and if at least half do. */
const FEW_ERRORS_MS = 8_000;
const MAX_ERRORS_MS = 75_000;

/** @param iterate sends at least the operations that are still open @throws the reason of the signal */
export async function findFailingOperations(
  operations: readonly string[],
  iterate: (open: readonly string[]) => Promise<PlayedRound>,
  { clock, signal, mayBeStarting, isLarge = false, listNeeds = () => operations, mustExist = () => false }: RepeatOptions,
): Promise<TrialOutcome> {
  const startMs = clock.now();
  /** For each request that was sent, its failures since its last success. */
  const streaks = new Map<string, RoundFailure[]>();
  const countFailures = (name: string): number => streaks.get(name)?.length ?? 0;
  const isGivenUp = (name: string): boolean => {
    const last = streaks.get(name)?.at(-1);
    return countFailures(name) >= COSTLY_FAILURES && (last?.code === DEADLINE_EXCEEDED || (isLarge && !isServerError(last)));
  };
  const isRetried = (name: string): boolean => countFailures(name) > 0 && !isGivenUp(name);
  /** The operations that need a blocked server. They stay in the load, which may reach it, and so do those that need their ids. */
  const untried = new Set<string>();
  let isStarting = false;
  for (let count = 1; ; count++) {
    const open = operations.filter((name) => isRetried(name) || (!streaks.has(name) && listNeeds(name).some(isRetried)));
    const { requests, failure } = await iterate(count <= MIN_ITERATIONS || open.length === 0 || isStarting ? operations : open);
    signal.throwIfAborted();
    if (failure?.code === LOGIN_FAILED && failure.wasBlocked === true)
      return { failing: [], working: operations, failure: undefined };
    for (const [name, same] of Map.groupBy(requests, (request) => request.name)) {
      // A request that several flows send must work in all of them.
      const own = same.find((request) => request.failure !== undefined)?.failure;
      if (own?.wasBlocked === true) untried.add(name);
      streaks.set(name, own === undefined || untried.has(name) ? [] : [...(streaks.get(name) ?? []), own]);
    }
    for (const source of untried)
      for (const name of operations.filter((each) => !streaks.has(each) && listNeeds(each).includes(source))) {
        untried.add(name);
        streaks.set(name, []);
      }
    const elapsedMs = clock.now() - startMs;
    const errors = [...streaks.values()].filter((streak) => isServerError(streak.at(-1))).length;
    const isLockedOut = failure?.code === LOGIN_FAILED;
    const isDown = isLockedOut ? !/[ _(]4\d\d\b/.test(failure.message ?? '') : 2 * errors >= streaks.size;
    isStarting = mayBeStarting && isDown;
    if (mayBeStarting && (isLockedOut ? isDown : errors > 0) && elapsedMs < (isDown ? MAX_ERRORS_MS : FEW_ERRORS_MS)) {
      await sleep(clock, RETRY_MS, signal);
      continue;
    }
    if (isLockedOut) return { failing: [], working: [], failure };
    const needed = elapsedMs < MAX_ERRORS_MS ? FAILURES_IN_A_ROW : Math.min(count, FAILURES_IN_A_ROW);
    const keepsFailing = (name: string): boolean => countFailures(name) >= needed || isGivenUp(name);
    const isOpen = operations.some((name) => countFailures(name) > 0 && !keepsFailing(name));
    if (count < MIN_ITERATIONS || (isOpen && count < MAX_ITERATIONS)) continue;
    const working = operations.filter((name) => streaks.has(name) && !keepsFailing(name));
    const codeOf = (name: string): string => streaks.get(name)?.at(-1)?.code ?? '';
    // Some servers close the connection after an error of their own, which breaks the next request. The next plan tries that again.
    const hasCrashed = operations.some((name) => keepsFailing(name) && codeOf(name).startsWith('HTTP_5'));
    const failing = operations
      .filter((name) => keepsFailing(name) && !(hasCrashed && codeOf(name) === 'ECONNRESET'))
      .map((name) => describeFailing(name, streaks.get(name)?.at(-1) ?? {}, mustExist));
    // The next plan may find another source for the ids that a failing operation should have provided.
    const unsent = operations.filter((name) => !streaks.has(name) && !listNeeds(name).some(keepsFailing));
    const cause = failing.length === 0 ? failure : undefined;
    // Requests that hang may have used up the time of their iteration.
    const isBlocked = failing.some(({ operation }) => codeOf(operation) === DEADLINE_EXCEEDED);
    return { failing: [...failing, ...(isBlocked ? [] : unsent).map((name) => describeUnsent(name, cause))], working, failure };
  }
}

function describeFailing(operation: string, failure: RoundFailure, mustExist: (operation: string) => boolean): FailingOperation {
  const hasLostObject = failure.code === 'HTTP_404' && mustExist(operation);
  const advice = failure.code === DEADLINE_EXCEEDED ? '; to wait longer, raise --timeout' : '';
  return {
    operation,
    reason: `it fails without any fault (${describe(failure)})`,
    group: `each fails without any fault (${failure.code ?? 'an error'})${advice}`,
    isServerError: hasLostObject || isServerError(failure),
    serverError: hasLostObject || isServerFailure(failure.code) || failure.code === DEADLINE_EXCEEDED ? failure.code : undefined,
    failure,
  };
}

function describeUnsent(operation: string, failure: RoundFailure | undefined): FailingOperation {
  const lacksId = failure === undefined || /^(VALUE_NOT_FOUND|HTTP_)/.test(failure.code ?? '');
  const reason = lacksId
    ? 'it needs an id that no response contained; add data, or give the id with --param'
    : `it was never sent (${describe(failure)})`;
  return { operation, reason, isServerError: false };
}

function isServerError(failure: RoundFailure | undefined): boolean {
  return failure !== undefined && !/^HTTP_[1-4]/.test(failure.code ?? '');
}

function describe({ code, message }: RoundFailure): string {
  return safeLine([code, message].filter(Boolean).join(': '), 160);
}
