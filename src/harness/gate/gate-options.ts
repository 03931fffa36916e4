// The options of one gate.

import type { ValidScenario } from '../scenario/valid-scenario.ts';
import type { PlayOptions } from '../compare/rounds/play-rounds.ts';
import type { AffectedOptions } from './trees/affected.ts';
import type { Tree, Trees } from './trees/trees.ts';
import type { Shard } from './shard.ts';
import type { CommonBenchmark } from './subjects/benchmarks/benchmarks.ts';
import type { Injection } from './subjects/benchmarks/injection.ts';
import type { GrowthOptions } from '../run/growth-pass.ts';
import type { VirtualMachine } from '../run/run-options.ts';

export interface FailingRequest {
  readonly operation: string;
  readonly reason: string;
}

/** Makes a gate one of the many comparisons of a bisection. Such a gate accepts no slowdown. */
export interface GateSearch extends Pick<PlayOptions, 'isEnough'> {
  /** A probe only plays rounds. To judge, the gate also makes trial runs, and to explain, it also looks for causes. */
  readonly purpose: 'probe' | 'judge' | 'explain';
  /** Absent while the two ends are compared. */
  readonly figure?: SearchedFigure;
  /** A folder that keeps installed packages for the other comparisons. */
  readonly installs: string;
  /** Changes the tree of a commit, before anything is installed. */
  readonly editTree: (tree: Tree) => Promise<void>;
}

export interface SearchedFigure {
  /** The id of its row. */
  readonly id: string;
  /** The only microbenchmark to measure. */
  readonly benchmark?: string;
  /** That benchmark as the two ends have it, so that a probe need not list the benchmarks. Absent if it has moved. */
  readonly listed?: CommonBenchmark | undefined;
  /** False for a count of a benchmark, which then gets no rounds. */
  readonly isTimed: boolean;
  /** Whether the rounds alone give the figure, so that nothing is counted or confirmed after them. */
  readonly isFromRounds: boolean;
}

export interface GateOptions extends Pick<PlayOptions, 'clock' | 'signal' | 'onProgress'>, Pick<AffectedOptions, 'onUse'> {
  /** How long the gate may measure. Default: `budgetFor`. */
  readonly budgetMs: number | undefined;
  /** Text that 'suite/name' of a benchmark must contain; undefined selects all. */
  readonly filter: string | undefined;
  /** Globs of benchmark files; undefined selects the default globs, and an empty list selects no file. */
  readonly patterns: readonly string[] | undefined;
  readonly scenarios: readonly ValidScenario[];
  /** Length of a scenario's turn of load. Default: chosen by its rate. */
  readonly turnMs?: number | undefined;
  /** Whether every round of a scenario starts both systems anew. Default: only where turns cannot be used. */
  readonly restart?: boolean | undefined;
  /** Whether scenarios end after their pass of single requests. */
  readonly countsOnly?: boolean | undefined;
  /** Ids or globs of the benchmarks to time, unless a count has risen. Default: all, whatever their counts. */
  readonly timed?: readonly string[] | undefined;
  /** Present if scenarios are also compared with more data. */
  readonly growth?: GrowthOptions | undefined;
  /** For a generated load: returns its scenario without some requests, or undefined if it cannot do without them. */
  readonly planWithout?: ((requests: readonly FailingRequest[]) => Promise<ValidScenario | undefined>) | undefined;
  /** Returns a scenario with BASE's version of its load. Undefined unless the commits differ in it. @throws ExpectedError */
  readonly findLoadOfBase?: (scenario: ValidScenario, trees: Trees) => Promise<ValidScenario | undefined>;
  /** Whether the load is no file of the commits, so that it may ask BASE for routes that only HEAD has. */
  readonly isLoadUnversioned?: boolean;
  /** Shell commands of other benchmark runners. */
  readonly commands?: readonly string[];
  /** Environment variables for HEAD's nodes in scenarios. Used to start nodes with known defects. */
  readonly headEnvironment?: ((node: string) => Readonly<Record<string, string>>) | undefined;
  /** Slowdown injected into every benchmark of HEAD. */
  readonly injection: Injection | undefined;
  readonly checkout: string;
  /** Shell command that runs in both trees before anything is measured. */
  readonly prepare: string | undefined;
  readonly base: string;
  /** The commit to judge. Undefined means the working tree. */
  readonly head: string | undefined;
  readonly seed: number;
  /**
   * Whether every metric with the verdict 'undecided' fails the gate. If false, such a metric passes when its rounds rule out a
   * large slowdown and do not suggest a small one.
   */
  readonly strict: boolean;
  /** Changes for the worse below this share count as the same. 1 is a factor of 2. */
  readonly minChange?: number | undefined;
  /** A request to a service may take this much more time or CPU time, whatever share that is. */
  readonly minChangeMs?: number | undefined;
  /** Paths of accepted.json and thresholds.json; the files may be missing. */
  readonly acceptedPath: string;
  readonly thresholdsPath: string;
  /** Whether the user gave `acceptedPath`, so that the file must exist. */
  readonly isAcceptedNamed?: boolean;
  /** Whether HEAD's benchmark files are also measured on the code of BASE. */
  readonly shareSuites: boolean;
  readonly profile: boolean;
  /** Whether synchronous benchmarks are judged by their instructions instead of their times. */
  readonly instructions?: boolean | undefined;
  /** Whether to measure also the benchmarks that use no changed file, and to go on after a regression. */
  readonly all?: boolean | undefined;
  /** The part of the benchmarks and scenarios to measure. Default: all. */
  readonly shard?: Shard | undefined;
  readonly search?: GateSearch;
  readonly command: readonly string[];
  readonly virtualMachine?: VirtualMachine;
  /** Receives notes for the user. */
  readonly onNote?: (note: string) => void;
}
