// Chooses the results to compare. A commit may have several, such as one of `bench` and one of the team's application.

import type { Run } from '../../result/schema.ts';
import { readRecorded, type Recording } from '../formats/recording.ts';

type Result = Run | Recording;

/**
 * Returns one result for each side. It prefers results that have a scenario, or microbenchmarks, in common.
 * @param sides the paths that each side may mean, the preferred one first
 * @throws ResultError if a preferred result cannot be read
 */
export async function chooseResults(sides: readonly (readonly [string, ...string[]])[]): Promise<Result[]> {
  const preferred: Result[] = [];
  for (const [path] of sides) preferred.push(await readRecorded(path));
  const [base, ...heads] = preferred;
  if (heads.every((head) => isComparable(base, head))) return preferred;

  const candidates: Result[][] = [];
  for (const paths of sides) candidates.push(await readFinished(paths));
  for (const last of candidates.pop() ?? []) {
    const others = candidates.flatMap((own) => own.find((each) => isComparable(each, last)) ?? []);
    if (others.length === candidates.length) return [...others, last];
  }
  return preferred;
}

async function readFinished(paths: readonly string[]): Promise<Run[]> {
  const runs: Run[] = [];
  for (const path of paths) {
    const run = await readRecorded(path).catch(() => undefined);
    if (run !== undefined && run.schema !== 'foreign' && run.unfinished !== true) runs.push(run);
  }
  return runs;
}

function isComparable(one: Result | undefined, other: Result): boolean {
  if (one === undefined || one.schema === 'foreign' || other.schema === 'foreign') return true;
  return (
    (one.microbenchmarks.length > 0 && other.microbenchmarks.length > 0) ||
    one.scenarios.some(({ name }) => other.scenarios.some((each) => each.name === name))
  );
}
