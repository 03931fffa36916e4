// Reads what members reported about themselves from a run's record, for thresholds and the page.

import type { MemberFigures } from '../load/thresholds.ts';
import type { MemberMetric } from '../result/schema.ts';
import type { PhaseInterval } from '../scenario/phases.ts';
import type { Threshold, ThresholdTags } from '../scenario/thresholds.ts';
import { type MetricsRecord, readMetricsRecord, type ScrapeLine } from './record.ts';
import { HARNESS_JOB, type MetricsEndpoint, NODE_JOB } from './run-metrics.ts';

export interface MemberSeries {
  readonly member: string;
  /** Metric name with its suffix: 'http_requests_total'. */
  readonly name: string;
  /** Labels in exposition format: 'method="get"'. */
  readonly labels: string;
  readonly isCounter: boolean;
  /** Milliseconds from the start of the scenario, ascending, and about the same for all members. */
  readonly at: readonly number[];
  /** One value per moment; null while the member did not answer or lacked the series. */
  readonly values: readonly (number | null)[];
}

/** Language runtime metrics: too many to chart, and seldom the cause of a problem. */
const OF_RUNTIMES = /^(process|nodejs|go|python|jvm|ruby|dotnet|promhttp|scrape|target)_/;
/** Suffixes of series that are not worth charting. */
const NOT_FIGURES = /_(created|info|bucket)$/;
/** Charts on the page, besides those that thresholds name. */
const MOST_CHARTS = 16;
const MOST_SERIES = 10;
/** Points of a long run that its result keeps. */
const MOST_POINTS = 600;

/** Series that thresholds name, and those of the user's services. @throws MetricsRecordError */
export async function readMemberSeries(
  path: string,
  endpoints: readonly Pick<MetricsEndpoint, 'job'>[],
  thresholds: readonly Threshold[],
  startedWallMs: number,
): Promise<MemberSeries[]> {
  const named = namesIn(thresholds);
  // The record of a long run is too large to read for nothing.
  if (named.size === 0 && endpoints.every(({ job }) => job === undefined)) return [];
  const record = await readMetricsRecord(path);
  return record.targets.flatMap(({ job, instance }, target) => {
    if (job === HARNESS_JOB) return [];
    const isWanted = (name: string) =>
      named.has(name) || (job !== NODE_JOB && !OF_RUNTIMES.test(name) && !NOT_FIGURES.test(name));
    const scrapes = record.scrapes.filter(({ of }) => of === target);
    return seriesOf(record, scrapes, instance, startedWallMs, isWanted);
  });
}

function namesIn(thresholds: readonly Threshold[]): ReadonlySet<string> {
  return new Set(thresholds.flatMap(({ selector }) => selector.tags.name ?? []));
}

function seriesOf(
  { families, series: all }: MetricsRecord,
  scrapes: readonly ScrapeLine[],
  member: string,
  startedWallMs: number,
  isWanted: (name: string) => boolean,
): MemberSeries[] {
  const at = scrapes.map((scrape) => scrape.at - startedWallMs);
  const found = new Map<number, (number | null)[]>();
  const latest = new Map<number, number>();
  for (const [moment, { took, changed = [], gone = [] }] of scrapes.entries()) {
    // A target that did not answer reports every series anew when it does.
    if (took === undefined) latest.clear();
    for (const series of gone) latest.delete(series);
    for (const [series, value] of changed) if (isWanted(all[series]?.[1] ?? '')) latest.set(series, Number(value));
    for (const [series, value] of latest) {
      let values = found.get(series);
      if (values === undefined) found.set(series, (values = scrapes.map(() => null)));
      values[moment] = Number.isFinite(value) ? value : null;
    }
  }
  return [...found].map(([series, values]) => {
    const [family, name, labels] = all[series] as MetricsRecord['series'][number];
    const type = families[family]?.type;
    const isCounter = type === 'counter' || (type !== 'gauge' && /_(total|count|sum|bucket)$/.test(name));
    return { member, name, labels, isCounter, at, values };
  });
}

export function figuresOf(all: readonly MemberSeries[], phases: readonly PhaseInterval[]): MemberFigures {
  return (tags, { kind }) => {
    const windows = phases.filter(({ phase }) => (tags.phase === undefined ? phase !== 'warmup' : phase === tags.phase));
    const isWithin = (ms: number) => windows.some(({ startMs, endMs }) => ms >= startMs && ms < endMs);
    const series = all.filter((each) => isMeant(each, tags));
    const samples = series
      .flatMap(({ at, values }) => values.filter((value, moment) => value !== null && isWithin(at[moment] as number)))
      .filter((value) => value !== null)
      .sort((a, b) => a - b);
    if (samples.length === 0) return undefined;
    const seconds = sum(windows.map(({ startMs, endMs }) => endMs - startMs)) / 1_000;
    switch (kind) {
      case 'count':
        return sum(series.flatMap((each) => grownWithin(each, isWithin)));
      case 'rate':
        return sum(series.flatMap((each) => grownWithin(each, isWithin))) / seconds;
      case 'min':
        return samples[0];
      case 'med':
        return samples[(samples.length - 1) >> 1];
      case 'avg':
        return sum(samples) / samples.length;
      default:
        return samples.at(-1);
    }
  };
}

function isMeant(
  { member, name, labels }: MemberSeries,
  { name: wanted, member: of, labels: having = {} }: ThresholdTags,
): boolean {
  if (name !== wanted || (of !== undefined && member !== of)) return false;
  return Object.entries(having).every(([label, value]) => `,${labels},`.includes(`,${label}="${value}",`));
}

function grownWithin(series: MemberSeries, isWithin: (ms: number) => boolean): number[] {
  return growthOf(series).filter((growth, moment) => growth !== null && isWithin(series.at[moment] as number)) as number[];
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** Growth since the moment before; null if unknown. A counter that restarted began at 0. */
function growthOf({ values }: MemberSeries): (number | null)[] {
  let last: number | null = null;
  return values.map((value) => {
    const before = last;
    if (value !== null) last = value;
    if (value === null || before === null) return null;
    return value >= before ? value - before : value;
  });
}

/** Charts of what thresholds name, then of what changed in the user's own services. */
export function memberMetrics(all: readonly MemberSeries[], thresholds: readonly Threshold[]): MemberMetric[] {
  const named = namesIn(thresholds);
  const byName = Map.groupBy(all, ({ name }) => name);
  const changed = [...byName].filter(([name, series]) => !named.has(name) && series.some(({ values }) => hasChanged(values)));
  const chosen = [...byName].filter(([name]) => named.has(name)).concat(changed.slice(0, MOST_CHARTS));
  return chosen.map(([name, series]) => {
    const [first] = series as [MemberSeries, ...MemberSeries[]];
    const each = Math.ceil(first.at.length / MOST_POINTS);
    const kept = <T>(values: readonly T[]) => values.filter((_, moment) => moment % each === 0);
    return {
      name,
      kind: first.isCounter ? 'per second' : 'value',
      at: kept(first.at),
      series: series.slice(0, MOST_SERIES).map((one) => ({
        member: one.member,
        ...(one.labels !== '' && { labels: one.labels }),
        values: kept(one.isCounter ? perSecond(one) : one.values),
      })),
    };
  });
}

function perSecond(series: MemberSeries): (number | null)[] {
  const { at, values } = series;
  let before = 0;
  return growthOf(series).map((growth, moment) => {
    const sinceMs = (at[moment] as number) - (at[before] as number);
    if (values[moment] !== null) before = moment;
    return growth === null ? null : (growth * 1_000) / sinceMs;
  });
}

function hasChanged(values: readonly (number | null)[]): boolean {
  const known = values.filter((value) => value !== null);
  return known.some((value) => value !== known[0]);
}
