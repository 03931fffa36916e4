// Latencies of successful operations, by phase, load and operation, with the numbers of failures.

import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { restsOnFewSamples, SHOWN_PERCENTILES } from '../../../result/parts/latency.ts';
import { PHASES, type ScenarioResult, type Statistic } from '../../../result/schema.ts';
import { formatCount, formatLatency } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { FLOW_NAME } from './figure-row.ts';
import { FEW_LEGEND, FEW_MARK } from './headline.ts';
import { type Cell, shownLength, type Style, table, wrap } from '../layout/text.ts';
import { labelLoad, type LoadContext } from '../load-labels.ts';

/**
 * Width in characters that the table needs besides its labels: with response and service time side by side, and with only one of
 * them.
 */
const BESIDE_LABELS = { both: 110, one: 62 } as const;
const SHORTEST_LABEL = 'baseline'.length;

const INDENT = 2;

const NOTE = 'times are of successes only, and exclude the warm-up unless a row says warmup';
const LOWER_BOUND = '≥ marks a lower bound, because dropped requests would have waited longer';

export function noteOf(groups: readonly Group[]): string {
  const hasFew = groups.some(({ statistics }) => restsOnFewSamples(countOf(statistics), 'p99'));
  const hasBound = groups.some(({ isLowerBound }) => isLowerBound);
  return [NOTE, ...(hasFew ? [FEW_LEGEND] : []), ...(hasBound ? [LOWER_BOUND] : [])].join('; ');
}

export type Time = 'responseTime' | 'serviceTime';

/** Successful operations with the same phase, load or kind. */
export interface Group {
  readonly group: string;
  readonly label: string;
  readonly statistics: readonly Statistic[];
  /** The end of the label, such as '(3 failed)', if it has more than a name. */
  readonly remark?: string;
  /** Operations that failed, in any phase. Absent if the row does not count them. */
  readonly failed?: number;
  /** Whether the times are only a lower bound, because the generator dropped arrivals that would have made them longer. */
  readonly isLowerBound: boolean;
}

/** Returns the latency tables of a scenario. Empty if nothing was measured. */
export function latencyTable(scenario: ScenarioResult, style: Style, width: number): string[] {
  // The table of requests has a row for each route already, except in results of older versions.
  const groups = groupsOf(scenario).filter(({ group }) => group !== 'request' || scenario.requests === undefined);
  if (groups.length === 0) return [];
  const note = wrap(noteOf(groups), width - INDENT).map((line) => `${' '.repeat(INDENT)}${style.faint(line)}`);
  const longestLabel = Math.max(SHORTEST_LABEL, ...groups.map(({ label }) => label.length));
  if (width >= BESIDE_LABELS.both + longestLabel) return [...sideBySide(groups, style, width), ...note];
  return [
    ...titled('response time', labelled('responseTime', groups, style, width), style),
    '',
    ...titled('service time', labelled('serviceTime', groups, style, width), style),
    ...note,
  ];
}

/** Groups successful operations, in the order of the table. */
export function groupsOf({
  statistics: all,
  steps = [],
  loads: results = [],
  ...context
}: Pick<ScenarioResult, 'statistics' | 'steps' | 'loads'> & LoadContext): Group[] {
  const ok = all.filter(({ outcome }) => outcome === 'ok');
  const loads = [...new Set(all.map(({ load }) => load))];
  /**
   * Dropped arrivals make the times a lower bound only in the phases in which they occurred. Older results do not name those
   * phases.
   */
  const lacksDropped = ({ load, phase }: Statistic) =>
    phase !== 'warmup' &&
    results.some((result) => result.load === load && result.dropped > 0 && (result.droppedIn?.includes(phase) ?? true));
  const ofFlows = all.some(({ operation }) => operation === FLOW_NAME) ? ', iterations' : '';
  const groups: Omit<Group, 'isLowerBound'>[] = [
    ...PHASES.map((phase) => ({
      group: 'phase',
      label: `${phase}${ofFlows}`,
      statistics: ok.filter((each) => each.phase === phase),
    })),
    // A single load needs no rows of its own.
    ...(loads.length > 1 ? loads : []).flatMap((load) => [
      named(
        'load',
        labelLoad(load, context),
        all.filter((each) => each.load === load),
      ),
      {
        group: 'load',
        label: `${labelLoad(load, context)} (fault)`,
        statistics: ok.filter((each) => each.load === load && each.phase === 'fault'),
      },
    ]),
    ...[...Map.groupBy(all, ({ operation }) => operation)].map(([name, own]) =>
      named('operation', name === FLOW_NAME ? 'iterations' : name, own),
    ),
    // Give each request and step of a flow a row. If a flow catches a step's error, no other table shows that failure.
    ...[...Map.groupBy(steps, ({ operation }) => operation)]
      .map(([name, own]) => named(own[0]?.isRequest === true ? 'request' : 'step', name, own))
      .sort((a, b) => a.group.localeCompare(b.group)),
  ];
  return groups
    .filter(({ statistics, failed = 0 }) => countOf(statistics) + failed > 0)
    .map((group) => ({
      ...group,
      isLowerBound: group.statistics.some(lacksDropped),
    }));
}

/**
 * Returns a row that counts all failures, so that an operation that always fails is listed too. Times of the warm-up are used
 * only if no operation succeeded later.
 */
function named(group: string, name: string, own: readonly Statistic[]): Omit<Group, 'isLowerBound'> {
  const ok = own.filter(({ outcome }) => outcome === 'ok');
  const failed = countOf(own) - countOf(ok);
  const later = ok.filter(({ phase }) => phase !== 'warmup');
  const isWarmup = later.length === 0 && ok.length > 0;
  const remarks = [...(isWarmup ? ['warmup'] : []), ...(failed === 0 ? [] : [`${formatCount(failed)} failed`])];
  const statistics = isWarmup ? ok : later;
  if (remarks.length === 0) return { group, label: name, statistics };
  const remark = `(${remarks.join(', ')})`;
  return { group, label: `${name} ${remark}`, remark, statistics, failed };
}

function sideBySide(groups: readonly Group[], style: Style, width: number): string[] {
  const left = labelled('responseTime', groups, style, width);
  const right = table([heads(groups, style), ...groups.map((group) => numbers(group, 'serviceTime', groups))], {
    align: 'rrrrr',
    indent: 0,
    width,
  });
  const leftWidth = Math.max(...left.map(shownLength));
  const rightWidth = Math.max(...right.map(shownLength));
  const names = `${'response time'.padStart(leftWidth - INDENT - 'latency'.length)}    ${'service time'.padStart(rightWidth)}`;
  const lines = left.map((line, at) => `${line}${' '.repeat(leftWidth - shownLength(line))}    ${right[at] ?? ''}`);
  return [`${' '.repeat(INDENT)}${style.strong('latency')}${style.faint(names)}`, ...lines];
}

/** Returns a table with one of the two times. */
function labelled(time: Time, groups: readonly Group[], style: Style, width: number): string[] {
  const rows = groups.flatMap((group, at): (Cell | string)[][] => {
    const { label, remark = '' } = group;
    // If the label is too long, put its remark on a separate row, so that the remark is not cut off.
    const isSplit = remark !== '' && label.length > width - BESIDE_LABELS.one;
    const row = [
      // Only the first group of each kind shows the kind.
      { text: group.group === groups[at - 1]?.group ? '' : group.group, paint: style.faint },
      isSplit ? label.slice(0, -remark.length - 1) : label,
      formatCount(countOf(group.statistics)),
      ...numbers(group, time, groups),
    ];
    return isSplit ? [row, ['', remark]] : [row];
  });
  const head = ['', '', { text: 'count', paint: style.faint }, ...heads(groups, style)];
  return table([head, ...rows], { align: 'llrrrrrr', indent: INDENT, width, elastic: 1 });
}

/** Replaces the empty start of the first line by a title. */
function titled(title: string, [head = '', ...lines]: readonly string[], style: Style): string[] {
  return [`${' '.repeat(INDENT)}${style.strong(title)}${head.slice(INDENT + title.length)}`, ...lines];
}

/** Returns the percentiles that get a column. In most runs p99.9 rests on a few samples, and would only repeat the maximum. */
export function listPercentiles(groups: readonly Group[]): (typeof SHOWN_PERCENTILES)[number][] {
  const mostSamples = Math.max(1, ...groups.map(({ statistics }) => countOf(statistics)));
  return SHOWN_PERCENTILES.filter(([, p]) => p <= 99 || !restsOnFewSamples(mostSamples, p));
}

function heads(groups: readonly Group[], style: Style): Cell[] {
  return [...listPercentiles(groups).map(([name]) => name), 'max'].map((text) => ({ text, paint: style.faint }));
}

/** Formats the times of one of the table's `groups`. */
export function numbers({ statistics, isLowerBound }: Group, time: Time, groups: readonly Group[]): string[] {
  const merged = new LatencyHistogram();
  for (const statistic of statistics) merged.merge(LatencyHistogram.decode(statistic[time].histogram));
  if (merged.count === 0) return [...listPercentiles(groups).map(() => '–'), '–'];
  // Use the stored maximum, because the histogram's maximum has only three significant digits.
  const maxMs = Math.max(...statistics.map((statistic) => statistic[time].max));
  const bound = isLowerBound ? '≥' : '';
  const percentiles = listPercentiles(groups).map(([, p]) => {
    const isFew = restsOnFewSamples(merged.count, p);
    if (isFew && p > 99) return '–';
    return `${bound}${formatLatency(Math.min(maxMs, merged.nearestRank(p) / 1_000))}${isFew ? FEW_MARK : ''}`;
  });
  return [...percentiles, bound + formatLatency(maxMs)];
}

export function countOf(statistics: readonly Statistic[]): number {
  return sum(statistics, ({ count }) => count);
}
