// Decides which changes each benchmark of a file has met in its trial run on one side.

import type { Side } from '../subjects/benchmarks/paired-round.ts';
import type { CalledFunctions } from './call-coverage.ts';
import type { Exercised } from './exercise.ts';
import type { SourceChange } from './source-changes.ts';

/** The changes that a benchmark meets, each with its calls per millisecond. That is 0 for a set-up, for a rare call, or if it is unknown. */
export type ReachedChanges = ReadonlyMap<string, number>;

export interface UsedChange {
  readonly path: string;
  /** The module's path in the coverage. */
  readonly realPath: string;
  /** Undefined for a path that is no module of the project. */
  readonly source: SourceChange | undefined;
}

export interface BenchmarkReach {
  readonly changes: Map<string, number>;
  /** The changed paths that the benchmark may use in ways that no count of calls shows. */
  readonly unseen: string[];
  /** See `ExercisedBenchmark`. */
  readonly callMs: number;
}

export interface Reach {
  /** By the keys of the benchmarks that ran. */
  readonly byKey: ReadonlyMap<string, BenchmarkReach>;
  /** Modules that were used in a way that hides their functions. */
  readonly opaque: readonly string[];
  /** Modules in which a benchmark has called a change again and again. */
  readonly hot: readonly string[];
}

/** @param used the changed paths that the run has used in any way */
export function findReach(side: Side, { prepared, scripts, benchmarks }: Exercised, used: readonly UsedChange[]): Reach {
  const runs = benchmarks.map((run) => ({ ...run, changes: new Map<string, number>(), unseen: [] as string[] }));
  const opaque: string[] = [];
  const hot: string[] = [];
  for (const { path, realPath, source } of used) {
    const script = scripts[realPath];
    const counter = script === undefined ? undefined : source?.makeCounter(side, script);
    const count = (phase: CalledFunctions): Map<string, number> => counter?.(phase[realPath] ?? []) ?? new Map();
    if (counter === undefined) opaque.push(path);
    // Later benchmarks may use what a set-up has built. In a process of their own, they would build it themselves.
    const built = new Set(count(prepared).keys());
    for (const { setUp, calls, nearby, elapsedMs, hasHelpers, changes, unseen } of runs) {
      const repeated = count(calls);
      for (const name of count(setUp).keys()) if (!repeated.has(name)) built.add(name);
      const isHidden = counter === undefined || hasHelpers;
      if (isHidden || source?.changesExports === true) unseen.push(path);
      if (isHidden || source?.isFileWide === true) changes.set(path, 0);
      for (const name of [...built, ...count(nearby).keys()]) changes.set(name, 0);
      for (const [name, times] of repeated) changes.set(name, times / elapsedMs);
      if (repeated.size > 0) hot.push(path);
    }
  }
  return { byKey: new Map(runs.map((run) => [run.key, run])), opaque, hot };
}
