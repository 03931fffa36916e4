// Chooses the results to compare. A commit may have several, such as one of `bench` and one of the team's application.

import { isAboutFailures } from '../../result/evidence.ts';
import type { Run } from '../../result/schema.ts';
import { readRecorded, type Recording } from '../formats/recording.ts';
import { configurationDifferences, loadOf } from './configurations.ts';

type Result = Run | Recording;

/** How well a result serves as the base of another one. */
const FIT = { nothingShared: 0, otherLoad: 1, tooManyFailures: 2, comparable: 3 } as const;

/**
 * Returns one result for each side. The last side gets its first result that shares anything with the others, even if it failed.
 * The other sides get the results that fit it best.
 * @param sides the paths that each side may mean, the preferred one first
 * @throws ResultError if a preferred result cannot be read
 */
export async function chooseResults(sides: readonly (readonly [string, ...string[]])[]): Promise<Result[]> {
  const preferred: Result[] = [];
  for (const [path] of sides) preferred.push(await readRecorded(path));
  const [base, ...heads] = preferred;
  if (heads.some(decidesExitCode) || heads.every((head) => fitOf(base, head) === FIT.comparable)) return preferred;

  const candidates: Result[][] = [];
  for (const paths of sides) candidates.push(await readFinished(paths));
  for (const last of candidates.pop() ?? []) {
    const others = candidates.flatMap((own) =>
      own
        .filter((each) => fitOf(each, last) > FIT.nothingShared)
        .sort((a, b) => fitOf(b, last) - fitOf(a, last))
        .slice(0, 1),
    );
    if (others.length === candidates.length) return [...others, last];
  }
  return preferred;
}

/** Such a result fails the comparison whatever its base is, so an older one must not replace it. */
function decidesExitCode(head: Result): boolean {
  return (
    head.schema !== 'foreign' &&
    (head.unfinished === true || head.scenarios.some(({ verdicts }) => verdicts.correct === 'violated'))
  );
}

async function readFinished(paths: readonly string[]): Promise<Run[]> {
  const runs: Run[] = [];
  for (const path of paths) {
    const run = await readRecorded(path).catch(() => undefined);
    if (run !== undefined && run.schema !== 'foreign' && run.unfinished !== true) runs.push(run);
  }
  return runs;
}

function fitOf(base: Result | undefined, head: Result): number {
  if (base === undefined || base.schema === 'foreign' || head.schema === 'foreign') return FIT.comparable;
  if (base.microbenchmarks.length > 0 && head.microbenchmarks.length > 0) return FIT.comparable;
  const fits = base.scenarios.map((own): number => {
    const other = head.scenarios.find(({ name }) => name === own.name);
    if (other === undefined) return FIT.nothingShared;
    if (configurationDifferences(loadOf(own), loadOf(other)).length > 0) return FIT.otherLoad;
    const hasFailed = own.status !== 'complete' || own.thresholds.some((each) => !each.passed && isAboutFailures(each));
    return hasFailed ? FIT.tooManyFailures : FIT.comparable;
  });
  return Math.max(FIT.nothingShared, ...fits);
}
