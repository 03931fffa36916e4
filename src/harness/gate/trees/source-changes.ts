// Finds the functions in which two versions of a module differ, and tells which of them a benchmark has run.

import { join } from 'node:path';
import type { Side } from '../subjects/benchmarks/paired-round.ts';
import type { CalledFunction } from './call-coverage.ts';
import type { ChangedPath } from './changed-files.ts';
import { readSourceModule, type SourceFunction, type SourceModule } from './source-functions.ts';

export class SourceChange {
  readonly path: string;
  /** Whether the change may affect all code that loads the module: a constant, an import or a type differs. */
  readonly isFileWide: boolean;
  readonly #modules: Readonly<Record<Side, SourceModule | undefined>>;
  readonly #changed: Readonly<Record<Side, ReadonlySet<SourceFunction>>>;

  /** @param folders the trees of both commits */
  constructor(changed: ChangedPath, folders: Readonly<Record<Side, string>>) {
    const read = (side: Side): SourceModule | undefined =>
      changed[side]?.isFile() === true ? readSourceModule(join(folders[side], changed.path)) : undefined;
    const base = read('base');
    const head = read('head');
    this.path = changed.path;
    this.#modules = { base, head };
    this.#changed = { base: findOwnFunctions(base, head), head: findOwnFunctions(head, base) };
    this.isFileWide = base?.topLevel !== head?.topLevel || this.#changed.base.size + this.#changed.head.size === 0;
  }

  /** Returns the names of the functions that HEAD has changed or added. */
  listChangedFunctions(): string[] {
    return [...this.#changed.head].map((each) => this.#name(each));
  }

  /**
   * Returns how often each change was run, by its name. A file-wide change is named by its path, and run by any function of the
   * file. Undefined if the code that ran is not the file's, because a tool has transformed it.
   */
  countCalls(side: Side, called: readonly CalledFunction[]): Map<string, number> | undefined {
    const module = this.#modules[side];
    if (module === undefined || called.some(({ end }) => !module.ends.has(end))) return undefined;
    const counts = new Map<string, number>();
    const add = (name: string, calls: number): void => void counts.set(name, Math.max(calls, counts.get(name) ?? calls));
    for (const { start, end, calls } of called) {
      const owner = module.functions.findLast((each) => each.start <= start && end <= each.end);
      if (owner !== undefined && this.#changed[side].has(owner)) add(this.#name(owner), calls);
      if (this.isFileWide) add(this.path, calls);
    }
    return counts;
  }

  #name({ name }: SourceFunction): string {
    return `${name} (${this.path})`;
  }
}

/** Returns the functions of `one` that `other` does not have in the same form. Functions of one name are matched in order. */
function findOwnFunctions(one: SourceModule | undefined, other: SourceModule | undefined): Set<SourceFunction> {
  const others = Map.groupBy(other?.functions ?? [], ({ name }) => name);
  return new Set(one?.functions.filter(({ name, fingerprint }) => others.get(name)?.shift()?.fingerprint !== fingerprint));
}
