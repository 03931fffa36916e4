import { assert } from '../../runtime/assert.ts';
import { systemClock } from '../../runtime/clock.ts';
import type { Clock } from '../../runtime/clock.ts';

export interface RetryBudgetOptions {
  /** Retries that each operation earns, 0 to 1. With 0.1, retries add at most 10 % to the load. */
  readonly ratio: number;
  /** The most retries that can be saved (>= 1). The budget starts full. */
  readonly capacity: number;
  /** Retries per second for callers with little traffic (>= 0). Default 0. */
  readonly refillPerSecond?: number;
  readonly clock?: Clock;
}

/**
 * A token bucket that limits the retries of all callers of a service, as in Finagle's RetryBudget
 * and gRPC's throttling (gRFC A6). Over any period, retries <= capacity + ratio * operations +
 * refillPerSecond * seconds.
 * @example
 * ```ts
 * import { RetryBudget } from '@windtunnel/harness/retry/budget';
 * const budget = new RetryBudget({ ratio: 0.1, capacity: 10 }); // the option `budget` of a RetryPolicy
 * ```
 */
export class RetryBudget {
  readonly #ratio: number;
  readonly #capacity: number;
  readonly #refillPerMs: number;
  readonly #clock: Clock;
  #tokens: number;
  /** Any value will do, because the budget starts full. */
  #refilledMs = 0;

  /** Throws AssertionError for an option that is out of range. */
  constructor({ ratio, capacity, refillPerSecond = 0, clock = systemClock }: RetryBudgetOptions) {
    assert(ratio >= 0 && ratio <= 1, `ratio is a share from 0 to 1, not ${ratio}`);
    assert(Number.isFinite(capacity) && capacity >= 1, `capacity is a number of retries of at least 1, not ${capacity}`);
    assert(Number.isFinite(refillPerSecond) && refillPerSecond >= 0, `refillPerSecond is at least 0, not ${refillPerSecond}`);
    this.#ratio = ratio;
    this.#capacity = capacity;
    this.#refillPerMs = refillPerSecond / 1_000;
    this.#clock = clock;
    this.#tokens = capacity;
  }

  /** Tokens that are left now. */
  get tokens(): number {
    this.#refill();
    return this.#tokens;
  }

  /** Adds what an operation earns. */
  deposit(): void {
    this.#tokens = Math.min(this.#capacity, this.#tokens + this.#ratio);
  }

  /** Takes a token for one retry. Returns false if there is none. */
  tryWithdraw(): boolean {
    this.#refill();
    // Ten deposits of 0.1 must make a token, although their binary sum is below 1.
    if (this.#tokens < 1 - 1e-9) return false;
    this.#tokens = Math.max(0, this.#tokens - 1);
    return true;
  }

  #refill(): void {
    if (this.#refillPerMs === 0) return;
    const nowMs = this.#clock.now();
    this.#tokens = Math.min(this.#capacity, this.#tokens + (nowMs - this.#refilledMs) * this.#refillPerMs);
    this.#refilledMs = nowMs;
  }
}
