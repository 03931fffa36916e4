// The interface through which a run shows its progress, its summary and its messages.

import type { Run } from '../../result/schema.ts';
import type { ScenarioProgress } from '../run-options.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { Report, ResultPaths } from './make-report.ts';

export type OutputStream = 'stdout' | 'stderr';

export interface RunDisplay {
  /** Called once, when the plan is checked and the measurement begins. */
  openProgress(): ProgressDisplay;
  /** @param asked the report that the user chose as the summary, if any */
  summarise(run: Run, paths: ResultPaths, asked: Report | undefined, stream: OutputStream): Promise<void>;
  printLine(line: string, stream: OutputStream): void;
  /** Reports a problem that does not end the run. */
  readonly warn: (message: string) => void;
}

export interface ProgressDisplay {
  /** Shows a line that stays. */
  note(text: string): void;
  /** Shows the current step. `share` is how much of it is done, from 0 to 1. */
  step(text: string, share?: number): void;
  beginLoad(scenario: ValidScenario): void;
  updateLoad(progress: ScenarioProgress): void;
  /** Removes the current step or load. May be called at any time. */
  end(): void;
}
