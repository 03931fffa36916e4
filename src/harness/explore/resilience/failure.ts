// Defines a failure, from which the rows of the matrix are made. Each has a file in failures/, and a line in the registry there.

import type { Dependency, Extras, Limits } from './row-plan.ts';
import type { Survey } from './survey.ts';

/** An ordinary fault as a scenario writes it, without its times. */
export interface FaultOptions {
  readonly kind: string;
  readonly target?: string;
  readonly between?: readonly string[];
  readonly [option: string]: unknown;
}

export interface PlannedFault {
  readonly fault: FaultOptions;
  /** Time from the start of the failure. Negative for a helper that begins before it. Default 0. */
  readonly offsetMs?: number;
  readonly durationMs: number;
}

export interface FailurePlan {
  /** The faults that are the failure. Each must be proven. The failure lasts from the first start to the last end. */
  readonly faults: readonly PlannedFault[];
  /**
   * Faults that only prepare or accompany the failure. They need `between`, and kinds other than those of `faults`. A helper
   * that had no effect is left out of the row's next run.
   */
  readonly helpers?: readonly PlannedFault[];
  /** For a failure with `isIdle`: the time from its start at which the load sends a burst, and then pauses. Negative. */
  readonly burstOffsetMs?: number;
}

export interface FailureContext extends Limits, Extras {
  readonly survey: Survey;
}

export interface Failure {
  /** Name in the matrix, in selectors and in resilience.json. */
  readonly name: string;
  /** One line of documentation that says what happens. */
  readonly summary: string;
  /**
   * link: the traffic between a caller and its dependency. dependency: the dependency's members are stopped, which all its
   * callers notice. replica: one member of a service with several is stopped. system: whatever a scenario's own row names.
   */
  readonly actsOn: 'link' | 'dependency' | 'replica' | 'system';
  /** Whether operations are expected to fail, and must work again afterwards. */
  readonly isOutage: boolean;
  /** Whether `--only basic` selects the failure. The set is closed, so that a pipeline that uses it gets no new rows. */
  readonly isBasic?: true;
  /** Set if each round trip takes `ROUND_TRIP_MS` longer, which shows the operations that use the dependency. */
  readonly addsDelay?: true;
  /** Set if the caller gets no reply at all for longer than the timeout. */
  readonly isSilent?: true;
  /** Set if the dependency asks its caller to wait. A request may then rightly last as long as the failure. */
  readonly asksToWait?: true;
  /** Set if chance decides whether a request fails. A comparison then ignores errors that are no weakness. */
  readonly failsByChance?: true;
  /** Set if the load pauses from before the failure until the time for recovery is over. */
  readonly isIdle?: true;
  /** Set if the caller is stopped too, and starts during the failure. */
  readonly restartsCaller?: true;
  /** Time that a sound caller may wait before its next attempt, if that is longer than `--recovery`. */
  readonly maxBackoffMs?: number;
  /** Kinds of detectors that do not judge the failure. */
  readonly skipsDetectors?: readonly string[];
  /** Whether a dependency gets a row. Default: every dependency does. */
  appliesTo?(dependency: Dependency, survey: Survey): boolean;
  plan(row: Dependency, context: FailureContext): FailurePlan;
  /** Says when something happens, such as 'while `db` is silent'. */
  describe(row: Dependency): string;
  /** Names the failure after it has ended, such as 'the silence of `db`'. */
  describePast(row: Dependency): string;
}
