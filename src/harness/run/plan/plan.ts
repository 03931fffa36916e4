// Describes all that one run measures, and where its results go.

import type { AgentsSource } from '../../load/generators/agents/agents.ts';
import type { ListenAddress } from '../../observe/metrics/metrics-server.ts';
import type { Microbenchmark, ObserverCost, ScenarioResult } from '../../result/schema.ts';
import type { LoadFit } from '../passes.ts';
import type { TraceOptions } from '../run-options.ts';
import type { HandedSystem } from '../started-system.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { Report } from '../display/make-report.ts';
import type { GrowthOptions } from '../growth-pass.ts';
import type { MaxRateOptions } from '../max-rate/options.ts';
import type { LoadSize } from '../../result/parts/load-course.ts';

/** The run passes this to each part of a plan that its caller provides. */
export interface PartContext {
  readonly signal: AbortSignal;
  readonly onStep: (step: string) => void;
}

export interface MicroPlan {
  readonly isQuick?: boolean;
  readonly timeBudgetMs: number;
  readonly filter?: string;
  /** Globs of benchmark files in the working directory. Default: see `suiteFiles`. */
  readonly patterns?: readonly string[] | undefined;
}

export interface Plan {
  readonly profile?: string;
  readonly seed: number;
  readonly scenarios: readonly ValidScenario[];
  /** The system of the only scenario's survey, if the command has started it already. */
  readonly startedSystem?: HandedSystem | undefined;
  /** Chooses the size of the only scenario's timed pass. If absent, the scenario keeps its own. */
  readonly fit?: LoadFit | undefined;
  /** Size of the standard scenarios of `bench`. 'auto' fits each to the machine. If absent, scenarios run as they are. */
  readonly loadSize?: LoadSize | 'auto';
  /** Gets the results of the scenarios, after the summary is printed. */
  readonly onResults?: (results: readonly ScenarioResult[]) => void;
  /** Microbenchmark options. If absent, no microbenchmarks run. */
  readonly micro?: MicroPlan;
  /** Adds counted CPU instructions to the timed microbenchmarks. If absent, they are only timed. */
  readonly countInstructions?:
    | ((timed: readonly Microbenchmark[], context: PartContext) => Promise<Microbenchmark[]>)
    | undefined;
  /** Measures the cost of tracing, and yields it as far as it is known. If absent, that cost is not measured. */
  readonly measureObserverCost?: ((context: PartContext) => AsyncIterable<ObserverCost>) | undefined;
  readonly traces?: TraceOptions | undefined;
  /** Present if each scenario is also measured with more data. */
  readonly growth?: GrowthOptions | undefined;
  /** Present if each scenario is searched for the highest rate that it holds. */
  readonly maxRate?: MaxRateOptions | undefined;
  /** Notes on the inputs, which each scenario's result keeps. */
  readonly notes?: readonly string[];
  /** Whether to take CPU profiles of the members. */
  readonly profiles?: boolean;
  /** The parent of all result folders. */
  readonly results: string;
  /** Reports to make at the end, in addition to the summary and the HTML page. */
  readonly reports: readonly Report[];
  /** Agents that generate the load. If absent, this machine generates it. */
  readonly agents?: AgentsSource | undefined;
  /** Path of the request log. If absent, requests are not logged. */
  readonly requests?: string | undefined;
  /** Address at which the harness serves its own metrics. If absent, they are not served. */
  readonly metricsAddress?: ListenAddress | undefined;
  /**
   * URL of a Prometheus or collector to push metrics to. If absent, the metrics go to `windtunnel stack` if the stack is running.
   */
  readonly pushTo?: string | undefined;
  /** Port of the live page; 0 picks a free one. If absent, there is no live page. */
  readonly uiPort?: number | undefined;
  /** The command line to record in the result, without its secrets. Default: none. */
  readonly command?: readonly string[];
}
