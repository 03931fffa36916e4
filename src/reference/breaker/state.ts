import type { CallTimeoutError } from './errors.ts';

export type BreakerState =
  | {
      readonly kind: 'closed';
      readonly consecutiveFailures: number;
      /** Counts of the sliding window at the last recorded call; 0 without a failure rate. */
      readonly windowCalls: number;
      readonly windowFailures: number;
    }
  | {
      readonly kind: 'open';
      /** Opened by `open()`, until `close()`. */
      readonly forced: boolean;
      /** Time of the next probe, on the breaker's clock; infinite if forced. */
      readonly untilMs: number;
      /** Openings since the breaker was last closed; 0 if forced. */
      readonly openings: number;
    }
  | {
      readonly kind: 'half-open';
      readonly probesInFlight: number;
      readonly successes: number;
      readonly openings: number;
    };

/** Totals since the breaker was made. Admitted calls = succeeded + failed + ignored + inFlight. */
export interface BreakerStatistics {
  readonly state: BreakerState['kind'];
  readonly succeeded: number;
  /** Counted failures, including timeouts. */
  readonly failed: number;
  /** Cancelled calls, errors that are not failures, and permits that were returned. */
  readonly ignored: number;
  readonly timedOut: number;
  /** Calls that were refused. */
  readonly rejected: number;
  /** Results, also counted above, that came after a change of state and had no effect. */
  readonly late: number;
  readonly opened: number;
  readonly inFlight: number;
}

/** Called synchronously after a change. Exceptions become uncaught exceptions. */
export interface BreakerListener {
  stateChanged?(to: BreakerState, from: BreakerState): void;
  rejected?(): void;
  succeeded?(): void;
  failed?(error: unknown): void;
  /** Called before `failed`, with the same error. */
  timedOut?(error: CallTimeoutError): void;
}
