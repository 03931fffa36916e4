// Latencies of successful operations, by phase, load and operation.

import { LatencyHistogram } from '../result/histogram.ts';
import { PHASES, type ScenarioResult, type Statistic } from '../result/schema.ts';
import { formatCount, formatLatency } from './numbers.ts';
import { type Cell, shownLength, type Style, table, wrap } from './text.ts';

export const COLUMNS = [
  ['p50', 50],
  ['p90', 90],
  ['p99', 99],
  ['p99.9', 99.9],
] as const;

/** Minimum width to show response and service time side by side. */
const WIDE = 118;

const INDENT = 2;

const NOTE = 'only successes have times; the warmup counts in its own row only';
const LOWER_BOUND = 'at least (≥), because arrivals were dropped that would have waited';

export function noteOf(groups: readonly Group[]): string {
  return groups.some(({ isLowerBound }) => isLowerBound) ? `${NOTE}; ${LOWER_BOUND}` : NOTE;
}

export type Time = 'responseTime' | 'serviceTime';

/** Successful operations with the same phase, load or kind. */
export interface Group {
  readonly group: string;
  readonly label: string;
  readonly statistics: readonly Statistic[];
  /** Whether arrivals were dropped. They would have made the times longer. */
  readonly isLowerBound: boolean;
}

/** Empty if nothing was measured. */
export function latencyTable(scenario: ScenarioResult, style: Style, width: number): string[] {
  const groups = groupsOf(scenario);
  if (groups.length === 0) return [];
  const note = wrap(noteOf(groups), width - INDENT).map((line) => `${' '.repeat(INDENT)}${style.faint(line)}`);
  if (width >= WIDE) return [...sideBySide(groups, style, width), ...note];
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
  steps: allSteps = [],
  loads: results = [],
}: Pick<ScenarioResult, 'statistics' | 'steps' | 'loads'>): Group[] {
  const ok = all.filter(({ outcome }) => outcome === 'ok');
  const measured = ok.filter(({ phase }) => phase !== 'warmup');
  const loads = [...new Set(measured.map(({ load }) => load))];
  const operations = [...new Set(measured.map(({ operation }) => operation))];
  const steps = allSteps.filter(({ phase }) => phase !== 'warmup');
  const stepNames = [...new Set(steps.map(({ operation }) => operation))];
  /** Drops count only in their own phase, if the result names it. */
  const lacksDropped = ({ load, phase }: Statistic) =>
    phase !== 'warmup' &&
    results.some((result) => result.load === load && result.dropped > 0 && (result.droppedIn?.includes(phase) ?? true));
  const groups: Omit<Group, 'isLowerBound'>[] = [
    ...PHASES.map((phase) => ({ group: 'phase', label: phase, statistics: ok.filter((each) => each.phase === phase) })),
    // A single load needs no rows of its own.
    ...(loads.length > 1 ? loads : []).flatMap((load) => [
      { group: 'load', label: load, statistics: measured.filter((each) => each.load === load) },
      {
        group: 'load',
        label: `${load} (fault)`,
        statistics: ok.filter((each) => each.load === load && each.phase === 'fault'),
      },
    ]),
    ...operations.map((operation) => ({
      group: 'operation',
      label: operation,
      statistics: measured.filter((each) => each.operation === operation),
    })),
    ...stepNames.map((name) => {
      const own = steps.filter(({ operation }) => operation === name);
      const failed = countOf(own.filter(({ outcome }) => outcome !== 'ok'));
      // A flow may catch the error of a step, which no other table would show.
      const label = failed === 0 ? name : `${name} (${formatCount(failed)} failed)`;
      return { group: 'step', label, statistics: own.filter(({ outcome }) => outcome === 'ok') };
    }),
  ];
  return groups
    .filter(({ group, statistics }) => group === 'step' || countOf(statistics) > 0)
    .map((group) => ({
      ...group,
      isLowerBound: group.statistics.some(lacksDropped),
    }));
}

function sideBySide(groups: readonly Group[], style: Style, width: number): string[] {
  const left = labelled('responseTime', groups, style, width);
  const right = table([heads(style), ...groups.map((group) => numbers(group, 'serviceTime'))], {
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
  const rows = groups.map((group, at): (Cell | string)[] => [
    // Only the first group of each kind shows the kind.
    { text: group.group === groups[at - 1]?.group ? '' : group.group, paint: style.faint },
    group.label,
    formatCount(countOf(group.statistics)),
    ...numbers(group, time),
  ]);
  const head = ['', '', { text: 'count', paint: style.faint }, ...heads(style)];
  return table([head, ...rows], { align: 'llrrrrrr', indent: INDENT, width, elastic: 1 });
}

/** Replaces the empty start of the first line by a title. */
function titled(title: string, [head = '', ...lines]: readonly string[], style: Style): string[] {
  return [`${' '.repeat(INDENT)}${style.strong(title)}${head.slice(INDENT + title.length)}`, ...lines];
}

function heads(style: Style): Cell[] {
  return [...COLUMNS.map(([name]) => name), 'max'].map((text) => ({ text, paint: style.faint }));
}

export function numbers({ statistics, isLowerBound }: Group, time: Time): string[] {
  const merged = new LatencyHistogram();
  for (const statistic of statistics) merged.merge(LatencyHistogram.decode(statistic[time].histogram));
  const percentiles = COLUMNS.map(([, p]) => {
    const us = merged.percentile(p);
    return us === undefined ? undefined : us / 1_000;
  });
  // The histogram's own maximum has only three digits.
  const max = statistics.length === 0 ? undefined : Math.max(...statistics.map((statistic) => statistic[time].max));
  return [...percentiles, max].map((ms) => `${isLowerBound && ms !== undefined ? '≥' : ''}${formatLatency(ms)}`);
}

export function countOf(statistics: readonly Statistic[]): number {
  return statistics.reduce((sum, { count }) => sum + count, 0);
}
