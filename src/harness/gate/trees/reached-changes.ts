// Decides which changes each benchmark of a file has met in its trial run on one side.

import type { Side } from '../subjects/benchmarks/paired-round.ts';
import type { CalledFunctions } from './call-coverage.ts';
import type { Exercised } from './exercise.ts';
import type { SourceChange } from './source-changes.ts';

/** The changes that a benchmark meets, each with its calls per millisecond. That is 0 for a set-up, or if it is unknown. */
export type ReachedChanges = ReadonlyMap<string, number>;

export interface UsedChange {
  readonly path: string;
  /** The module's path in the coverage. */
  readonly realPath: string;
  /** Undefined for a path that is no module of the project. */
  readonly source: SourceChange | undefined;
}

export interface Reach {
  /** By the keys of the benchmarks that ran. */
  readonly byKey: ReadonlyMap<string, ReachedChanges>;
  /** Modules that were used in a way that hides their functions. */
  readonly opaque: readonly string[];
}

/** @param used the changed paths that the run has used in any way */
export function findReach(side: Side, { prepared, benchmarks }: Exercised, used: readonly UsedChange[]): Reach {
  const byKey = new Map(benchmarks.map(({ key }) => [key, new Map<string, number>()]));
  const opaque: string[] = [];
  const phases = [prepared, ...benchmarks.flatMap(({ setUp, calls }) => [setUp, calls])];
  for (const { path, realPath, source } of used) {
    const count = (phase: CalledFunctions) => source?.countCalls(side, phase[realPath] ?? []);
    const isVisible = phases.some((phase) => realPath in phase) && phases.every((phase) => count(phase) !== undefined);
    if (!isVisible) opaque.push(path);
    // Later benchmarks may use what a set-up has built. In a process of their own, they would build it themselves.
    const built = new Set(count(prepared)?.keys());
    for (const { key, setUp, calls, elapsedMs, hasHelpers } of benchmarks) {
      const reached = byKey.get(key);
      const repeated = count(calls) ?? new Map<string, number>();
      for (const name of count(setUp)?.keys() ?? []) if (!repeated.has(name)) built.add(name);
      if (!isVisible || hasHelpers || source?.isFileWide === true) reached?.set(path, 0);
      if (!isVisible) continue;
      for (const name of built) reached?.set(name, 0);
      for (const [name, times] of repeated) reached?.set(name, times / elapsedMs);
    }
  }
  return { byKey, opaque };
}
