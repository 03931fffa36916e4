// Finds the functions in which two versions of a module differ, and tells which of them a benchmark has run.

import { join } from 'node:path';
import type { Side } from '../subjects/benchmarks/paired-round.ts';
import type { CalledFunction } from './call-coverage.ts';
import type { ChangedPath } from './changed-files.ts';
import type { TextRange } from './nearby-functions.ts';
import {
  readScriptFunctions,
  readSourceModule,
  type SourceBranch,
  type SourceFunction,
  type SourceModule,
} from './source-functions.ts';

/** Returns how often each change was run, by its name. A file-wide change is named by its path, and run by any function. */
export type CallCounter = (called: readonly CalledFunction[]) => Map<string, number>;

export class SourceChange {
  readonly path: string;
  /** Whether the change may affect all code that loads the module: a constant, an import or a type differs. */
  readonly isFileWide: boolean;
  /** Whether other modules can use a changed value without a call that the gate could see. */
  readonly changesExports: boolean;
  readonly #modules: Readonly<Record<Side, SourceModule | undefined>>;
  readonly #changed: Readonly<Record<Side, readonly SourceFunction[]>>;
  /** The changed functions and branches of HEAD that a trial run has run, or may have run unseen. */
  readonly #ran = new Set<SourceFunction | SourceBranch>();

  /** @param folders the trees of both commits */
  constructor(changed: ChangedPath, folders: Readonly<Record<Side, string>>) {
    const read = (side: Side): SourceModule | undefined =>
      changed[side]?.isFile() === true ? readSourceModule(join(folders[side], changed.path)) : undefined;
    const base = read('base');
    const head = read('head');
    this.path = changed.path;
    this.#modules = { base, head };
    this.#changed = { base: findOwnFunctions(base, head), head: findOwnFunctions(head, base) };
    this.isFileWide = base?.topLevel !== head?.topLevel || this.#changed.base.length + this.#changed.head.length === 0;
    this.changesExports = base !== undefined && head !== undefined && base.exportedValues !== head.exportedValues;
  }

  /** Returns the names of the functions that HEAD has changed or added, such as 'Sessions.flush'. */
  listChangedNames(): string[] {
    return this.#changed.head.map(({ name }) => name);
  }

  /** Names the functions that HEAD has changed or added and no counter has seen, and such branches of the other ones. */
  listUnreached(): string[] {
    const { base, head } = this.#modules;
    if (head === undefined) return [];
    const unreached: string[] = [];
    for (const each of this.#changed.head) {
      if (!this.#ran.has(each)) {
        unreached.push(this.#name(each));
        continue;
      }
      const former = base?.functions.filter(({ name }) => name === each.name).flatMap(({ branches }) => branches) ?? [];
      const unchanged = new Set(former.map(({ node }) => base?.fingerprint(node)));
      let namedUntil = 0;
      for (const branch of each.branches) {
        const { node } = branch;
        if (this.#ran.has(branch) || node.start < namedUntil || unchanged.has(head.fingerprint(node))) continue;
        unreached.push(`a branch of ${each.name} (${this.path}:${head.findLine(node.start)})`);
        namedUntil = node.end;
      }
    }
    return unreached;
  }

  /**
   * Returns a counter for the calls in a script. A tool such as Vite moves the code of a module, but keeps the names of its
   * functions and the order of their branches. Undefined if the script lacks the name of a changed function.
   * @param script the JavaScript that ran for this module
   */
  makeCounter(side: Side, script: string): CallCounter | undefined {
    const running = this.#modules[side] && readScriptFunctions(script);
    if (running === undefined) return undefined;
    const changed = Map.groupBy(this.#changed[side], ({ name }) => name);
    if (![...changed.keys()].every((name) => running.some((each) => each.name === name))) return undefined;
    return (called) => {
      const counts = new Map<string, number>();
      const add = (name: string, calls: number): void => void counts.set(name, Math.max(calls, counts.get(name) ?? calls));
      for (const call of called) {
        const owner = running.findLast((each) => contains(each, call));
        // A function that did not run may call any of those inside it.
        const reached = running.filter((each) => each === owner || (call.calls === 0 && contains(call, each)));
        for (const each of reached)
          for (const source of changed.get(each.name) ?? []) {
            add(this.#name(source), call.calls);
            if (call.calls > 0) this.#markRun(source, each, call);
          }
        if (this.isFileWide) add(this.path, call.calls);
      }
      return counts;
    };
  }

  #markRun(source: SourceFunction, running: SourceFunction, { end, skipped = [] }: CalledFunction): void {
    this.#ran.add(source);
    const isAligned = source.branches.length === running.branches.length;
    for (const [at, branch] of source.branches.entries()) {
      const own = isAligned ? running.branches[at] : undefined;
      const hasRun = own === undefined || (own.functionEnd === end && !skipped.some((range) => contains(range, own.node)));
      if (hasRun) this.#ran.add(branch);
    }
  }

  #name({ name }: SourceFunction): string {
    return `${name} (${this.path})`;
  }
}

function contains(outer: TextRange, inner: TextRange): boolean {
  return outer.start <= inner.start && inner.end <= outer.end;
}

/** Returns the functions of `one` that `other` does not have in the same form. Functions of one name are matched in order. */
function findOwnFunctions(one: SourceModule | undefined, other: SourceModule | undefined): SourceFunction[] {
  const others = Map.groupBy(other?.functions ?? [], ({ name }) => name);
  return (one?.functions ?? []).filter(({ name, node }) => {
    const match = others.get(name)?.shift();
    return match === undefined || other?.fingerprint(match.node) !== one?.fingerprint(node);
  });
}
