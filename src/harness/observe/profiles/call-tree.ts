// Adds up sampled stacks, and makes the hottest functions and the tree of a flame graph from them.

import { hideSecrets } from '../../../runtime/secrets.ts';
import { sum } from '../../../runtime/sum.ts';
import type { MemberProfile, ProfiledFunction } from '../../result/parts/members.ts';
import type { WeightedStack } from './samples.ts';

interface Call {
  readonly function: Counted;
  ms: number;
  readonly callees: Map<Counted, Call>;
}

interface Counted {
  readonly named: ProfiledFunction;
  selfMs: number;
  totalMs: number;
}

const MAX_HOTTEST = 15;
/** Limits of the stored tree. A flame graph could not show more. */
const MAX_CALLS = 1_500;
const DEEPEST = 100;
const SMALLEST_SHARE = 0.001;
const LONGEST_NAME = 200;

export class CallTree {
  readonly #functions = new Map<string, Counted>();
  readonly #roots = new Map<Counted, Call>();
  #busyMs = 0;

  static of(samples: readonly WeightedStack[]): CallTree {
    const tree = new CallTree();
    for (const [stack, own] of Map.groupBy(samples, (sample) => sample.stack))
      tree.add(
        stack,
        sum(own, ({ ms }) => ms),
      );
    return tree;
  }

  get isEmpty(): boolean {
    return this.#busyMs === 0;
  }

  /** Adds one sampled stack that took `ms` of CPU time. The outermost caller comes first in `stack`. */
  add(stack: readonly ProfiledFunction[], ms: number): void {
    if (stack.length === 0 || !(ms > 0)) return;
    this.#busyMs += ms;
    const functions = stack.map((named) => this.#countedOf(named));
    (functions.at(-1) as Counted).selfMs += ms;
    // A recursive function counts once.
    for (const each of new Set(functions)) each.totalMs += ms;
    let callees = this.#roots;
    for (const each of functions.slice(0, DEEPEST)) {
      const call = callees.getOrInsertComputed(each, () => ({ function: each, ms: 0, callees: new Map() }));
      call.ms += ms;
      callees = call.callees;
    }
  }

  summary(): Pick<MemberProfile, 'busyMs' | 'hottest' | 'functions' | 'stacks'> {
    const share = (ms: number) => Number((ms / this.#busyMs).toFixed(4));
    const hottest = [...this.#functions.values()]
      .filter(({ selfMs }) => selfMs > 0)
      .sort((a, b) => b.selfMs - a.selfMs)
      .slice(0, MAX_HOTTEST)
      .map(({ named, selfMs, totalMs }) => ({ ...showFunction(named), selfShare: share(selfMs), totalShare: share(totalMs) }));
    let smallestMs = this.#busyMs * SMALLEST_SHARE;
    let tree = this.#tree(smallestMs);
    while (tree.stacks.length > MAX_CALLS) tree = this.#tree((smallestMs *= 1.5));
    return { busyMs: Math.round(this.#busyMs), hottest, ...tree };
  }

  #tree(smallestMs: number): Pick<MemberProfile, 'functions' | 'stacks'> {
    const places = new Map<Counted, number>();
    const stacks: MemberProfile['stacks'] = [];
    const add = (calls: ReadonlyMap<Counted, Call>, caller: number): void => {
      for (const call of [...calls.values()].filter(({ ms }) => ms >= smallestMs).sort((a, b) => b.ms - a.ms)) {
        if (!places.has(call.function)) places.set(call.function, places.size);
        add(call.callees, stacks.push([caller, places.get(call.function) as number, Number(call.ms.toFixed(1))]) - 1);
      }
    };
    add(this.#roots, -1);
    return { functions: [...places.keys()].map(({ named }) => showFunction(named)), stacks };
  }

  #countedOf(named: ProfiledFunction): Counted {
    const key = `${named.name} ${named.file}:${named.line}`;
    return this.#functions.getOrInsert(key, { named, selfMs: 0, totalMs: 0 });
  }
}

/**
 * Hides secrets in a function's name and file, and truncates them. V8 names a regular expression by its source, which may be long
 * and contain anything.
 */
export function showFunction({ name, file, line, library }: ProfiledFunction): ProfiledFunction {
  return {
    name: hideSecrets(name).slice(0, LONGEST_NAME),
    ...(file !== undefined && { file: hideSecrets(file).slice(-LONGEST_NAME) }),
    ...(line !== undefined && { line }),
    ...(library !== undefined && { library: hideSecrets(library).slice(0, LONGEST_NAME) }),
  };
}
