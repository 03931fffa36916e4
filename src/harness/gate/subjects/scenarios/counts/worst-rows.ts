// Chooses among rows with the same id. A route's loops share one, and so do its links to one service, and the routes of a worker.

import { known } from '../../../../../runtime/assert.ts';
import { selectLargest } from '../../../../compare/figures/count-rule.ts';
import { type GateRow, findRatio, isMeasured, type JudgedRow, type RowVerdict } from '../../../../result/documents/rows.ts';

const WORST_FIRST: readonly RowVerdict[] = ['slower', 'undecided', 'faster', 'same'];

/** Whether a row of counts shows a rise beyond its limit, be it certain or not. */
export function isFlagged({ verdict }: GateRow): boolean {
  return verdict === 'slower' || verdict === 'undecided';
}

/** The worst row of each id stands for all, and gets their largest causes too. */
export function selectWorstOfEach<Row extends JudgedRow>(rows: readonly Row[]): Row[] {
  return [...Map.groupBy(rows, ({ id }) => id).values()].map(selectWorst);
}

function selectWorst<Row extends JudgedRow>(rows: readonly Row[]): Row {
  const rank = ({ verdict }: Row): number => WORST_FIRST.indexOf(verdict);
  const size = (row: Row): number => (isMeasured(row) ? (findRatio(row) ?? 1) : 1);
  const worst = known(rows.toSorted((a, b) => rank(a) - rank(b) || size(b) - size(a))[0], 'an id has a row');
  if (!isMeasured(worst) || worst.causes === undefined) return worst;
  const causes = [...worst.causes, ...selectLargest(rows.flatMap((row) => (isMeasured(row) ? (row.causes ?? []) : [])))];
  return { ...worst, causes: [...new Map(causes.map((cause) => [JSON.stringify(cause), cause])).values()] };
}
