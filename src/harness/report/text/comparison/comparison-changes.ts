// Describes the rows of a comparison as changes.

import { CLOSELY } from '../../../compare/recorded/judge.ts';
import {
  type ClusterComparison,
  type Comparison,
  type CountComparison,
  type Measurement,
  perOperation,
  type RequestComparison,
  type SurveyComparison,
} from '../../../result/documents/comparison.ts';
import { unitOfQuantity } from '../../../result/documents/trends.ts';
import { byImportance, type Change, findLargest, QUANTITY_WORDS, SMALL_CHANGE } from './change.ts';
import {
  looksDifferent,
  looksMuchSlower,
  noteOnTime,
  quantityText,
  ratioIntervalText,
  showRowLabel,
} from './comparison-format.ts';
import { trendValueText } from './trend-format.ts';
import { formatDuration } from '../../../../runtime/duration.ts';

const DIRECTIONS = {
  slower: 'worse',
  more: 'worse',
  faster: 'better',
  fewer: 'better',
  changed: 'small',
  same: 'none',
  inconclusive: 'open',
  incomparable: 'open',
  undecided: 'open',
} as const;

/** A survey's time that has changed by this factor is shown, even if it is inconclusive. */
const SHOWN_FACTOR = 2;

const TOTAL = /^(all( [A-Z]+)?$|requests$|iterations|load |step )/;

/** Returns the counts and the times of requests and benchmarks. A request has its scenario's name only if there are several. */
export function comparisonChanges(comparison: Comparison, among: readonly Comparison[] = [comparison]): Change[] {
  const { measurements, requests = [], cluster = [], survey = [] } = comparison;
  const names = among.flatMap((each) => [
    ...each.measurements.map(({ name }) => name),
    ...(each.requests ?? []).map(({ scenario }) => scenario),
  ]);
  const isAlone = new Set(names).size === 1;
  const nameRow = (scenario: string, row?: string): string =>
    row === undefined ? scenario : isAlone ? showRowLabel(row) : `${scenario} ${showRowLabel(row)}`;
  const times = measurements.map((each) => describeTime(each, nameRow(each.name, each.label ?? each.row)));
  // The tail of a request is no news if a lower percentile has the same verdict, and rose about as much.
  const isRepeated = ({ name, word, ratio = 1 }: Change, at: number): boolean =>
    measurements[at]?.row !== undefined &&
    times.findIndex((each) => !each.isFolded && each.name === name && each.word === word && ratio < CLOSELY * (each.ratio ?? 1)) <
      at;
  return [
    ...requests.map((each) => describeRequestCount(each, nameRow(each.scenario, each.label ?? each.row))),
    ...survey.map((each) => describeSurveyFigure(each, nameRow(each.scenario, each.row))),
    ...cluster.map(describeClusterFigure),
    ...times.map((each, at) => ({ ...each, isFolded: each.isFolded || isRepeated(each, at) })),
  ];
}

/** Leaves out the total of one method, such as 'all GET', where it has the figures of all requests. */
export function omitRepeatedTotals(comparison: Comparison): Comparison {
  const { measurements, requests = [] } = comparison;
  return {
    ...comparison,
    measurements: keepDistinct(measurements, ({ name, base, head }) => [name, base?.value, head?.value].join()),
    requests: keepDistinct(requests, ({ scenario, quantity, base, head }) => [scenario, quantity, base, head].join()),
  };
}

function keepDistinct<Row extends Measurement | RequestComparison>(rows: readonly Row[], figuresOf: (row: Row) => string): Row[] {
  const labelOf = ({ row = '', label = row }: Row): string => label;
  const ofAll = new Set(rows.filter((row) => labelOf(row) === 'all').map(figuresOf));
  return rows.filter((row) => !/^all [A-Z]+$/.test(labelOf(row)) || !ofAll.has(figuresOf(row)));
}

/** Returns the change that a comparison begins with: a count that rose, or else the largest, even if it is inconclusive. */
export function findLeadingChange<Each extends Change>(changes: readonly Each[], counts: readonly Each[]): Each | undefined {
  return (
    findLargest(counts.filter(({ direction }) => direction === 'worse')) ??
    findLargest([...changes, ...counts]) ??
    byImportance(changes).find(({ isFolded, word }) => !isFolded && word === 'inconclusive')
  );
}

function describeClusterFigure({ scenario, name, unit, base, head, verdict, doubt }: ClusterComparison): Change {
  const show = (value: number) => ({ value, text: unit === 'ms' ? formatDuration(value) : value.toFixed(2) });
  return {
    name: scenario,
    figure: name,
    clusterUnit: unit,
    base: show(base),
    head: show(head),
    ratio: base === 0 ? undefined : head / base,
    direction: verdict === 'no clear change' ? 'none' : verdict,
    word: verdict,
    note: doubt,
    isFolded: verdict === 'no clear change',
  };
}

function describeSurveyFigure({ figure, base, head, verdict }: SurveyComparison, name: string): Change {
  const show = (value: number) => ({ value, text: trendValueText('ms', value) });
  const isShown = verdict !== 'same' && Math.max(base, head) >= SHOWN_FACTOR * Math.min(base, head);
  return {
    name,
    figure,
    isOfSurvey: true,
    base: show(base),
    head: show(head),
    ratio: base === 0 ? undefined : head / base,
    direction: isShown ? DIRECTIONS[verdict] : 'none',
    word: verdict,
    isFolded: !isShown,
  };
}

function describeTime(measurement: Measurement, name: string): Change {
  const { row, label = row, metric, base, head, ratio, ratioInterval, verdict } = measurement;
  const show = (value: number | undefined) => ({ value, text: quantityText(measurement, value) });
  const isShown =
    verdict === 'slower' ||
    verdict === 'faster' ||
    (verdict !== 'same' && (looksMuchSlower(measurement) || looksDifferent(measurement)));
  return {
    name,
    figure: row === undefined ? metric.replace(/^(median|quiet time)$/, '') : metric.slice(metric.lastIndexOf(' ') + 1),
    isTotal: TOTAL.test(label ?? ''),
    base: show(base?.value),
    head: show(head?.value),
    ratio,
    direction: isShown ? DIRECTIONS[verdict] : 'none',
    word: verdict,
    statistics: { interval: ratioIntervalText(ratioInterval) },
    note: noteOnTime(measurement),
    isFolded: !isShown,
  };
}

function describeRequestCount(
  { row, label = row, quantity, base, head, verdict: stored, causes, reason }: RequestComparison,
  name: string,
): Change {
  // Limits excuse a small rise. A small fall is an improvement like any other.
  const verdict = stored === 'changed' && head < base ? 'fewer' : stored;
  const { figure, worse, better } = QUANTITY_WORDS[quantity];
  const show = (value: number) => ({ value, text: trendValueText(unitOfQuantity(quantity), value) });
  return {
    name,
    figure,
    quantity,
    isTotal: TOTAL.test(label),
    base: show(base),
    head: show(head),
    ratio: base === 0 ? undefined : head / base,
    direction: DIRECTIONS[verdict],
    word: { more: worse, fewer: better, changed: SMALL_CHANGE, same: 'same' }[verdict],
    causes,
    note: reason,
    isFolded: verdict === 'same',
  };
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
    direction: accepted === undefined ? DIRECTIONS[verdict] : 'accepted',
    word: accepted === undefined ? verdict : 'accepted',
    note: accepted ?? reason,
    isFolded: verdict === 'same',
  };
}
