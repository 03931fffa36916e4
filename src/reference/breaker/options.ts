import { assert } from '../../runtime/assert.ts';
import { type Clock, LONGEST_TIMER_MS, systemClock } from '../../runtime/clock.ts';
import type { BreakerListener } from './state.ts';

/** Opens the breaker when too large a share of recent calls fails. */
export interface FailureRateOptions {
  /** Share of failures that opens the breaker, 0 < threshold <= 1. */
  readonly threshold: number;
  /** Milliseconds for which a call counts (> 0), rounded to buckets. */
  readonly windowMs: number;
  /** Minimum number of calls in the window (>= 1) before the rate applies. */
  readonly minimumCalls: number;
  /** Buckets in the window, 1 to 1,000. More are more exact and take more memory. Default 10. */
  readonly buckets?: number;
}

/** Requires `failureThreshold`, `failureRate` or both. The first one reached opens the breaker. */
export interface BreakerOptions {
  /** Counted failures in a row that open the breaker (>= 1). */
  readonly failureThreshold?: number;
  readonly failureRate?: FailureRateOptions;
  /** Milliseconds from opening to the first probe (> 0). */
  readonly resetTimeoutMs: number;
  /** Longest reset timeout. Each failed probe doubles it up to this. Default: `resetTimeoutMs`. */
  readonly maxResetTimeoutMs?: number;
  /** Successful probes that close the breaker (>= 1). Default 1. */
  readonly successThreshold?: number;
  /** Maximum number of concurrent probes (>= 1). Default 1. */
  readonly maxProbes?: number;
  /**
   * If all probes are running and the newest is this old (> 0 ms), the breaker opens again,
   * instead of waiting for ever. Default: the longer of `resetTimeoutMs` and `callTimeoutMs`.
   */
  readonly probeTimeoutMs?: number;
  /** Time limit of `execute` in milliseconds (> 0, at most 2^31 - 1). Default: none. */
  readonly callTimeoutMs?: number;
  /**
   * Whether an error is the service's failure. Others, such as bad requests, do not count at all. A
   * CallTimeoutError always counts. If the caller's signal times out, this gets the signal's reason. Default: every error is a failure.
   */
  readonly isFailure?: (error: unknown) => boolean;
  readonly listener?: BreakerListener;
  readonly clock?: Clock;
}

/** BreakerOptions, checked and with defaults. */
export interface BreakerSettings {
  readonly failureThreshold: number;
  readonly failureRate: Required<FailureRateOptions> | undefined;
  readonly resetTimeoutMs: number;
  readonly maxResetTimeoutMs: number;
  readonly successThreshold: number;
  readonly maxProbes: number;
  readonly probeTimeoutMs: number;
  readonly callTimeoutMs: number | undefined;
  readonly isFailure: (error: unknown) => boolean;
  readonly listener: BreakerListener;
  readonly clock: Clock;
}

/** Checks options and fills in defaults. Throws AssertionError naming the invalid value. */
export function breakerSettings(options: BreakerOptions): BreakerSettings {
  const { failureThreshold, failureRate, resetTimeoutMs, callTimeoutMs } = options;
  assert(failureThreshold !== undefined || failureRate !== undefined, 'a breaker needs failureThreshold, failureRate or both');
  checkDuration('resetTimeoutMs', resetTimeoutMs);
  if (callTimeoutMs !== undefined) {
    checkDuration('callTimeoutMs', callTimeoutMs);
    assert(callTimeoutMs <= LONGEST_TIMER_MS, `callTimeoutMs is at most ${LONGEST_TIMER_MS}, not ${callTimeoutMs}`);
  }
  const settings: BreakerSettings = {
    failureThreshold: failureThreshold ?? Number.POSITIVE_INFINITY,
    failureRate: failureRate === undefined ? undefined : { buckets: 10, ...failureRate },
    resetTimeoutMs,
    maxResetTimeoutMs: options.maxResetTimeoutMs ?? resetTimeoutMs,
    successThreshold: options.successThreshold ?? 1,
    maxProbes: options.maxProbes ?? 1,
    probeTimeoutMs: options.probeTimeoutMs ?? Math.max(resetTimeoutMs, callTimeoutMs ?? 0),
    callTimeoutMs,
    isFailure: options.isFailure ?? (() => true),
    listener: options.listener ?? {},
    clock: options.clock ?? systemClock,
  };
  if (failureThreshold !== undefined) checkCount('failureThreshold', failureThreshold);
  checkCount('successThreshold', settings.successThreshold);
  checkCount('maxProbes', settings.maxProbes);
  checkDuration('probeTimeoutMs', settings.probeTimeoutMs);
  assert(
    Number.isFinite(settings.maxResetTimeoutMs) && settings.maxResetTimeoutMs >= resetTimeoutMs,
    `maxResetTimeoutMs is at least resetTimeoutMs (${resetTimeoutMs}), not ${settings.maxResetTimeoutMs}`,
  );
  if (settings.failureRate !== undefined) checkFailureRate(settings.failureRate);
  return settings;
}

function checkFailureRate({ threshold, windowMs, minimumCalls, buckets }: Required<FailureRateOptions>): void {
  assert(threshold > 0 && threshold <= 1, `failureRate.threshold is a share above 0 and at most 1, not ${threshold}`);
  checkDuration('failureRate.windowMs', windowMs);
  checkCount('failureRate.minimumCalls', minimumCalls);
  assert(Number.isInteger(buckets) && buckets >= 1 && buckets <= 1_000, `failureRate.buckets is 1 to 1000, not ${buckets}`);
}

function checkCount(name: string, value: number): void {
  assert(Number.isSafeInteger(value) && value >= 1, `${name} is a whole number of at least 1, not ${value}`);
}

function checkDuration(name: string, value: number): void {
  assert(Number.isFinite(value) && value > 0, `${name} is a number of milliseconds above 0, not ${value}`);
}
