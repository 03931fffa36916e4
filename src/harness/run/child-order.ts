// What a parent can ask of child-program.ts. An order is plain data, so a scenario with functions is loaded again from its file.

import type { Duration } from '../../runtime/duration.ts';
import { sourcePath } from '../../runtime/package-files.ts';
import type { LearnedRoutes } from '../result/routes/route-table.ts';
import type { Scenario, System } from '../scenario/scenario.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import type { RunScenarioOptions } from './run-options.ts';
import type { RunStage } from './stage.ts';

export const CHILD_PROGRAM: string = sourcePath('harness/run/child-program.ts');

/** A string is a path, or the name of a scenario that comes with Windtunnel. */
export type OrderedScenario = Scenario<string, string> | string;

/** A whole run, as `windtunnel run` makes it. The child ends with that command's exit code, and leaves `RESULT_COPY`. */
export interface RunOrder {
  readonly kind: 'run';
  readonly scenario: OrderedScenario;
  readonly seed: number | undefined;
  readonly duration: Duration | undefined;
  readonly warmup: Duration | undefined;
  readonly system: System | undefined;
  readonly results: string;
}

/** Name of the copy of run.json in the child's temporary folder. */
export const RESULT_COPY = 'copy.json';

/** One call of `runScenario`. The child's result is the `ScenarioResult`. */
export interface PassOrder {
  readonly kind: 'pass';
  readonly scenario: OrderedScenario;
  /** Replaces parts of the loaded scenario. */
  readonly changed?: Partial<ValidScenario>;
  /** Path of the module that defines the system. Default: the scenario keeps its own. */
  readonly systemFile?: string;
  readonly learned?: LearnedRoutes | undefined;
  /** The default of `folder` is the child's temporary folder. */
  readonly options: Partial<RunScenarioOptions> & Pick<RunScenarioOptions, 'seed'>;
}

/** A pass sends these to a parent that listens. After 'ready', the load waits for any message from that parent. */
export type PassMessage = { readonly type: 'ready' } | { readonly type: 'step'; readonly stage: RunStage };
