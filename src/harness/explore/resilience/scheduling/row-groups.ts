// Groups the rows that share their runs, and orders the groups.

import { sum } from '../../../../runtime/sum.ts';
import type { RowPlan } from '../row-plan.ts';
import type { Row } from '../rows.ts';

/** Rows with the same faults, such as the restart of one dependency for each of its callers. */
export interface RowGroup {
  readonly rows: readonly [Row, ...Row[]];
  /** Expected duration of its first run. */
  readonly estimateMs: number;
}

/** @param overheadMs time that a run takes besides its load */
export function groupRows(rows: readonly Row[], plan: (row: Row) => RowPlan, overheadMs: number): RowGroup[] {
  const groups = Map.groupBy(rows, (row) => JSON.stringify([row.failure.name, plan(row).faults]));
  return [...groups.values()].map((same) => {
    const own = same as [Row, ...Row[]];
    return { rows: own, estimateMs: plan(own[0]).durationMs + overheadMs };
  });
}

/** The rows that show who uses a dependency come first, because other rows need their result. Then long rows come first, so that none ends late. */
export function orderSideBySide(groups: readonly RowGroup[]): RowGroup[] {
  const rank = ({ rows, estimateMs }: RowGroup): number =>
    rows[0].failure.whyUnused !== undefined ? Number.MAX_SAFE_INTEGER : estimateMs;
  return groups.toSorted((a, b) => rank(b) - rank(a));
}

/** Returns the time until the last group ends. @param gapMs least time between two starts side by side */
export function estimateTotalMs(groups: readonly RowGroup[], limit: number, gapMs: number): number {
  if (limit === 1) return sum(groups, ({ estimateMs }) => estimateMs);
  const ends: number[] = [];
  let startMs = -gapMs;
  for (const { estimateMs } of groups) {
    startMs = Math.max(startMs + gapMs, ends.toSorted((a, b) => b - a)[limit - 1] ?? 0);
    ends.push(startMs + estimateMs);
  }
  return Math.max(0, ...ends);
}
