// Defines a failure, from which the rows of the matrix are made. Each has a file in failures/, and a line in the registry there.

import type { Call } from '../../result/documents/details.ts';
import type { OperationId } from './operations.ts';
import type { Dependency, Extras, Limits, LoadLevel, LoadShape, RowOptions } from './row-plan.ts';
import type { Survey } from './survey.ts';
import type { RunEvidence, UnusedPart } from './run-evidence.ts';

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
  /** Set for a helper that stays in the plan even if it had no effect in an earlier run. */
  readonly isKept?: boolean;
}

export interface FailurePlan {
  /** The faults that are the failure. Each must be proven. The failure lasts from the first start to the last end. */
  readonly faults: readonly PlannedFault[];
  readonly options?: RowOptions;
  /**
   * Faults that only prepare or accompany the failure. They need `between`, and kinds other than those of `faults`. A helper
   * that had no effect is left out of the row's next run.
   */
  readonly helpers?: readonly PlannedFault[];
  /** The times of its changes count from the start of the failure. Without faults, the failure ends with the last change. */
  readonly load?: Pick<LoadShape, 'changes' | 'giveUpMs'>;
}

export interface FailureContext extends Limits, Extras {
  readonly survey: Survey;
}

/** The facts about a row that the survey cannot show. */
export interface RowFacts {
  /** Whether the user has declared the dependency optional. */
  readonly isOptional: boolean;
  /** Present if a search for the capacity has ended at a limit of this machine or of the command. */
  readonly whyCapacityUnknown: string | undefined;
}

export interface RecoveryTimes {
  /** Time that a sound caller may wait before its next attempt, if that is longer than `--recovery`. */
  readonly maxBackoffMs?: number;
  /** Time for which the load goes on after the recovery. Default 2 s. */
  readonly watchMs?: number;
  /** Further time for stopped members to start, where a run that is too short would be costly or likely. */
  readonly startSlackMs?: number;
}

export interface Failure {
  /** Name in the matrix, in selectors and in resilience.json. */
  readonly name: string;
  /** One line of documentation that says what happens. */
  readonly summary: string;
  /**
   * link: the traffic between a caller and its dependency. dependency: the dependency's members are stopped, which all its
   * callers notice. replica: one member of a service with several is stopped. worker: one member of a service with background
   * work is stopped. system: the load, or whatever a scenario's own row names.
   */
  readonly actsOn: 'link' | 'dependency' | 'replica' | 'worker' | 'system';
  /** Whether operations are expected to fail, and must work again afterwards. */
  readonly isOutage: boolean;
  /** Set if chance decides whether a request fails. A comparison then ignores errors that are no weakness. */
  readonly failsByChance?: true;
  /** Default 'own'. */
  readonly loadLevel?: LoadLevel;
  readonly recovery?: RecoveryTimes;
  /** Whether the failure makes sense for a dependency. Default: it does for all. */
  appliesTo?(dependency: Dependency, survey: Survey): boolean;
  /** Returns why a row that makes sense cannot be run, or undefined. */
  whyLeftOut?(dependency: Dependency, survey: Survey, facts: RowFacts): string | undefined;
  plan(row: Dependency, context: FailureContext): FailurePlan;
  /** Whether the failure took place although its fault is not proven. */
  happenedWithoutProof?(run: RunEvidence): boolean;
  /** Returns why the run did not meet the row's premise, or undefined. Such a run gets no tick. */
  whyUntested?(run: RunEvidence): string | undefined;
  /** Returns by how much the failure ended too late for the load. Default: the load must outlast the recovery from an outage. */
  overrunMs?(run: RunEvidence): number;
  /** Whether the detectors of this kind do not judge the run. */
  skipsDetector?(kind: string, run: RunEvidence): boolean;
  /**
   * Returns the evidence that an operation with these calls does not use the dependency, or undefined. Rows with this method run
   * first, because other rows need that evidence.
   */
  whyUnused?(row: Dependency, before: readonly Call[], during: readonly Call[]): string | undefined;
  /** For a failure of a part of the dependency: returns that part if the run shows that the operation does not use it. */
  findUnusedPart?(row: Dependency, operation: OperationId, survey: Survey): UnusedPart | undefined;
  /** Names the real failure that the run stands for, such as 'a crash', and says what does not help against it. */
  imitates?(run: RunEvidence): string;
  /** Returns the remedy for a kind of weakness, if the detector's own would not help against this failure. */
  remedyFor?(kind: string): string | undefined;
  /** Returns remarks on effects that are no weakness. Each completes the sentence 'In this row, ...'. */
  notes?(run: RunEvidence): string[];
  /** Says when something happens, such as 'while `db` is silent'. */
  describe(row: Dependency): string;
  /** Names the failure after it has ended, such as 'the silence of `db`'. */
  describePast(row: Dependency): string;
}
