// Selects the changes in a history that `history --since` fails on.

import { medianOf } from '../../../runtime/median.ts';
import type { Trend, Trends } from '../../result/documents/trends.ts';
import { judgeRecordedCost } from '../figures/cost-rule.ts';
import { compareRecorded, type RecordedChange } from '../figures/request-counts.ts';
import type { RecordedVerdict } from '../../result/documents/recorded-rows.ts';

/** Smaller steps of measured values do not count, because among many series some always show one by chance. */
const MIN_WORSENING = 1.1;

/** @param isRecent whether a commit, as a result records it, is in the range of interest */
export function findRegressions(
  series: readonly Trend[],
  isRecent: (commit: string) => boolean,
): NonNullable<Trends['since']>['regressions'] {
  return series.flatMap((trend, index) =>
    (trend.changes ?? []).flatMap(({ at }, change) => {
      const commit = trend.points[at]?.commit;
      return judgeStep(trend, change) === 'slower' && commit !== undefined && isRecent(commit) ? [{ series: index, change }] : [];
    }),
  );
}

/** @param change an index into the changes of the series */
export function judgeStep(trend: Trend, change: number): RecordedVerdict {
  const { better, unit, tolerance = 0 } = trend;
  if (trend.cost !== undefined) return judgeRecordedCost(trend.cost, ...levelsAround(trend, change));
  const counted = compareStep(trend, change);
  if (counted !== undefined) return counted.verdict;
  const ratio = trend.changes?.[change]?.ratio ?? 1;
  const worsening = better === 'lower' ? ratio : 1 / ratio;
  const limit = unit === 'per operation' ? 1 + tolerance : MIN_WORSENING;
  if (worsening > limit) return 'slower';
  return worsening < 1 / limit ? 'faster' : 'same';
}

/** Compares the requests before and after a change, as far as the neighbouring changes. Undefined unless the series counts them. */
export function compareStep({ quantity, points, changes = [] }: Trend, change: number): RecordedChange | undefined {
  const select = (stretch: number): Trend['points'] => points.slice(changes[stretch - 1]?.at, changes[stretch]?.at);
  return quantity && compareRecorded(quantity, select(change), select(change + 1));
}

/** Returns the medians before and after a change, as far as the neighbouring changes. An exact level is its first point. */
export function levelsAround(trend: Trend, change: number): [before: number, after: number] {
  const { points, changes = [], exact } = trend;
  const counted = compareStep(trend, change);
  if (counted !== undefined) return [counted.base, counted.head];
  const level = (stretch: number): number => {
    const values = points.slice(changes[stretch - 1]?.at, changes[stretch]?.at).map(({ value }) => value);
    return medianOf(exact === true ? values.slice(0, 1) : values);
  };
  return [level(change), level(change + 1)];
}
