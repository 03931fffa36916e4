// What the course of `windtunnel resilience` needs from its surroundings: runs, files and a display.

import type { Resilience, Weakness } from '../../result/documents/resilience.ts';
import type { Variant } from '../../scenario/scenario.ts';
import type { Detection } from './detector.ts';
import type { RowMachine } from './scheduling/machine.ts';
import type { PlayOutcome } from './player.ts';
import type { Row } from './rows.ts';
import type { RowSelector } from './selector.ts';
import type { ResilienceTarget } from './variant.ts';

export type Matrix = Pick<
  Resilience,
  'survey' | 'problem' | 'operations' | 'operationCount' | 'leftOut' | 'leftOutRows' | 'rows' | 'notes' | 'questions'
>;

export interface Selections {
  /** The rows to run. Empty for all. */
  readonly only: readonly RowSelector[];
  readonly skip: readonly RowSelector[];
  readonly optional: readonly RowSelector[];
  readonly accept: readonly RowSelector[];
}

export interface ResilienceSession extends Selections {
  readonly target: ResilienceTarget;
  readonly signal: AbortSignal;
  /** The number of rows that may run side by side, if the user has chosen it. */
  readonly parallel: number | undefined;
  readonly machine: RowMachine;
  /** Runs a scenario in a new folder, whose path is relative to the result. */
  play(variant: Variant<string>, folder: string, durationMs: number): Promise<PlayOutcome>;
  /** Writes the scenario that repeats a weakness. */
  writeRepeat(variant: Variant<string>, file: string, row: Row, weakness: Detection): Promise<Weakness['repeat']>;
  onProgress(line: string): void;
  /** Called after the survey, and after each row. */
  onMatrix(matrix: Matrix): Promise<void>;
}
