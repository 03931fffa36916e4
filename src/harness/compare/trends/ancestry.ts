// Orders results by the ancestry of their commits, and assigns them to branches.

import type { CommitGraph } from './commit-graph.ts';

export interface ResultOrigin {
  readonly startedAt: string;
  readonly commit?: string | undefined;
  /** The branch that was checked out. Absent for a detached HEAD, as in gates and many CI jobs. */
  readonly branch?: string | undefined;
  readonly dirty?: boolean | undefined;
}

export interface Placed<T> {
  readonly result: T;
  /** Undefined for the main branch. A branch without a recorded name is called after its latest measured commit. */
  readonly branch: string | undefined;
}

/** Sorts results, ancestors first. Results of one commit, and of commits that git does not know, keep their order in time. */
export function placeResults<T extends ResultOrigin>(results: readonly T[], graph: CommitGraph): Placed<T>[] {
  const hashOf = ({ commit = '' }: T) => graph.hashes.get(commit) ?? '';
  const ranks = new Map([...graph.parents.keys()].map((hash, rank) => [hash, rank]));
  const rankOf = (result: T) => ranks.get(hashOf(result)) ?? -1;
  const byTime = results.toSorted((a, b) => Date.parse(a.startedAt) - Date.parse(b.startedAt));
  const known = byTime.filter((each) => rankOf(each) >= 0).sort((a, b) => rankOf(a) - rankOf(b));
  let next = 0;
  const ordered = byTime.map((each) => (rankOf(each) >= 0 ? (known[next++] as T) : each));
  const mainLine = findMainLine(graph, new Set(known.map(hashOf)));
  const sideLines = nameSideLines(graph, known.map(hashOf).toReversed(), mainLine);
  const mainName = findMainName(known.length === 0 ? results : results.filter((each) => !sideLines.has(hashOf(each))));
  const branchOf = (result: T): string | undefined => {
    const { branch, dirty } = result;
    if (branch === undefined) return sideLines.get(hashOf(result));
    // Uncommitted changes belong to their branch, even if the branch has no commit of its own yet.
    return branch === mainName || (mainLine.has(hashOf(result)) && dirty !== true) ? undefined : branch;
  };
  return ordered.map((result) => ({ result, branch: branchOf(result) }));
}

/**
 * Returns the path through the main branch that has the most measured commits. First parents alone would not do, because the merge
 * that `git pull` makes has the main branch as its second parent.
 */
function findMainLine({ parents, mainTips }: CommitGraph, measured: ReadonlySet<string>): Set<string> {
  const counts = new Map<string, number>();
  const countOf = (hash = '') => counts.get(hash) ?? 0;
  const best = (hashes: readonly string[] = []) => hashes.toSorted((a, b) => countOf(b) - countOf(a))[0];
  for (const [hash, own] of parents) counts.set(hash, countOf(best(own)) + Number(measured.has(hash)));
  const line = new Set<string>();
  for (let hash = best(mainTips); hash !== undefined; hash = best(parents.get(hash))) line.add(hash);
  return line;
}

/** Maps each commit beside the main line to the short hash of the latest measured commit of its line. */
function nameSideLines(
  { parents }: CommitGraph,
  newestFirst: readonly string[],
  mainLine: ReadonlySet<string>,
): Map<string, string> {
  const names = new Map<string, string>();
  for (const tip of newestFirst) {
    let hash: string | undefined = tip;
    for (; hash !== undefined && !mainLine.has(hash) && !names.has(hash); hash = parents.get(hash)?.[0])
      names.set(hash, tip.slice(0, 7));
  }
  return names;
}

/** Returns 'main' or 'master' if a result has that branch, else the most frequent branch. */
function findMainName(results: readonly ResultOrigin[]): string {
  const byName = Map.groupBy(
    results.flatMap(({ branch }) => branch ?? []),
    (name) => name,
  );
  const [frequent] = [...byName.values()].sort((a, b) => b.length - a.length);
  return ['main', 'master'].find((name) => byName.has(name)) ?? frequent?.[0] ?? 'main';
}
