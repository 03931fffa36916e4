// The options of one sweep.

import type { Clock } from '../../runtime/clock.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import type { Setting, SweepVariant } from './variants.ts';

/** A scenario, as `windtunnel run` takes it. */
export interface SweptScenario {
  readonly name: string;
  /** The arguments of `run`. */
  readonly args: readonly string[];
  /** Duration of the load. */
  readonly loadMs: number;
}

export interface SweepOptions {
  /** The folder in which the command was started. */
  readonly checkout: string;
  /** With values that are free of secrets. */
  readonly settings: readonly Setting[];
  readonly variants: readonly SweepVariant[];
  /** Globs of benchmark files; undefined selects the default globs, and an empty list selects no file. */
  readonly patterns: readonly string[] | undefined;
  /** Text that the name of a benchmark must contain. */
  readonly filter: string | undefined;
  readonly commands: readonly string[];
  readonly scenarios: readonly SweptScenario[];
  /** The scenarios as the working tree has them, where they could be loaded. They say which packages a commit needs. */
  readonly loadedScenarios: readonly ValidScenario[];
  /** The files that describe the loads. Every commit gets those of the working tree. */
  readonly loadFiles: readonly string[];
  /** Set if only these files can pass a variable on, as with containers. */
  readonly readers: readonly string[] | undefined;
  readonly findsMaxRate: boolean;
  /** Shell command that runs in a copy of the project for each variant. */
  readonly prepare: string | undefined;
  /** A fixed number of rounds. Default: until the table is settled. */
  readonly rounds: number | undefined;
  /** No round begins after this time. */
  readonly budgetMs: number | undefined;
  /** The folder of all results. */
  readonly results: string;
  readonly seed: number;
  readonly command: readonly string[];
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onStep: (step: string) => void;
  readonly onNote: (note: string) => void;
}
