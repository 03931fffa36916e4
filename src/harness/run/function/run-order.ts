// The input that `run()` sends to its child process, and the file in which the child returns the result.

import type { Duration } from '../../../runtime/duration.ts';
import type { Scenario, System } from '../../scenario/scenario.ts';

export interface RunOrder {
  /** The scenario to run. A string is a path, or the name of a scenario that comes with Windtunnel. */
  readonly scenario: Scenario<string, string> | string;
  readonly seed: number | undefined;
  readonly duration: Duration | undefined;
  readonly warmup: Duration | undefined;
  readonly system: System | undefined;
  readonly results: string;
}

/** Name of the copy of run.json in the child's temporary folder. */
export const RESULT_COPY = 'copy.json';
