import { onAbort } from '../../runtime/abort.ts';
import { unreachable } from '../../runtime/assert.ts';
import { BreakerOpenError, CallTimeoutError } from './errors.ts';
import { BreakerMachine, REFUSED } from './machine.ts';
import { breakerSettings } from './options.ts';
import type { BreakerOptions, BreakerSettings } from './options.ts';
import { Permit } from './permit.ts';
import type { BreakerState, BreakerStatistics } from './state.ts';

export * from './errors.ts';
export type { BreakerOptions, FailureRateOptions } from './options.ts';
export type { Permit } from './permit.ts';
export type { BreakerListener, BreakerState, BreakerStatistics } from './state.ts';

/** The call to guard. The signal aborts when the caller cancels or the breaker stops waiting. */
export type GuardedCall<T> = (signal: AbortSignal) => Promise<T>;

export interface ExecuteOptions {
  /** Passed on to the call. Once the signal is aborted, the breaker does not count the call's error as a failure. */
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
    const { callTimeoutMs } = this.#settings;
    if (callTimeoutMs !== undefined) return this.#executeTimed(call, signal, generation, callTimeoutMs);
    let result: T;
    try {
      // Without a caller's signal, make a new one for each call, because a shared signal would accumulate listeners.
      result = await call(signal ?? new AbortController().signal);
    } catch (error) {
      throw this.#outcomeOf(generation, error, signal);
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

  #executeTimed<T>(call: GuardedCall<T>, signal: AbortSignal | undefined, generation: number, timeoutMs: number): Promise<T> {
    const machine = this.#machine;
    return new Promise<T>((resolve, reject) => {
      const controller = new AbortController();
      const unlisten = signal && onAbort(signal, () => controller.abort(signal.reason));
      let waiting = true;
      const stopWaiting = (): boolean => {
        if (!waiting) return false;
        waiting = false;
        cancelTimer();
        unlisten?.();
        return true;
      };
      const cancelTimer = this.#settings.clock.schedule(timeoutMs, () => {
        stopWaiting();
        const error = new CallTimeoutError(timeoutMs);
        reject(error);
        machine.timeOut(generation, error);
        controller.abort(error);
      });
      const onResult = (result: T) => {
        if (!stopWaiting()) return;
        machine.succeed(generation);
        resolve(result);
      };
      const onError = (error: unknown) => {
        if (!stopWaiting()) return;
        reject(this.#outcomeOf(generation, error, signal));
      };
      begin(call, controller.signal).then(onResult, onError);
    });
  }

  /**
   * Reports a call's error to the breaker's state machine, and returns the error for the caller. If `isFailure` throws, returns
   * that exception instead.
   */
  #outcomeOf(generation: number, error: unknown, signal: AbortSignal | undefined): unknown {
    if (signal?.aborted === true) {
      this.#machine.ignore(generation);
      return error;
    }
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
async function begin<T>(call: GuardedCall<T>, signal: AbortSignal): Promise<T> {
  return call(signal);
}
