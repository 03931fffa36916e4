// Pairs the scenarios and benchmarks of two sides. A commit may have several results, such as one of `run` and one of `micro`.

import type { Microbenchmark, Run, ScenarioResult } from '../../result/schema.ts';
import { configurationDifferences, findLinkedSide, loadOf } from './configurations.ts';
import { findFlaw } from './scenarios.ts';

export interface ComparedSide {
  /** The newest first. */
  readonly runs: readonly [Run, ...Run[]];
  /** Whether the user named a commit, and not one result. */
  readonly isCommit?: boolean;
  readonly unreadable?: readonly { readonly path: string; readonly reason: string }[];
}

/** A scenario or a benchmark, with the result that it is from. */
export type FromRun<T> = T & { readonly run: Run };

export interface Paired<T> {
  readonly name: string;
  readonly base: FromRun<T> | undefined;
  readonly head: FromRun<T> | undefined;
}

export function isViolated({ verdicts }: ScenarioResult): boolean {
  return verdicts.correct === 'violated' || verdicts.nodes === 'violated';
}

/** BASE contributes the run that fits HEAD's best: one with the same set-up, and then one with sound times. */
export function pairScenarios(base: ComparedSide, head: ComparedSide): Paired<ScenarioResult>[] {
  const list = ({ scenarios }: Run): Map<string, ScenarioResult> => byName(scenarios, ({ name }) => name);
  return collect(base, head, list).map(({ name, before, after }) => {
    const chosen = chooseHead(before, after);
    const alike = before.filter((each) => chosen !== undefined && hasSameSetUp(each, chosen));
    const candidates = alike.length > 0 ? alike : before;
    return { name, base: candidates.find(isSound) ?? candidates[0], head: chosen };
  });
}

/** A later run of the same code does not undo a violation, and an earlier run does not replace one that failed. */
function chooseHead<T extends FromRun<ScenarioResult>>(before: readonly T[], after: readonly T[]): T | undefined {
  const [newest] = after;
  // Runs with uncommitted changes may each have run other code.
  if (newest === undefined || newest.run.environment.git?.dirty === true) return newest;
  const fitting = isSound(newest) ? after.find((each) => before.some((other) => hasSameSetUp(other, each))) : undefined;
  return after.find(isViolated) ?? fitting ?? newest;
}

function isSound(scenario: ScenarioResult): boolean {
  return scenario.verdicts.correct !== 'unknown' && findFlaw(scenario, 'BASE') === undefined;
}

function hasSameSetUp(base: ScenarioResult, head: ScenarioResult): boolean {
  return findLinkedSide(base, head) === undefined && configurationDifferences(loadOf(base), loadOf(head)).length === 0;
}

/** Takes the newest run of each benchmark. One with counted instructions is preferred, because it has all other figures too. */
export function pairMicrobenchmarks(base: ComparedSide, head: ComparedSide): Paired<Microbenchmark>[] {
  const list = ({ microbenchmarks }: Run): Map<string, Microbenchmark> => byName(microbenchmarks, ({ id }) => id);
  const isCounted = ({ instructions, run }: FromRun<Microbenchmark>): boolean =>
    instructions !== undefined && run.environment.git?.dirty !== true;
  return collect(base, head, list).map(({ name, before, after }) => ({
    name,
    base: before.find(isCounted) ?? before.find(({ status }) => status === 'ok') ?? before[0],
    head: after.find(isCounted) ?? after[0],
  }));
}

function collect<T>(
  base: ComparedSide,
  head: ComparedSide,
  list: (run: Run) => Map<string, T>,
): { name: string; before: FromRun<T>[]; after: FromRun<T>[] }[] {
  const listAll = ({ runs }: ComparedSide, isBase: boolean) =>
    runs.flatMap((run) => [...list(run)].map(([name, item]) => ({ name, isBase, item: { ...item, run } })));
  return [...Map.groupBy([...listAll(base, true), ...listAll(head, false)], ({ name }) => name)].map(([name, all]) => ({
    name,
    before: all.filter(({ isBase }) => isBase).map(({ item }) => item),
    after: all.filter(({ isBase }) => !isBase).map(({ item }) => item),
  }));
}

/** Repeated names are numbered, so that they are paired in order. */
export function byName<T>(all: readonly T[], nameOf: (each: T) => string): Map<string, T> {
  const seen = new Map<string, number>();
  return new Map(
    all.map((each) => {
      const name = nameOf(each);
      const number = (seen.get(name) ?? 0) + 1;
      seen.set(name, number);
      return [number === 1 ? name : `${name} (${number})`, each];
    }),
  );
}

export function splitPairs<T>(pairs: readonly { name: string; base: T | undefined; head: T | undefined }[]): {
  both: (readonly [T, T])[];
  onlyInBase: string[];
  onlyInHead: string[];
} {
  return {
    both: pairs.flatMap(({ base, head }) => (base === undefined || head === undefined ? [] : [[base, head] as const])),
    onlyInBase: pairs.flatMap(({ name, head }) => (head === undefined ? name : [])),
    onlyInHead: pairs.flatMap(({ name, base }) => (base === undefined ? name : [])),
  };
}
