// Chooses the metrics of members that the page draws: counters as rates, histograms as percentiles.

import { isOfRuntime } from '../../result/parts/members.ts';
import type { MemberMetric } from '../../result/schema.ts';
import type { Threshold } from '../../scenario/thresholds.ts';
import { bucketPercentiles } from './bucket-percentiles.ts';
import { growthOf, stepsOf } from './counter-growth.ts';
import { namesIn } from './member-metrics.ts';
import { type MemberSeries, type Series, valuesOf } from './member-series.ts';
import { NODE_JOB } from './run-metrics.ts';

/**
 * Maximum number of charts for the services' own metrics and for their runtimes. Charts of metrics that a threshold refers to do
 * not count towards it.
 */
const MAX_CHARTS = { own: 16, runtime: 12 };
const MAX_SERIES = 10;
/** Maximum number of points per chart series that the result keeps. */
const MAX_POINTS = 600;
const QUANTILES = [0.5, 0.99];
/** Runtime metrics that are charted first, because a runtime has dozens. */
const TELLING =
  /(gc_(duration|pause|collection)\w*_(bucket|count)|gc_duration_seconds|gc_collections_total|resident_memory_bytes|utilization\w*|goroutines?(_count)?|lag_max_seconds|delay_max_seconds|external_memory_bytes|active_(handles|requests|resources)_total)$/;

interface Owned {
  readonly member: MemberSeries;
  readonly series: Series;
}

/**
 * Returns charts of the metrics that thresholds refer to. Then follow the metrics of the user's services and their runtimes that
 * changed during the run.
 */
export function memberMetrics(all: readonly MemberSeries[], thresholds: readonly Threshold[]): MemberMetric[] {
  const named = namesIn(thresholds);
  const everySeries = all.flatMap((member) => member.series.map((series) => ({ member, series })));
  const byName = Map.groupBy(everySeries, ({ series }) => series.name);
  // Skip a histogram's `_sum` series, which adds little to the charts of its rate and percentiles.
  const isSum = (name: string) => name.endsWith('_sum') && byName.has(name.replace(/_sum$/, '_bucket'));
  const changed = [...byName].filter(
    ([name, own]) =>
      !named.has(name) && !isSum(name) && own.some(({ series, member }) => member.job !== NODE_JOB && hasChanged(series, member)),
  );
  const ofRuntimes = changed
    .filter(([name]) => isOfRuntime(name))
    .sort(([a], [b]) => Number(TELLING.test(b)) - Number(TELLING.test(a)));
  return [
    ...[...byName].filter(([name]) => named.has(name)).map(([name, own]) => seriesChart(name, own)),
    ...chartsOf(
      changed.filter(([name]) => !isOfRuntime(name)),
      MAX_CHARTS.own,
    ),
    ...chartsOf(ofRuntimes, MAX_CHARTS.runtime),
  ];
}

/**
 * Charts at most `most` of the metrics. Picks from each service in turn, so that a service with hundreds of metrics leaves room
 * for the others.
 */
function chartsOf(metrics: readonly (readonly [name: string, own: readonly Owned[]])[], most: number): MemberMetric[] {
  const ofServices = [...Map.groupBy(metrics, ([, own]) => own[0]?.member.job).values()];
  const turns = ofServices.flatMap((own) => own.map((metric, turn) => ({ metric, turn }))).sort((a, b) => a.turn - b.turn);
  const charts = new Map<(typeof metrics)[number], MemberMetric>();
  for (const { metric } of turns) {
    if (charts.size === most) break;
    const [name, own] = metric;
    const chart = name.endsWith('_bucket') ? percentileChart(name, own) : seriesChart(name, own);
    // Skip a chart without values above 0. Its metric may count as changed only because a restart reset it.
    if (chart.series.some(({ values }) => values.some(Boolean))) charts.set(metric, chart);
  }
  return ofServices.flat().flatMap((metric) => charts.get(metric) ?? []);
}

function seriesChart(name: string, own: readonly Owned[]): MemberMetric {
  const [first] = own as [Owned];
  const at = timesOf(first.member);
  const moving = new Set(own.filter(({ series, member }) => hasChanged(series, member)));
  const shown = own.length <= MAX_SERIES ? own : [...moving, ...own.filter((each) => !moving.has(each))].slice(0, MAX_SERIES);
  return {
    name,
    kind: first.series.isCounter ? 'per second' : 'value',
    at,
    series: shown.map(({ member, series }) => ({
      member: member.member,
      ...(series.labels !== '' && { labels: series.labels }),
      values: nearestTo(at, member, series.isCounter ? perSecond(series, member) : valuesOf(series, member)),
    })),
  };
}

/** Charts a histogram like a summary: each member has a series for each quantile, over all its labels. */
function percentileChart(name: string, own: readonly Owned[]): MemberMetric {
  const at = timesOf((own[0] as Owned).member);
  const series = [...Map.groupBy(own, ({ member }) => member)].flatMap(([member, buckets]) =>
    bucketPercentiles(
      buckets.map((bucket) => bucket.series),
      member,
      QUANTILES,
    ).map((values, place) => ({
      member: member.member,
      labels: `quantile="${QUANTILES[place]}"`,
      values: nearestTo(at, member, values),
    })),
  );
  return { name: name.replace(/_bucket$/, ''), kind: 'value', at, series: series.slice(0, MAX_SERIES) };
}

function timesOf({ scrapes }: MemberSeries): number[] {
  const times = scrapes.map(({ atMs }) => atMs).filter((atMs) => atMs >= 0);
  const each = Math.ceil(times.length / MAX_POINTS);
  return times.filter((_, moment) => moment % each === 0);
}

/**
 * Returns the member's value from the scrape nearest to each time. Members are scraped at about the same times, but a slow member
 * misses some scrapes.
 */
function nearestTo(times: readonly number[], { scrapes }: MemberSeries, values: readonly (number | null)[]): (number | null)[] {
  let moment = 0;
  return times.map((ms) => {
    const distance = (at: number) => Math.abs((scrapes[at]?.atMs ?? Infinity) - ms);
    while (moment + 1 < scrapes.length && distance(moment + 1) <= distance(moment)) moment++;
    const value = values[moment] ?? null;
    return Number.isFinite(value) ? value : null;
  });
}

/**
 * Shortest interval over which a rate is computed. The extra scrape at the start or end of a fault may directly follow a regular
 * scrape, and a rate over so short an interval is noisy.
 */
const SHORTEST_STEP_MS = 500;

function perSecond(series: Series, member: MemberSeries): (number | null)[] {
  const steps = stepsOf(member);
  const growth = growthOf(series, member, steps);
  const rates: (number | null)[] = member.scrapes.map(() => null);
  for (const [at, { moment, toMs }] of steps.entries()) {
    let [first, grown] = [at, growth[at]?.least ?? 0];
    const sinceMs = () => toMs - (steps[first]?.fromMs ?? -Infinity);
    while (sinceMs() < SHORTEST_STEP_MS && first > 1) grown += growth[--first]?.least ?? 0;
    if (at > 0) rates[moment] = (grown * 1_000) / Math.max(SHORTEST_STEP_MS, sinceMs());
  }
  return rates;
}

/**
 * Whether a series changed during the run. A counter that appears after the member's first successful scrape has changed from 0.
 */
function hasChanged({ values, moments, isCounter }: Series, { scrapes }: MemberSeries): boolean {
  const known = values.filter((value) => Number.isFinite(value));
  const isBorn = isCounter && (moments[0] ?? 0) > scrapes.findIndex(({ problem }) => problem === undefined);
  return known.some((value) => value !== (isBorn ? 0 : known[0]));
}
