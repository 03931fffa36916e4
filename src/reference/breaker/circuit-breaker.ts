import { onAbort } from '../../runtime/abort.ts';
import { known, unreachable } from '../../runtime/assert.ts';
import { BreakerOpenError, CallTimeoutError, isTimeout } from './errors.ts';
import { BreakerMachine, REFUSED } from './machine.ts';
import { breakerSettings } from './options.ts';
import type { BreakerOptions, BreakerSettings } from './options.ts';
import { Permit } from './permit.ts';
import type { BreakerState, BreakerStatistics } from './state.ts';

export { BreakerOpenError, CallTimeoutError } from './errors.ts';
export type { BreakerOptions, FailureRateOptions } from './options.ts';
export type { Permit } from './permit.ts';
export type { BreakerListener, BreakerState, BreakerStatistics } from './state.ts';

/** The call to guard. The signal aborts when the caller cancels or the breaker stops waiting. */
export type GuardedCall<T> = (signal: AbortSignal) => Promise<T>;

export interface ExecuteOptions {
  /**
   * Passed on to the call. If the signal aborts because of a timeout, its reason counts as the call's error. A timeout is an error
   * whose name ends with 'TimeoutError', as from `AbortSignal.timeout` or a retry policy's deadline. After any other abort, the
   * call's error does not count.
   */
  readonly signal?: AbortSignal;
}

/**
 * Guards calls to one service (M. Nygard, "Release It!"). While open, it refuses every call. While
 * half-open, it admits a few probes, and closes when enough of them succeed. A result from before
 * the last change of state does not count.
 * @example
 * ```ts
 * import { CircuitBreaker } from '@windtunnel/harness/breaker';
 * const breaker = new CircuitBreaker({ failureThreshold: 5, resetTimeoutMs: 1_000 });
 * await breaker.execute((signal) => fetch('http://localhost:3000/items', { signal }));
 * ```
 */
export class CircuitBreaker {
  readonly #settings: BreakerSettings;
  readonly #machine: BreakerMachine;

  /** Throws AssertionError for an option that is out of range. */
  constructor(options: BreakerOptions) {
    this.#settings = breakerSettings(options);
    this.#machine = new BreakerMachine(this.#settings);
  }

  /** A snapshot. An open breaker stays open until the first call after `untilMs`. */
  get state(): BreakerState {
    return this.#machine.state;
  }

  get statistics(): BreakerStatistics {
    return this.#machine.statistics;
  }

  /**
   * Makes the call if the breaker admits it. Rejects with what the call throws, with BreakerOpenError or the signal's reason if
   * the call was not made, or with CallTimeoutError if the call takes longer than `callTimeoutMs`. A call that timed out may
   * still take effect.
   */
  async execute<T>(call: GuardedCall<T>, options?: ExecuteOptions): Promise<T> {
    const signal = options?.signal;
    signal?.throwIfAborted();
    const generation = this.#machine.admit();
    if (generation === REFUSED) throw this.#refusal();
    if (signal !== undefined || this.#settings.callTimeoutMs !== undefined) return this.#executeWatched(call, signal, generation);
    let result: T;
    try {
      // Without a caller's signal, make a new one for each call, because a shared signal would accumulate listeners.
      result = await call(new AbortController().signal);
    } catch (error) {
      throw this.#outcomeOf(generation, error);
    }
    this.#machine.succeed(generation);
    return result;
  }

  /**
   * Admits one call, or returns undefined. For hot paths, and for results that arrive elsewhere.
   * The caller settles the permit, and `callTimeoutMs` does not apply.
   */
  tryAcquire(): Permit | undefined {
    const generation = this.#machine.admit();
    return generation === REFUSED ? undefined : new Permit(this.#machine, generation);
  }

  /** Opens the breaker until `close()`. */
  open(): void {
    this.#machine.forceOpen();
  }

  /** Closes the breaker and resets its counts. */
  close(): void {
    this.#machine.forceClosed();
  }

  /** Makes a call that a timeout may end: the breaker's own, or the caller's. */
  #executeWatched<T>(call: GuardedCall<T>, signal: AbortSignal | undefined, generation: number): Promise<T> {
    const machine = this.#machine;
    const { callTimeoutMs, clock } = this.#settings;
    return new Promise<T>((resolve, reject) => {
      // Only the breaker's own timeout needs a signal of its own, which is costly.
      const controller = callTimeoutMs === undefined ? undefined : new AbortController();
      let isCounted = false;
      const countsNow = (): boolean => {
        if (isCounted) return false;
        isCounted = true;
        return true;
      };
      const unlisten =
        signal &&
        onAbort(signal, () => {
          // Count the caller's timeout at once, because a hanging call may ignore its signal and never end.
          if (isTimeout(signal.reason) && countsNow()) {
            const outcome = this.#outcomeOf(generation, signal.reason);
            if (outcome !== signal.reason) reject(outcome);
          }
          controller?.abort(signal.reason);
        });
      const cancelTimer =
        callTimeoutMs === undefined
          ? undefined
          : clock.schedule(callTimeoutMs, () => {
              unlisten?.();
              const error = new CallTimeoutError(callTimeoutMs);
              reject(error);
              if (countsNow()) machine.timeOut(generation, error);
              controller?.abort(error);
            });
      const onResult = (result: T) => {
        cancelTimer?.();
        unlisten?.();
        if (countsNow()) machine.succeed(generation);
        resolve(result);
      };
      const onError = (error: unknown) => {
        cancelTimer?.();
        unlisten?.();
        if (!countsNow()) return reject(error);
        if (signal?.aborted !== true) return reject(this.#outcomeOf(generation, error));
        machine.ignore(generation);
        reject(error);
      };
      begin(call, controller?.signal ?? known(signal, 'a watched call has a timeout or a signal')).then(onResult, onError);
    });
  }

  /**
   * Reports a call's error to the breaker's state machine, and returns the error for the caller. If `isFailure` throws, returns
   * that exception instead.
   */
  #outcomeOf(generation: number, error: unknown): unknown {
    try {
      this.#machine.settleError(generation, error);
      return error;
    } catch (bug) {
      return bug;
    }
  }

  #refusal(): BreakerOpenError {
    const state = this.#machine.state;
    switch (state.kind) {
      case 'open': {
        if (state.forced)
          return new BreakerOpenError('the call was rejected, because the circuit breaker was opened manually', undefined);
        const retryAfterMs = this.#machine.retryAfterMs;
        return new BreakerOpenError(`the circuit breaker is open; try again in ${retryAfterMs} ms`, retryAfterMs);
      }
      case 'half-open':
        return new BreakerOpenError('the circuit breaker is half-open, and already has its maximum of trial calls', undefined);
      case 'closed':
        // A listener closed the breaker during the refusal.
        return new BreakerOpenError('the circuit breaker was open', 0);
      default:
        return unreachable(state);
    }
  }
}

/** Makes a call. An exception becomes a rejection. */
function begin<T>(call: GuardedCall<T>, signal: AbortSignal): Promise<T> {
  try {
    return Promise.resolve(call(signal));
  } catch (error) {
    return Promise.reject(error);
  }
}
