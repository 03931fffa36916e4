// Building blocks of the sized benchmarks. Each part has one for everything that grows, and one for every way in which a call ends.

import type { SizedBenchmark } from '../../src/harness/benchmarks/micro/benchmark.ts';
import { assert } from '../../src/runtime/assert.ts';
import type { Cancel } from '../../src/runtime/clock.ts';
import { VirtualClock } from '../../src/runtime/virtual-clock.ts';

export function sized(name: string, sizes: SizedBenchmark['sizes'], start: SizedBenchmark['start']): SizedBenchmark {
  return { name, kind: 'sized', sizes, start };
}

/** A timeout that no benchmark reaches. */
export const FOREVER_MS = 2 ** 30;

/** The longest timeout that a node accepts for a request. */
export const HOUR_MS = 3_600_000;

/**
 * A virtual clock for thousands of calls that keep waiting. Timers of an hour or more never fire, and stay out of the sorted
 * list, whose cost would grow with the size. They are still held until they are cancelled, so a forgotten timer is a leak.
 */
export class WaitingClock extends VirtualClock {
  readonly #distant = new Set<{ readonly callback: () => void }>();

  override schedule(delayMs: number, callback: () => void): Cancel {
    if (delayMs < HOUR_MS) return super.schedule(delayMs, callback);
    const timer = { callback };
    this.#distant.add(timer);
    return () => void this.#distant.delete(timer);
  }
}

export function hang(): Promise<never> {
  return new Promise(() => {});
}

export function repeat<T>(times: number, make: (at: number) => T): T[] {
  return Array.from({ length: times }, (_, at) => make(at));
}

/** Starts calls that keep waiting beside the measured ones. They may fail when the benchmark closes. */
export function keepWaiting(calls: number, call: () => Promise<unknown>): void {
  for (let at = 0; at < calls; at++) call().catch(() => {});
}

/**
 * Resolves with the call's error. Rejects if the call ends in another way, because the benchmark would measure another path.
 * @param expected the error's `reason`, `code`, `name` or message
 */
export function expectFailure(expected: string, call: Promise<unknown>): Promise<Error> {
  return call.then(
    () => Promise.reject(new Error(`the call succeeded, but should have failed with '${expected}'`)),
    (error: Error & { readonly reason?: unknown; readonly code?: unknown }) => {
      if (![error.reason, error.code, error.name, error.message].includes(expected))
        assert(false, `the call should have failed with '${expected}', not with ${String(error)}`);
      return error;
    },
  );
}

/** Errors are made once, because their stack traces would cost more than the code under test. */
export const DOWN = new Error('down');
export const CANCELLED = new Error('cancelled');

/** Starts a call with a signal of its own, and aborts it. */
export function abortCall<T>(call: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const result = call(controller.signal);
  controller.abort(CANCELLED);
  return result;
}

/** Moves the clock past the timeout of a call that has begun. */
export function after<T>(clock: VirtualClock, delayMs: number, call: Promise<T>): Promise<T> {
  clock.advance(delayMs);
  return call;
}
