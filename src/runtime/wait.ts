// Waits for a condition or a promise, with a time limit.

import { onAbort } from './abort.ts';
import { type Clock, sleep } from './clock.ts';

export interface PollOptions {
  /** Pause after each unsuccessful check. */
  readonly intervalMs: number;
  /** Time limit. Default: none. A running check is never interrupted. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

type NotYet = false | undefined;

/**
 * Calls `check` until it returns something other than false or undefined, and resolves with that.
 * Resolves with undefined if a check at or after the time limit is still unsuccessful.
 * @throws the error of `check`, or the reason of an aborted `signal`
 */
export async function poll<T>(
  clock: Clock,
  { intervalMs, timeoutMs = Infinity, signal }: PollOptions,
  check: () => T | NotYet | Promise<T | NotYet>,
): Promise<T | undefined> {
  const deadlineMs = clock.now() + timeoutMs;
  for (;;) {
    signal?.throwIfAborted();
    const result = await check();
    if (result !== false && result !== undefined) return result;
    const leftMs = deadlineMs - clock.now();
    if (leftMs <= 0) return undefined;
    await sleep(clock, Math.min(intervalMs, leftMs), signal);
  }
}

/** Calls `work` again and again, with a pause after each call. Resolves when `signal` is aborted. */
export async function repeatUntilAborted(
  clock: Clock,
  intervalMs: number,
  signal: AbortSignal,
  work: () => unknown,
): Promise<void> {
  while (!signal.aborted) {
    await work();
    await sleep(clock, intervalMs, signal).catch(() => {});
  }
}

/**
 * Settles like `work`, or after `timeoutMs` like `onTimeout`, which returns a value or throws.
 * The work is not stopped, and its later outcome is ignored.
 */
export async function withTimeout<T, Late = T>(
  clock: Clock,
  timeoutMs: number,
  work: T | PromiseLike<T>,
  onTimeout: () => Late,
): Promise<T | Late> {
  const late = Promise.withResolvers<void>();
  const cancel = clock.schedule(timeoutMs, late.resolve);
  try {
    return await Promise.race([work, late.promise.then(onTimeout)]);
  } finally {
    cancel();
  }
}

/** Settles like `work`, or rejects with the reason as soon as `signal` is aborted. The work is not stopped. */
export async function abortable<T>(work: T | PromiseLike<T>, signal: AbortSignal): Promise<T> {
  const aborted = Promise.withResolvers<never>();
  const reject = (): void => aborted.reject(signal.reason);
  if (signal.aborted) reject();
  const cancel = onAbort(signal, reject);
  try {
    return await Promise.race([work, aborted.promise]);
  } finally {
    cancel();
  }
}

/**
 * Like `Promise.all`, but rejects only after all tasks have ended, so that none of them outlives the caller's clean-up. If several
 * fail, the error is that of the first in the list.
 */
export async function awaitAll<const Tasks extends readonly unknown[]>(
  tasks: Tasks,
): Promise<{ -readonly [At in keyof Tasks]: Awaited<Tasks[At]> }> {
  await Promise.allSettled(tasks);
  return Promise.all(tasks);
}
