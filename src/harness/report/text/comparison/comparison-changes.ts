// Describes the rows of a comparison as changes.

import { CLOSELY } from '../../../compare/recorded/judge.ts';
import { type Comparison, type CountComparison, perOperation } from '../../../result/documents/comparison.ts';
import { byImportance, type Change, findLargest, QUANTITY_WORDS } from './change.ts';
import { isIncomparable, looksDifferent, looksMuchSlower, nameRow, noteOnTime, ratioIntervalText } from './comparison-format.ts';
import type { RecordedRow, RecordedTimeRow, SurveyRow } from '../../../result/documents/recorded-rows.ts';
import { describeRow } from './describe-row.ts';

const COUNT_DIRECTIONS = { more: 'worse', fewer: 'better', same: 'none', undecided: 'open' } as const;

/** A survey's time that has changed by this factor is shown, even if it is undecided. */
const SHOWN_FACTOR = 2;

/** Returns the counts and the times of requests and benchmarks. A request has its scenario's name only if there are several. */
export function comparisonChanges(comparison: Comparison, among: readonly Comparison[] = [comparison]): Change[] {
  const { measurements, requests = [], cluster = [], survey = [] } = comparison;
  const names = among.flatMap((each) => [...each.measurements, ...(each.requests ?? [])]).map(({ experiment }) => experiment);
  const isAlone = new Set(names).size === 1;
  const describe = <Row extends RecordedRow>(row: Row) => ({
    ...describeRow(row),
    name: nameRow(row, isAlone),
    figure: row.figure,
  });
  const times = measurements.map((row) => ({
    ...foldUnless(isWorthShowing(row), describe(row)),
    statistics: { interval: ratioIntervalText(row.ratioInterval) },
    note: noteOnTime(row),
  }));
  // The tail of a request is no news if a lower percentile has the same verdict, and rose about as much. Those come first.
  const isRepeated = ({ row, name, word, ratio = 1 }: (typeof times)[number], at: number): boolean =>
    row.part !== undefined &&
    times
      .slice(0, at)
      .some((lower) => !lower.isFolded && lower.name === name && lower.word === word && ratio < CLOSELY * (lower.ratio ?? 1));
  return [
    ...requests.map((row) => ({
      ...foldUnless(row.verdict !== 'same' || row.hasMoved === true, describe(row)),
      figure: QUANTITY_WORDS[row.figure].figure,
    })),
    ...survey.map((row) => foldUnless(isLargeInSurvey(row), describe(row))),
    ...cluster.map((row) => ({ ...foldUnless(row.verdict !== 'same', describe(row)), isDoubtful: row.reason !== undefined })),
    ...times.map((each, at) => ({ ...each, isFolded: each.isFolded || isRepeated(each, at) })),
  ];
}

function foldUnless<Each extends Pick<Change, 'direction'>>(isShown: boolean, change: Each): Each & Pick<Change, 'isFolded'> {
  return isShown ? { ...change, isFolded: false } : { ...change, direction: 'none', isFolded: true };
}

function isWorthShowing(row: RecordedTimeRow): boolean {
  if (row.verdict === 'undecided') return looksMuchSlower(row) || looksDifferent(row);
  return row.verdict !== 'same';
}

function isLargeInSurvey({ verdict, base, head }: SurveyRow): boolean {
  return verdict !== 'same' && Math.max(base, head) >= SHOWN_FACTOR * Math.min(base, head);
}

/** Returns the change that a comparison begins with: a count that rose, or else the largest, even if it is undecided. */
export function findLeadingChange<Each extends Change>(changes: readonly Each[], counts: readonly Each[]): Each | undefined {
  return (
    findLargest(counts.filter(({ direction }) => direction === 'worse')) ??
    findLargest([...changes, ...counts]) ??
    byImportance(changes).find(({ isFolded, row }) => !isFolded && row?.verdict === 'undecided' && !isIncomparable(row))
  );
}

/** Describes a deterministic count of a benchmark. */
export function describeCount({ benchmark, count, base, head, verdict, reason, tolerance, accepted }: CountComparison): Change {
  const show = (work: CountComparison['base']) => ({
    value: work.counted / work.operations,
    text: perOperation(work, tolerance),
  });
  return {
    name: benchmark,
    figure: count,
    base: show(base),
    head: show(head),
    ratio: base.counted === 0 ? undefined : show(head).value / show(base).value,
    direction: accepted === undefined ? COUNT_DIRECTIONS[verdict] : 'accepted',
    word: accepted === undefined ? verdict : 'accepted',
    note: accepted ?? reason,
    isFolded: verdict === 'same',
  };
}
