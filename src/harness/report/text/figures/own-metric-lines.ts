// Describes each check, metric and streamed response of a flow: as a sentence, and as rows for the page's tables.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { OwnMetric, StreamResult, TrendFigures } from '../../../result/parts/own-metrics.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { formatCount, formatRate, formatShare, formatValue, plural, formatLatency } from '../../../../runtime/numbers.ts';
import { type Item, type List, type Row, type Table, markCount, plainTable } from '../layout/block.ts';
import { phrase, quote, series } from '../layout/phrase.ts';
import { isMerelyMaximum } from '../../../result/parts/latency.ts';

const TREND = ['min', 'mean', 'p50', 'p95', 'p99', 'max'] as const;
const HEADS = {
  check: ['passed', 'failed', 'of'],
  rate: ['true', 'of'],
  counter: ['sum', 'a second'],
  trend: ['count', ...TREND],
  stream: ['count', 'a second', ...TREND],
} as const;

interface OwnFigure {
  /** ✓ or ✗ for a check, · for all else. */
  readonly symbol: '✓' | '✗' | '·';
  readonly name: string;
  readonly kind: keyof typeof HEADS;
  readonly facts: readonly string[];
  /** The figures below the `HEADS` of the kind. */
  readonly cells: Row['cells'];
  readonly furtherRows?: readonly Row['cells'][];
}

/** Returns the figures of a scenario's streams, checks and custom metrics. Failed checks come first. */
function ownFigures({ ownMetrics = [], streams = [], loads }: ScenarioResult): OwnFigure[] {
  const named = (name: string, load: string): string => (loads.length > 1 ? `${name} (${load})` : name);
  const all = [
    ...streams.map((each): OwnFigure => describeStream(each, named(each.operation, each.load))),
    ...ownMetrics.map((each): OwnFigure => ({
      symbol: symbolOf(each),
      name: named(each.name, each.load),
      kind: each.kind,
      ...describeValues(each),
    })),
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

/** Returns one table for each kind that the scenario has. */
export function ownFigureTables(scenario: ScenarioResult): Table[] {
  const all = ownFigures(scenario);
  return Object.entries(HEADS).flatMap(([kind, heads]) => {
    const rows = all
      .filter((each) => each.kind === kind)
      .flatMap(({ name, cells, furtherRows }): Row['cells'][] => [
        [{ text: quote(name), tone: furtherRows && 'strong' }, ...cells],
        ...(furtherRows ?? []),
      ]);
    return rows.length === 0 ? [] : plainTable(kind, heads, rows);
  });
}

function symbolOf(metric: OwnMetric): OwnFigure['symbol'] {
  if (metric.kind !== 'check' || metric.count === 0) return '·';
  return metric.passed === metric.count ? '✓' : '✗';
}

function describeValues(metric: OwnMetric): Pick<OwnFigure, 'facts' | 'cells'> {
  if (metric.kind === 'counter') {
    const total = formatValue(metric.sum);
    const rate = formatRate(metric.perSecond);
    return { facts: [total, `${rate}/s`], cells: [total, rate] };
  }
  if (metric.kind === 'trend')
    return {
      facts: [plural(metric.count, 'value'), ...trendFacts(omitMaxima(metric))],
      cells: [formatCount(metric.count), ...trendCells(metric, (value) => formatTrendValue(value, metric.unit))],
    };
  const { kind, passed, count } = metric;
  const share = count === 0 ? '–' : formatShare(passed / count);
  const tally = `${formatCount(passed)} of ${formatCount(count)} ${kind === 'check' ? 'passed' : 'true'}`;
  return {
    facts: [count === 0 ? tally : `${tally} (${share})`],
    cells: [share, ...(kind === 'check' ? [markCount(count - passed, 'bad')] : []), formatCount(count)],
  };
}

function trendCells(all: TrendFigures, format: (value: number) => string): string[] {
  const figures = omitMaxima(all);
  return TREND.map((name) => (figures[name] === undefined ? '–' : format(figures[name])));
}

function trendFacts({ min, mean, p50, p95, p99, max, unit, chosen }: Extract<OwnMetric, { kind: 'trend' }>): string[] {
  return Object.entries(chosen ?? { min, avg: mean, p50, p95, p99, max }).flatMap(([name, value]) =>
    value === undefined || name === 'count' ? [] : [`${name} ${formatTrendValue(value, unit)}`],
  );
}

function formatTrendValue(value: number, unit: 'ms' | undefined): string {
  return unit === undefined ? formatValue(value) : `${value < 0 ? '-' : ''}${formatDuration(Math.abs(value))}`;
}

function describeStream(stream: StreamResult, name: string): OwnFigure {
  const toRows = (label: string, figures: TrendFigures | undefined, format: (value: number) => string): string[][] =>
    figures === undefined ? [] : [[label, formatCount(figures.count), '', ...trendCells(figures, format)]];
  return {
    symbol: '·',
    name,
    kind: 'stream',
    facts: streamFacts(stream),
    cells: [formatCount(stream.events), formatRate(stream.eventsPerSecond)],
    furtherRows: [
      ...toRows('to the first event', stream.firstEvent, formatLatency),
      ...toRows('between events', stream.gap, formatLatency),
      ...toRows('events a second in a stream', stream.rate, formatRate),
    ],
  };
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
function omitMaxima<T extends TrendFigures>(figures: T): T {
  const keep = (name: 'p95' | 'p99'): number | undefined => (isMerelyMaximum(figures.count, name) ? undefined : figures[name]);
  return { ...figures, p95: keep('p95'), p99: keep('p99') };
}
