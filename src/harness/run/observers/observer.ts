// An observer watches one run, and contributes a part of its result. The steps of a run know only this interface.

import type { FaultsOutcome, PlannedFault } from '../../faults/scheduling/schedule.ts';
import type { DirectionCounters } from '../../links/rule.ts';
import type { OperationTrace } from '../../load/generators/generators.ts';
import type { GeneratorTracing } from '../../load/generators/protocol.ts';
import type { Ended } from '../../load/statistics/ended.ts';
import type { Listener, Recorder } from '../../load/statistics/recorder.ts';
import type { SpanLog } from '../../observe/findings/span-log.ts';
import type { RunMetrics, RunMetricsOptions } from '../../observe/metrics/run-metrics.ts';
import type { RunTimes } from '../../observe/resources/member-resources.ts';
import type { Phase } from '../../result/fields.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { LaunchContext } from '../../systems/system-kind.ts';
import type { LaunchedRun, MeasuredRun, StoppedRun } from '../run-state.ts';
import type { ResultParts } from '../scenario-result.ts';

/** The run calls the methods in the order in which they stand here. */
export interface Observer {
  readonly settings?: ObserverSettings;
  /** The system and the generators have started, and `setup` has not run yet. */
  attach?(run: LaunchedRun): Promise<void> | void;
  /** `setup` has run, and no observer watches yet, so an observer may send requests. */
  prepare?(run: LaunchedRun): Promise<void>;
  /** The load is about to begin. Slow work belongs here, because the scenario's clock has not started. */
  watch?(run: LaunchedRun, elapsedMs: () => number): Promise<LoadWatch> | LoadWatch;
  /** The load has ended, and the system is idle. All observers collect at once, so none may send requests. */
  collect?(run: MeasuredRun): Promise<void>;
  /** The data has been read back and verified, so an observer may send requests. `teardown` follows. */
  probe?(run: MeasuredRun): Promise<void>;
  /** `teardown` has run, so the system has no more work, and an observer may disturb it. It is stopped next. */
  beforeStop?(run: MeasuredRun): Promise<void>;
  /** The system has stopped. @param earlier the evidence of the observers before this one */
  finish?(run: StoppedRun, earlier: ObservedEvidence): Promise<Observation> | Observation;
}

/** The settings with which members and generators start. */
export interface ObserverSettings extends Pick<LaunchContext, 'tracing'> {
  readonly generatorTracing?: Omit<GeneratorTracing, 'seed'>;
}

/** Receives the events of the running load. */
export interface LoadWatch {
  readonly listeners?: readonly (Listener | undefined)[];
  /** Sources and readers of the run's metrics. */
  readonly metrics?: Partial<Pick<RunMetricsOptions, 'calls' | 'members' | 'readLinks' | 'onScrape'>>;
  begin?(load: WatchedLoad): void;
  traced?(event: Ended, trace: OperationTrace, phase: Phase): void;
  faultBegan?(): void;
  /** In a run for costs, resolves when the system has recovered from these faults, or when their recovery has ended. */
  awaitRecovery?(load: WatchedLoad, faults: FaultsOutcome['faults'], signal: AbortSignal): Promise<void>;
  /** Gets the network's counters whenever the run's metrics have read them. */
  networkRead?(counters: readonly DirectionCounters[]): void;
  /** Returns figures for the live page, and for the result of a run that is killed. */
  soFar?(times: RunTimes): Partial<ScenarioResult>;
  /** Watches end in the reverse of their order, also if the load has thrown. */
  end?(load: WatchedLoad): Promise<void>;
}

export interface WatchedLoad {
  readonly originMs: number;
  readonly startedWallMs: number;
  readonly plannedFaults: readonly PlannedFault[];
  readonly recorder: Recorder;
  readonly metrics: RunMetrics;
  readonly phase: () => Phase;
}

/** The data that thresholds and detectors read, but that the result does not hold. */
export interface ObservedEvidence extends Pick<ResultParts, 'calls' | 'ledger' | 'memberSeries' | 'resources'> {
  readonly spanLog?: SpanLog;
  /** The result of the survey's own system, to whose clock `calls` is then relative. */
  readonly surveyed?: ScenarioResult;
}

export interface Observation {
  readonly evidence?: ObservedEvidence;
  /** Returns the observer's part of the result. */
  readonly describe?: (result: ScenarioResult) => Promise<Partial<ScenarioResult>> | Partial<ScenarioResult>;
  /** Says which data is missing, and why. The run reads the notes after `describe`. */
  readonly notes?: Iterable<string>;
  /** Says which of the services' own telemetry was refused, and why. */
  readonly telemetryGaps?: readonly string[];
}
