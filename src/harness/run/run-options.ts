// The options of one scenario's run, and the progress that it reports.

import type { Clock } from '../../runtime/clock.ts';
import type { AgentsOptions } from '../load/generators/agents/agents.ts';
import type { GenerateOptions, GeneratorsOptions } from '../load/generators/generators.ts';
import type { RequestLog } from '../load/statistics/files/request-log.ts';
import type { Listener, RecorderSnapshot } from '../load/statistics/recorder.ts';
import type { CallAnalysis } from '../observe/calls/call-analysis.ts';
import type { MetricsSource, ListenAddress } from '../observe/metrics/metrics-server.ts';
import type { ScraperOptions } from '../observe/metrics/scraper.ts';
import type { Phase } from '../result/fields.ts';
import type { SurveyResult } from '../result/parts/survey.ts';
import type { ScenarioResult } from '../result/schema.ts';
import type { LaunchContext } from '../systems/system-kind.ts';
import type { KeptSystem } from './kept-system.ts';
import type { ProfilerGuard } from './profilers/profiler-guard.ts';
import type { HandedSystem, StartedSystem } from './started-system.ts';
import type { StepListener } from './stage.ts';
import type { ResourceAttributes } from '../../telemetry/readable-span.ts';
import type { TraceDestination } from '../../telemetry/trace-destination.ts';
import type { TurnRecovery } from '../faults/scheduling/in-turn.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import type { OutsideGuard } from '../systems/outside/outside-guard.ts';
import { RouteTable } from '../result/routes/route-table.ts';

export interface ScenarioProgress {
  readonly elapsedMs: number;
  readonly phase: Phase;
  /** Kind and target of the fault that is active now. */
  readonly fault: string | undefined;
  /** The member that the current fault is waiting for, if the system reports it. */
  readonly awaited?: string | undefined;
  readonly snapshot: RecorderSnapshot;
  /** Builds a result from everything known so far. This is slow: call it once a second at most. */
  readonly soFar: () => ScenarioResult;
}

export interface TraceOptions {
  /** Receives sampled traces while the load runs, and the kept traces after it. */
  readonly destination: TraceDestination | undefined;
  /** Whether the run has found the destination by itself. A system that was already running is then not asked to trace. */
  readonly isUnasked?: boolean;
  /** Share of the requests that are sampled, 0 to 1. */
  readonly sample: number;
  /** Describes the process that runs the load: see `resourceFrom`. */
  readonly resource: ResourceAttributes;
  /** Address of a page that shows a trace. {traceId} stands for the trace's id. */
  readonly page?: string | undefined;
  /** Additional addresses on which to receive OTLP, for services that the run does not start. */
  readonly receive?: readonly ListenAddress[] | undefined;
  /** Addresses to which the members of a kept system already send OTLP. */
  readonly receiveFromMembers?: readonly ListenAddress[] | undefined;
  /** Address of the Jaeger that has the system's spans. */
  readonly readFrom?: string | undefined;
}

/** Replaces the threads and the CPU clocks of this machine, so that a run can take place in virtual time. */
export interface VirtualMachine {
  /** The files in which the two commits of a gate differ. Default: none. */
  readonly changedFiles?: readonly string[];
  readonly startGenerator: NonNullable<GeneratorsOptions['startGenerator']>;
  /** Returns a function that gives the CPU time of each service since then. */
  readonly startCpuMeter: (system: StartedSystem['system']) => () => ReadonlyMap<string, number>;
}

/** The effort for the single operations of a cluster. A round has an idle period, and a batch of each kind of operation. */
export interface SingleOperationPlan {
  readonly rounds: number;
  readonly idleMs: number;
  /** The time of all batches of a round together. */
  readonly batchesMs: number;
  /** A batch ends after so many operations, because each may add data. */
  readonly maxOperations: number;
  /** An operation that takes longer is cut off. */
  readonly timeoutMs: number;
  /** No batch begins after this time, except in the first round. */
  readonly limitMs: number;
  /** Whether nobody reads what `teardown` asserts. Default false. */
  readonly mayPrecedeTeardown?: boolean;
}

export interface RunScenarioOptions {
  /**
   * Whether the run is there for its costs, and not for its times. The members' traffic is then counted wherever it can be, and each
   * fault waits until the system has recovered from the one before. The last recovery ends the load. Default false.
   */
  readonly isForCosts?: boolean | undefined;
  /** In a run for costs, lets a recovery end before the scenario's `recovery` once the system has recovered. Default: it does not. */
  readonly earlyRecovery?: Pick<TurnRecovery, 'minMs' | 'keepsRepeats'> | undefined;
  /** Default: a cluster gets no single operations after its load. */
  readonly singleOperations?: SingleOperationPlan | undefined;
  /** Runs that share a table give their routes the same names. Default: a new one. */
  readonly routeTable?: RouteTable | undefined;
  readonly virtualMachine?: VirtualMachine | undefined;
  readonly seed: number;
  /**
   * Gives the iterations other random numbers than those of other runs with this seed. Runs that may share a server need that, or
   * they would draw the same "unique" names. Default: the seed alone decides.
   */
  readonly drawStream?: string | undefined;
  readonly clock: Clock;
  /** When aborted, the load ends, and what has been measured becomes the result. */
  readonly signal: AbortSignal;
  /** Called every 100 ms while the load runs. */
  readonly onProgress: (progress: ScenarioProgress) => void;
  readonly onUtilization?: GenerateOptions['onUtilization'];
  /** Receives the source of the metrics to expose. The source keeps its last values after the load has ended. */
  readonly onMetrics?: (source: MetricsSource) => void;
  /** Receives every scrape of the harness and of the members. */
  readonly onScrape?: ScraperOptions['onScrape'];
  /** Receives every request. Default: requests are not logged. */
  readonly requests?: RequestLog | undefined;
  /** Gets the outcome of every arrival. */
  readonly listener?: Listener | undefined;
  /** Folder of run.json. Histories and logs go into a folder below it, named after the scenario. */
  readonly folder: string;
  /** Names the run in its spans. Default: the name of `folder`. */
  readonly runId?: string;
  readonly onStep: StepListener;
  readonly onNote?: LaunchContext['onNote'];
  /** Awaited when system and generators are ready. Delays the start of the scenario. */
  readonly beforeLoad?: () => Promise<void>;
  /** Returns extra environment variables for a member. Used to start deliberately faulty variants of a node. */
  readonly environment?: (member: string) => Readonly<Record<string, string>>;
  /** Tracing options. Default: nothing is traced. */
  readonly traces?: TraceOptions | undefined;
  /** Marks the system's processes. Systems that run at the same time need different ones. Default: scenario and seed. */
  readonly systemId?: string | undefined;
  /** Where the members send their spans if the run itself traces nothing. Default: nowhere. */
  readonly memberTracing?: LaunchContext['tracing'];
  /** Whether the caller reads the links' counters, so that `readCalls: false` must not remove them. Default false. */
  readonly keepsLinks?: boolean;
  /** Whether a threshold that held stands although a generator was late. Only for upper limits on response times. */
  readonly keepsHeldThresholds?: boolean;
  /** If given, the routes are surveyed before the load, and this function gets the record as soon as it is known. */
  readonly onSurvey?: ((survey: SurveyResult) => void) | undefined;
  /** Called after the survey. If it returns a scenario, fresh generators run the loads of that one on the same system. */
  readonly resizeLoads?: (() => ValidScenario | undefined) | undefined;
  /** Present if the run must not reach servers outside it. `signal` must then be the guard's. */
  readonly outsideGuard?: OutsideGuard | undefined;
  /** The survey that another system has had. Its calls become those of this run. */
  readonly surveyed?: SurveyPass | undefined;
  /** A system of this scenario that runs already, and that the run stops. Default: the run starts one. */
  readonly startedSystem?: HandedSystem | undefined;
  /** Keeps the system running after the run, and has it from an earlier run if there was one. Default: the run stops its system. */
  readonly keptSystem?: KeptSystem | undefined;
  /** Whether the system gets the profilers of a survey. Default: if `onSurvey` is given. */
  readonly isSurveyed?: boolean;
  /** Whether a system that is not surveyed gets agents that only count SQLite's statements. Default false. */
  readonly countsSqlite?: boolean;
  /** Gets the system as soon as it is ready. Its events tell of deaths even if the run then throws. */
  readonly onStart?: ((started: StartedSystem) => void) | undefined;
  /** Watches whether profilers change the system, and may refuse them. */
  readonly profilerGuard?: ProfilerGuard | undefined;
  /** Whether to take CPU profiles of the members during the load. Default false. */
  readonly profiles?: boolean | undefined;
  /** Path of the bin/windtunnel.js that starts node processes. Default: that of this package. */
  readonly program?: string | undefined;
  /** Base of the system's relative paths. Default: the folder of the scenario's file. */
  readonly systemFolder?: string | undefined;
  /** Machines that generate the load instead of this one. */
  readonly agents?: AgentsOptions | undefined;
  /** Prints the output of a k6 script's `handleSummary`. Without it, that function is not called, and --out writes nothing. */
  readonly print?: (text: string, stream: 'stdout' | 'stderr') => void;
  /** Limit for checking one history, milliseconds. Default 60,000. */
  readonly checkTimeLimitMs?: number | undefined;
}

/** The result and the calls of a survey that had a system of its own. */
export interface SurveyPass {
  readonly result: ScenarioResult;
  readonly calls: CallAnalysis | undefined;
}

/** Returns options with a table of routes that knows which routes the scenario's thresholds name. */
export function withRouteTable<Options extends RunScenarioOptions>(
  { thresholds, slugs = [] }: ValidScenario,
  options: Options,
): Options {
  const { routeTable = new RouteTable() } = options;
  routeTable.keepMentioned(thresholds.flatMap(({ selector }) => selector.tags.operation ?? []));
  routeTable.addSlugs(slugs);
  return { ...options, routeTable };
}
