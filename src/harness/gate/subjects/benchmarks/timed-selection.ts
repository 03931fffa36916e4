// Applies --timed, with which a quick gate times a few benchmarks, and judges the others by their counts alone.

import { matchesThreshold } from '../../lists/thresholds.ts';
import { BenchmarkProcessError } from './benchmark-process.ts';
import type { BenchmarkList, CommonBenchmark } from './benchmarks.ts';

/** @param timed ids or globs; undefined selects all that have an operation */
export function isTimedBy(
  timed: readonly string[] | undefined,
  { id, isCountOnly }: Pick<CommonBenchmark, 'id' | 'isCountOnly'>,
): boolean {
  return isCountOnly !== true && (timed?.some((benchmark) => matchesThreshold(id, { benchmark })) ?? true);
}

/** @throws BenchmarkProcessError for an entry that selects nothing, because its benchmark would go untimed unnoticed */
export function checkTimed(
  timed: readonly string[],
  { both, added, broken }: Pick<BenchmarkList, 'both' | 'added' | 'broken'>,
): void {
  // The benchmarks of a broken file are unknown, and the gate reports that file.
  if (broken.length > 0) return;
  const all = [...both, ...added.map((id) => ({ id }))];
  const stray = timed.find((entry) => !all.some((each) => isTimedBy([entry], each)));
  if (stray !== undefined)
    throw new BenchmarkProcessError(
      `--timed '${stray}' matches no selected benchmark that can be timed. Give a whole id such as 'orders/total', or a glob such as 'orders/*'`,
    );
}
