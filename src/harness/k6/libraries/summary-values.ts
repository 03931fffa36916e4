// Reads and formats the argument of `handleSummary`, for the local equivalents of the libraries that report it.

import { formatDuration } from '../../../runtime/duration.ts';
import { formatBytes, formatShare, formatValue } from '../../../runtime/numbers.ts';
import type { ScriptMetric } from '../../result/parts/script.ts';

export interface SummaryGroup {
  readonly name: string;
  readonly path: string;
  readonly id: string;
  readonly groups: SummaryGroup[];
  readonly checks: {
    readonly name: string;
    readonly path: string;
    readonly id: string;
    readonly passes: number;
    readonly fails: number;
  }[];
}

/** The parts of the argument that the libraries read. A script may have removed some. */
export interface SummaryData {
  readonly metrics?: Readonly<Record<string, ScriptMetric>>;
  readonly options?: { readonly summaryTimeUnit?: string };
  readonly root_group?: SummaryGroup;
}

export interface JudgedThreshold {
  readonly metric: string;
  readonly threshold: string;
  readonly ok: boolean;
}

export function metricsOf({ metrics = {} }: SummaryData): [string, ScriptMetric][] {
  return Object.entries(metrics).sort(([a], [b]) => (a < b ? -1 : 1));
}

export function thresholdsOf(data: SummaryData): JudgedThreshold[] {
  return metricsOf(data).flatMap(([metric, { thresholds = {} }]) =>
    Object.entries(thresholds).map(([threshold, { ok }]) => ({ metric, threshold, ok })),
  );
}

/** Returns the checks of a group and of the groups in it. */
export function checksOf(group: SummaryGroup | undefined): SummaryGroup['checks'] {
  return group === undefined ? [] : [...group.checks, ...group.groups.flatMap(checksOf)];
}

/** Returns the name of a check after those of its groups: 'shop / cart / is 200'. */
export function fullNameOf({ path }: { readonly path: string }): string {
  return path.split('::').slice(1).join(' / ');
}

/** Formats the values of a metric, such as 'avg=12.1ms max=40.0ms'. */
export function formatValues({ type, contains, values }: ScriptMetric, timeUnit = ''): string {
  const unitMs = { s: 1_000, ms: 1, us: 0.001 }[timeUnit];
  const formatTime = (ms: number): string => (unitMs === undefined ? formatDuration(ms) : (ms / unitMs).toFixed(2) + timeUnit);
  const format = (value: number): string =>
    contains === 'time' ? formatTime(value) : contains === 'data' ? formatBytes(Math.round(value)) : formatValue(value);
  const { count = 0, rate = 0, passes = 0, fails = 0 } = values;
  if (type === 'counter') return `${format(count)}  ${format(rate)}/s`;
  if (type === 'rate') return `${formatShare(rate)}  ${passes} of ${passes + fails}`;
  return Object.entries(values)
    .map(([name, value]) => `${name}=${name === 'count' ? value : format(value)}`)
    .join('  ');
}
