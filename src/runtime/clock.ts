// Nothing outside runtime/ reads a clock or sets a timer. Code that takes a Clock instead can be
// tested in virtual time and replayed.

import { performance } from 'node:perf_hooks';

/** Cancels the timer. Does nothing after the timer fired or was cancelled. */
export type Cancel = () => void;

/** Longest delay of a timer in Node. Longer ones would fire at once. */
export const LONGEST_TIMER_MS = 2 ** 31 - 1;

export interface Clock {
  /** Monotonic milliseconds with a fraction. Only differences mean something. */
  now(): number;
  /** Milliseconds since the Unix epoch, with a fraction. May jump, so don't measure with it. */
  wallTime(): number;
  /** Calls `callback` once, `delayMs` (>= 0) from now. A pending timer keeps the process alive. */
  schedule(delayMs: number, callback: () => void): Cancel;
  /** Like `schedule`, but a pending timer does not keep the process alive. For housekeeping. */
  scheduleBackground(delayMs: number, callback: () => void): Cancel;
  /** Calls `callback` once, in the next turn of the event loop, after pending input and output. */
  scheduleImmediate(callback: () => void): Cancel;
}

/** The time origin is read once, because its getter costs as much as reading the clock. */
const { timeOrigin } = performance;

export const systemClock: Clock = {
  now: () => performance.now(),
  wallTime: () => timeOrigin + performance.now(),
  // Delays are rounded up, because Node drops fractions of a millisecond, and a timer must not fire early.
  schedule(delayMs, callback) {
    const timer = setTimeout(callback, Math.ceil(delayMs));
    return () => clearTimeout(timer);
  },
  scheduleBackground(delayMs, callback) {
    const timer = setTimeout(callback, Math.ceil(delayMs));
    timer.unref();
    return () => clearTimeout(timer);
  },
  scheduleImmediate(callback) {
    const immediate = setImmediate(callback);
    return () => clearImmediate(immediate);
  },
};

/**
 * Milliseconds to add to this thread's `systemClock.now()` to get `machineTimeMs()`, with an error
 * below a microsecond. The wall clock would not do, because it may be set meanwhile.
 * @example
 * ```ts
 * import { sharedTimeOffsetMs, systemClock } from '@windtunnel/harness/clock';
 * const machineMs = systemClock.now() + sharedTimeOffsetMs();
 * ```
 */
export function sharedTimeOffsetMs(): number {
  return (measuredOffsetMs ??= measureOffsetMs());
}

/** Both clocks have the same source, so their offset never changes. */
let measuredOffsetMs: number | undefined;

function measureOffsetMs(): number {
  let [shortestMs, offsetMs] = [Infinity, 0];
  for (let attempt = 0; attempt < 1_000; attempt++) {
    const beforeMs = machineTimeMs();
    const nowMs = performance.now();
    const afterMs = machineTimeMs();
    if (afterMs - beforeMs >= shortestMs) continue;
    shortestMs = afterMs - beforeMs;
    offsetMs = (beforeMs + afterMs) / 2 - nowMs;
  }
  return offsetMs;
}

/**
 * Monotonic time in milliseconds, shared by all processes of the machine.
 * @example
 * ```ts
 * import { machineTimeMs } from '@windtunnel/harness/clock';
 * process.send?.({ sentMs: machineTimeMs() });
 * ```
 */
export function machineTimeMs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1_000 + nanoseconds / 1e6;
}

/**
 * Resolves after `delayMs`, or rejects with the signal's reason as soon as it is aborted.
 * @example
 * ```ts
 * import { sleep, systemClock } from '@windtunnel/harness/clock';
 * await sleep(systemClock, 100);
 * ```
 */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(signal.reason);
      return;
    }
    const onAbort = () => {
      cancel();
      reject(signal?.reason);
    };
    const cancel = clock.schedule(delayMs, () => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}

/**
 * Calls `callback` `periodMs` after each call ended. Does not keep the process alive.
 * @example
 * ```ts
 * import { every, systemClock } from '@windtunnel/harness/clock';
 * const cancel = every(systemClock, 1_000, () => console.log('still here'));
 * ```
 */
export function every(clock: Clock, periodMs: number, callback: () => void): Cancel {
  let cancel = clock.scheduleBackground(periodMs, fire);
  let cancelled = false;
  function fire() {
    callback();
    if (!cancelled) cancel = clock.scheduleBackground(periodMs, fire);
  }
  return () => {
    cancelled = true;
    cancel();
  };
}
