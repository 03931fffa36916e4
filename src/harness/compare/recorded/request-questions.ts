// The questions of `compare` about requests: whether more of them fail, and whether their counts rose beyond the gate's limits.

import { EXIT } from '../../../runtime/exit-code.ts';
import { formatCount, formatShare } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Question } from '../../result/parts/questions.ts';
import { isDisturbed } from '../../result/parts/subjects.ts';
import { showFigure } from '../../result/shown-names.ts';
import { failsMuchMore } from '../figures/request-counts.ts';
import type { IdentifiedRow } from '../figures/row-figures.ts';
import { fisherGreater, type Share } from '../statistics/fisher.ts';
import type { RecordedCountRow } from '../../result/documents/recorded-rows.ts';

export const REQUEST_TOPIC = 'figure of a request';

/** Chance that an unchanged row is said to fail more. It is small, because a comparison may have hundreds of rows. */
const FALSE_ALARM_CHANCE = 0.001;

export interface RowPair {
  readonly base: IdentifiedRow;
  readonly head: IdentifiedRow;
  readonly counts: readonly RecordedCountRow[];
}

export interface RowConditions {
  /** Says how the set-ups of the two runs differ, if they do. */
  readonly differences: string | undefined;
  /** Whether the load rises until requests fail. */
  readonly seeksKnee: boolean;
}

/**
 * Totals repeat their rows, so they count only if all rows have held. They then show a new route that fails, or the calls of
 * requests that were never alone.
 */
export function askAboutRequests(rows: readonly RowPair[], conditions: RowConditions): Question[] {
  const ask = (row: RowPair): Question[] => row.counts.map((count) => askAboutCount(count, row, conditions));
  const hasRisen = ({ answer }: Question): boolean => answer === 'failed' || answer === 'not answered';
  const { named = [], totals = [] } = Object.groupBy(rows, ({ head }) => (head.name === undefined ? 'totals' : 'named'));
  const ofRows = named.flatMap(ask);
  if (ofRows.some(hasRisen)) return ofRows;
  return [...ofRows, ...totals.flatMap(ask).filter(hasRisen).slice(0, 1)];
}

function askAboutCount(count: RecordedCountRow, row: RowPair, { differences, seeksKnee }: RowConditions): Question {
  const { experiment, stored, figure: quantity } = count;
  const asked = { topic: REQUEST_TOPIC, name: `${experiment} ${stored.label ?? stored.row}`, figure: quantity };
  if (quantity === 'failures' && seeksKnee)
    return { ...asked, answer: 'outside the scope', reason: 'the load rises until it fails' };
  const rise = quantity === 'failures' ? describeMoreFailures(row) : describeRise(count);
  if (rise === undefined) return { ...asked, answer: 'held' };
  const reason = `${asked.name}: ${rise}`;
  if (differences === undefined || !mayFollowLoad(quantity, row.head))
    return { ...asked, answer: 'failed', exitCode: EXIT.regression, summary: 'regression', reason };
  const remedy = 'Record both results with the same load and flags.';
  return { ...asked, answer: 'not answered', reason: `${reason}, but the runs differ (${differences})`, remedy };
}

/** A heavier or longer load can overload a system, and leaves more data to read. Another mix of requests changes the totals. */
function mayFollowLoad(quantity: RecordedCountRow['figure'], { name, failed, count }: IdentifiedRow): boolean {
  if (quantity === 'failures') return failed < count;
  return name === undefined || quantity === 'rows' || quantity === 'response bytes';
}

function describeRise({ figure, verdict, base, head }: RecordedCountRow): string | undefined {
  if (verdict !== 'slower') return undefined;
  const show = (value: number): string => (value < 100 ? String(Number(value.toFixed(1))) : formatCount(Math.round(value)));
  return `the ${showFigure(figure)} of a request rose from ${show(base)} to ${show(head)}`;
}

function describeMoreFailures(row: RowPair): string | undefined {
  const base = countCalmFailures(row.base);
  const head = countCalmFailures(row.head);
  if (base.of === 0 || head.of === 0) return undefined;
  const before = base.hits / base.of;
  const after = head.hits / head.of;
  if (!failsMuchMore(100 * before, 100 * after) || fisherGreater(base, head) > FALSE_ALARM_CHANCE) return undefined;
  return `failures rose from ${formatShare(before)} to ${formatShare(after)}`;
}

/** Leaves out faults and their recovery, because one election more or less changes those failures severalfold. */
function countCalmFailures({ count, failed, cells }: IdentifiedRow): Share {
  const disturbed = cells.filter(isDisturbed);
  return {
    hits: failed - sum(disturbed, (cell) => (cell.outcome === 'ok' ? 0 : cell.count)),
    of: count - sum(disturbed, (cell) => cell.count),
  };
}
