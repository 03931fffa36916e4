import { assert, known, unreachable } from '../../runtime/assert.ts';
import { type Clock, LONGEST_TIMER_MS, systemClock } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import { checkedBackoff, nextDelayMs } from './backoff.ts';
import type { BackoffOptions } from './backoff.ts';
import { classifyByProperties, retryAfterByProperty } from './classify.ts';
import type { Classification } from './classify.ts';
import { INTERRUPTED, Limit } from './limit.ts';
import type { RetryBudget } from './retry-budget.ts';
import { RetryError } from './retry-error.ts';
import type { GiveUpReason } from './retry-error.ts';
import { tell } from '../../runtime/attempt.ts';

export type { BackoffOptions, Jitter } from './backoff.ts';
export type { Classification } from './classify.ts';
export { type GiveUpReason, RetryError } from './retry-error.ts';

export interface Attempt {
  /** 1 for the first attempt. */
  readonly number: number;
  /** Aborts when the caller aborts or the deadline passes. Later results are dropped. */
  readonly signal: AbortSignal;
  /** Milliseconds to the deadline, 0 if it has passed; Infinity without one. */
  readonly remainingMs: number;
}

/** A retry that is about to happen, for telemetry. */
export interface RetryEvent {
  /** Number of the attempt that failed. */
  readonly attempt: number;
  readonly error: unknown;
  readonly classification: Classification;
  /** Milliseconds until the next attempt. */
  readonly delayMs: number;
}

export interface RetryPolicyOptions extends BackoffOptions {
  /** Maximum number of attempts, including the first. An integer >= 1 or Infinity. */
  readonly attempts: number;
  readonly random: Random;
  /** Shared by all callers of one service. Default: no limit. */
  readonly budget?: RetryBudget;
  /**
   * Whether a retry waits while the budget is empty, until the deadline. Use it with a budget that has `refillPerSecond`. Default
   * false: the operation fails at once.
   */
  readonly waitsForBudget?: boolean;
  /** Default: `classifyByProperties`. */
  readonly classify?: (error: unknown) => Classification;
  /**
   * Milliseconds that the service asked to wait (>= 0), instead of the backoff. May exceed capMs,
   * but not the deadline. 0 is the next turn of the event loop. Unless jitter is 'none', up to
   * baseMs is added to other values, so that callers do not retry together. Default:
   * `retryAfterMs` of the error.
   */
  readonly retryAfterMs?: (error: unknown) => number | undefined;
  /** Called before each wait. An exception becomes an uncaught exception. */
  readonly onRetry?: (event: RetryEvent) => void;
  readonly clock?: Clock;
}

export interface RetryCallOptions {
  /** Whether it may be applied twice. If not (default), a 'maybe' attempt is the last one. */
  readonly idempotent?: boolean;
  readonly signal?: AbortSignal;
  /**
   * Milliseconds for all attempts and waits, at most 2^31 - 1. A value <= 0 means that the deadline
   * has passed. Default: none.
   */
  readonly deadlineMs?: number;
}

export type RetryOptions = RetryPolicyOptions & RetryCallOptions;

/**
 * Repeats failed operations with backoff, a deadline and a budget. Has no state of its own.
 * @example
 * ```ts
 * import { Random } from '@windtunnel/harness/random';
 * import { RetryPolicy } from '@windtunnel/harness/retry';
 * const policy = new RetryPolicy({ attempts: 3, baseMs: 50, capMs: 1_000, random: new Random(1) });
 * await policy.execute(({ signal }) => fetch('http://localhost:3000/items', { signal }), { idempotent: true });
 * ```
 */
export class RetryPolicy {
  readonly #backoff: Required<BackoffOptions>;
  readonly #attempts: number;
  readonly #random: Random;
  readonly #budget: RetryBudget | undefined;
  readonly #waitsForBudget: boolean;
  readonly #classify: (error: unknown) => Classification;
  readonly #retryAfterMs: (error: unknown) => number | undefined;
  readonly #onRetry: ((event: RetryEvent) => void) | undefined;
  readonly #clock: Clock;

  /** Throws AssertionError for an option that is out of range. */
  constructor(options: RetryPolicyOptions) {
    const { attempts } = options;
    const whole = Number.isSafeInteger(attempts) || attempts === Number.POSITIVE_INFINITY;
    assert(whole && attempts >= 1, `attempts is a whole number of at least 1 or Infinity, not ${attempts}`);
    this.#backoff = checkedBackoff(options);
    this.#attempts = attempts;
    this.#random = options.random;
    this.#budget = options.budget;
    this.#waitsForBudget = options.waitsForBudget ?? false;
    this.#classify = options.classify ?? classifyByProperties;
    this.#retryAfterMs = options.retryAfterMs ?? retryAfterByProperty;
    this.#onRetry = options.onRetry;
    this.#clock = options.clock ?? systemClock;
  }

  /**
   * Resolves with the first attempt that succeeds. Rejects with RetryError, at once if the signal
   * is aborted or the deadline passes. Also rejects with AssertionError for a bad `deadlineMs`,
   * before any attempt, and with what `classify` and `retryAfterMs` throw.
   */
  async execute<T>(operation: (attempt: Attempt) => Promise<T>, call: RetryCallOptions = {}): Promise<T> {
    const { idempotent = false, signal, deadlineMs = Number.POSITIVE_INFINITY } = call;
    checkDeadline(deadlineMs);
    const limit = new Limit(this.#clock, signal, deadlineMs);
    if (limit.ended !== undefined) throw new RetryError(limit.ended, 0, false, signal?.reason);
    this.#budget?.deposit();
    let maybeApplied = false;
    let backoffMs = this.#backoff.baseMs;
    let lastError: unknown;
    try {
      for (let number = 1; ; number++) {
        try {
          return await limit.race(operation(new LimitedAttempt(number, limit)));
        } catch (error) {
          // An interrupted attempt is still running, and may be applied.
          if (error === INTERRUPTED) throw endedBy(limit, number, true, lastError, signal);
          lastError = error;
        }
        const classification = this.#classify(lastError);
        maybeApplied ||= classification === 'maybe' || classification === 'fatal-maybe';
        const mustStop = this.#mustStop(number, classification, idempotent);
        if (mustStop !== undefined) throw new RetryError(mustStop, number, maybeApplied, lastError);
        const hintMs = this.#hintOf(lastError);
        if (hintMs === undefined) backoffMs = nextDelayMs(this.#backoff, number, backoffMs, this.#random);
        const delayMs = hintMs ?? backoffMs;
        let cannotWait = this.#cannotWait(delayMs, limit);
        if (cannotWait === 'budget' && this.#waitsForBudget) cannotWait = await this.#awaitToken(limit);
        if (cannotWait !== undefined) throw new RetryError(cannotWait, number, maybeApplied, lastError);
        const onRetry = this.#onRetry;
        if (onRetry !== undefined) tell(() => onRetry({ attempt: number, error: lastError, classification, delayMs }));
        await limit.pause(delayMs);
        if (limit.check() !== undefined) throw endedBy(limit, number, maybeApplied, lastError, signal);
      }
    } finally {
      limit.close();
    }
  }

  #mustStop(number: number, classification: Classification, idempotent: boolean): GiveUpReason | undefined {
    switch (classification) {
      case 'fatal':
      case 'fatal-maybe':
        return 'fatal';
      case 'maybe':
        if (!idempotent) return 'not-idempotent';
        break;
      case 'definite':
        break;
      default:
        unreachable(classification);
    }
    return number >= this.#attempts ? 'attempts' : undefined;
  }

  /** Asks the budget last, so that only a retry that is made takes a token. */
  #cannotWait(delayMs: number, limit: Limit): GiveUpReason | undefined {
    if (delayMs >= limit.remainingMs) return 'deadline';
    return this.#budget === undefined || this.#budget.tryWithdraw() ? undefined : 'budget';
  }

  /** Takes a token as soon as there is one, or returns why the wait ended without one. */
  async #awaitToken(limit: Limit): Promise<GiveUpReason | undefined> {
    for (;;) {
      const pauseMs = Math.max(1, this.#backoff.capMs * this.#random.float());
      if (pauseMs >= limit.remainingMs) return 'budget';
      await limit.pause(pauseMs);
      const ending = limit.check();
      if (ending !== undefined) return ending;
      if (this.#budget?.tryWithdraw() === true) return undefined;
    }
  }

  #hintOf(error: unknown): number | undefined {
    const askedMs = this.#retryAfterMs(error);
    // The value comes from the network, so it may be wrong.
    if (askedMs === undefined || !Number.isFinite(askedMs) || askedMs < 0) return undefined;
    const spreadMs = askedMs === 0 || this.#backoff.jitter === 'none' ? 0 : this.#random.float() * this.#backoff.baseMs;
    return Math.min(LONGEST_TIMER_MS, askedMs + spreadMs);
  }
}

/**
 * Runs one operation, for code that keeps no policy.
 * @example
 * ```ts
 * import { Random } from '@windtunnel/harness/random';
 * import { retry } from '@windtunnel/harness/retry';
 * const options = { attempts: 3, baseMs: 50, capMs: 1_000, random: new Random(1), idempotent: true };
 * await retry(({ signal }) => fetch('http://localhost:3000/items', { signal }), options);
 * ```
 */
export async function retry<T>(operation: (attempt: Attempt) => Promise<T>, options: RetryOptions): Promise<T> {
  return new RetryPolicy(options).execute(operation, options);
}

class LimitedAttempt implements Attempt {
  readonly number: number;
  readonly #limit: Limit;

  constructor(number: number, limit: Limit) {
    this.number = number;
    this.#limit = limit;
  }

  get signal(): AbortSignal {
    return this.#limit.signal;
  }

  get remainingMs(): number {
    return Math.max(0, this.#limit.remainingMs);
  }
}

function checkDeadline(deadlineMs: number): void {
  if (deadlineMs <= LONGEST_TIMER_MS || deadlineMs === Number.POSITIVE_INFINITY) return;
  assert(false, `deadlineMs is at most ${LONGEST_TIMER_MS} milliseconds, not ${deadlineMs}`);
}

function endedBy(limit: Limit, attempts: number, maybeApplied: boolean, lastError: unknown, signal: AbortSignal | undefined) {
  const reason = known(limit.ended, 'the limit ended nothing');
  return new RetryError(reason, attempts, maybeApplied, lastError ?? signal?.reason);
}
