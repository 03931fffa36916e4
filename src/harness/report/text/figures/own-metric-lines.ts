// Describes each check, metric and streamed response of a flow in one sentence.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { OwnMetric, StreamResult, TrendFigures } from '../../../result/parts/own-metrics.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { formatCount, formatRate, formatShare, formatValue, plural } from '../../../../runtime/numbers.ts';
import type { Item, List } from '../layout/block.ts';
import { phrase, quote, series } from '../layout/phrase.ts';
import { isMerelyMaximum } from '../../../result/parts/latency.ts';

interface OwnFigure {
  /** ✓ or ✗ for a check, · for all else. */
  readonly symbol: '✓' | '✗' | '·';
  readonly name: string;
  readonly facts: readonly string[];
}

/** Returns the figures of a scenario's streams, checks and custom metrics. Failed checks come first. */
function ownFigures({ ownMetrics = [], streams = [], loads = [] }: ScenarioResult): OwnFigure[] {
  const named = (name: string, load: string): string => (loads.length > 1 ? `${name} (${load})` : name);
  const all = [
    ...streams.map((each): OwnFigure => ({ symbol: '·', name: named(each.operation, each.load), facts: streamFacts(each) })),
    ...ownMetrics.map((each): OwnFigure => ({ symbol: symbolOf(each), name: named(each.name, each.load), facts: factsOf(each) })),
  ];
  return all.toSorted((a, b) => Number(b.symbol === '✗') - Number(a.symbol === '✗'));
}

export function ownFigureList(scenario: ScenarioResult): List {
  const items = ownFigures(scenario).map(({ symbol, name, facts: [first = '', ...others] }): Item => ({
    text: series([phrase`${quote(name)}: ${first}`, ...others]),
    marker: symbol,
    tone: symbol === '✗' ? 'bad' : undefined,
  }));
  return { kind: 'list', marker: '·', items };
}

function symbolOf(metric: OwnMetric): OwnFigure['symbol'] {
  if (metric.kind !== 'check' || metric.count === 0) return '·';
  return metric.passed === metric.count ? '✓' : '✗';
}

function factsOf(metric: OwnMetric): string[] {
  if (metric.kind === 'counter') return [formatValue(metric.sum), `${formatRate(metric.perSecond)}/s`];
  if (metric.kind === 'trend') return [plural(metric.count, 'value'), ...trendFacts(omitMaxima(metric))];
  const { kind, passed, count } = metric;
  const share = count === 0 ? '' : ` (${formatShare(passed / count)})`;
  return [`${formatCount(passed)} of ${formatCount(count)} ${kind === 'check' ? 'passed' : 'true'}${share}`];
}

function trendFacts({ min, mean, p50, p95, p99, max, unit, chosen }: Extract<OwnMetric, { kind: 'trend' }>): string[] {
  return Object.entries(chosen ?? { min, avg: mean, p50, p95, p99, max }).flatMap(([name, value]) =>
    value === undefined || name === 'count' ? [] : [`${name} ${formatTrendValue(value, unit)}`],
  );
}

export function formatTrendValue(value: number, unit: 'ms' | undefined): string {
  return unit === undefined ? formatValue(value) : `${value < 0 ? '-' : ''}${formatDuration(Math.abs(value))}`;
}

function streamFacts({ events, eventsPerSecond, firstEvent, gap, rate }: StreamResult): string[] {
  return [
    `${formatCount(events)} events`,
    `${formatRate(eventsPerSecond)}/s`,
    ...(firstEvent === undefined ? [] : [`first event ${timeWords(firstEvent)}`]),
    ...(gap === undefined ? [] : [`gap ${timeWords(gap)}`]),
    ...(rate === undefined ? [] : [`${formatRate(rate.mean)}/s within a stream`]),
  ];
}

/** Formats p50 and p95. With too few values for a percentile, the mean or the maximum is shown instead. */
function timeWords(figures: TrendFigures): string {
  const { p50, p95, mean, max } = omitMaxima(figures);
  const middle = p50 === undefined ? `avg ${formatDuration(mean)}` : `p50 ${formatDuration(p50)}`;
  return `${middle} ${p95 === undefined ? `max ${formatDuration(max)}` : `p95 ${formatDuration(p95)}`}`;
}

/** Removes the percentiles that would only repeat the maximum. */
export function omitMaxima<T extends TrendFigures>(figures: T): T {
  const keep = (name: 'p95' | 'p99'): number | undefined => (isMerelyMaximum(figures.count, name) ? undefined : figures[name]);
  return { ...figures, p95: keep('p95'), p99: keep('p99') };
}
