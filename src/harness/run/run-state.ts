// The state of a run after each of its steps, which later steps and observers read.

import type { Agent } from '../load/generators/agents/agent.ts';
import type { Generators, Histories } from '../load/generators/generators.ts';
import type { CheckResult } from '../result/parts/judgements.ts';
import type { WarmUp } from '../result/parts/load-course.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import type { StartedSystem } from './started-system.ts';
import type { RunScenarioOptions } from './run-options.ts';
import type { Measured } from './scenario-result.ts';

export interface LaunchedRun extends StartedSystem {
  readonly scenario: ValidScenario;
  readonly options: RunScenarioOptions;
  /** Folder of the scenario's files. */
  readonly folder: string;
  readonly agents: readonly Agent[];
  readonly generators: Generators;
  readonly warmUp?: WarmUp | undefined;
}

export interface MeasuredRun extends LaunchedRun {
  readonly measured: Measured;
}

export interface StoppedRun extends MeasuredRun {
  /** `problem` says why there are no files. */
  readonly histories: Histories & { readonly problem?: string };
  /** The findings of `verify`, and of the assertions in `teardown`. */
  readonly checks: CheckResult[];
  readonly teardownProblem: string | undefined;
  readonly notes: readonly string[];
}

/** Whether the load ran as planned: neither Ctrl-C nor a failed generator has ended it. A threshold may have. */
export function isWhole({ options, generators }: LaunchedRun): boolean {
  return !options.signal.aborted && generators.failures.length === 0;
}
