// Shows the measurements of user flows: their checks, own metrics and streamed responses.

import { formatCount, formatLatency, formatRate, formatShare, formatValue } from '../../../../runtime/numbers.ts';
import type { OwnMetric, StreamResult, TrendFigures } from '../../../result/parts/own-metrics.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { markCount, plainTable, type Row } from '../../text/layout/block.ts';
import { quote } from '../../text/layout/phrase.ts';
import { formatTrendValue, omitMaxima } from '../../text/figures/own-metric-lines.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { dataTable, numberColumns } from '../html/tables.ts';
import { blockTable } from '../html/page-renderer.ts';

export function ownMetricsPart({ ownMetrics = [], streams = [], loads = [] }: ScenarioResult): Part {
  if (ownMetrics.length + streams.length === 0) return undefined;
  const named = (load: string, name: string): string => (loads.length > 1 ? `${load}: ${name}` : name);
  const table = <Kind extends OwnMetric['kind']>(
    kind: Kind,
    heads: readonly string[],
    cells: (metric: Extract<OwnMetric, { kind: Kind }>) => Row['cells'],
  ): Part => {
    const own = ownMetrics.filter((metric): metric is Extract<OwnMetric, { kind: Kind }> => metric.kind === kind);
    const rows = own.map((metric) => [quote(named(metric.load, metric.name)), ...cells(metric)]);
    return blockTable(`Own metrics: ${kind}`, plainTable(kind, heads, rows));
  };
  const share = ({ count, passed }: { count: number; passed: number }): string =>
    count === 0 ? '–' : formatShare(passed / count);
  return markup`<section class="part"><h3>Own metrics <span class="note">custom metrics that your load recorded</span></h3><div class="columns tables">${[
    table('check', ['passed', 'failed', 'of'], (each) => [
      share(each),
      markCount(each.count - each.passed, 'bad'),
      formatCount(each.count),
    ]),
    table('rate', ['true', 'of'], (each) => [share(each), formatCount(each.count)]),
    table('counter', ['sum', 'a second'], ({ sum, perSecond }) => [formatValue(sum), formatRate(perSecond)]),
    table('trend', ['count', ...TREND], (each) =>
      trendCells(each, each.unit === undefined ? formatValue : (ms) => formatTrendValue(ms, 'ms')),
    ),
    streams.length > 0 && streamTable(streams, named),
  ]}</div></section>`;
}

const TREND = ['min', 'mean', 'p50', 'p95', 'p99', 'max'] as const;

function trendCells(all: TrendFigures, format: (value: number) => string): string[] {
  const figures = omitMaxima(all);
  return [formatCount(figures.count), ...TREND.map((name) => (figures[name] === undefined ? '–' : format(figures[name])))];
}

function streamTable(streams: readonly StreamResult[], named: (load: string, name: string) => string): Markup {
  const rows = streams.flatMap(({ load, operation, events, eventsPerSecond, firstEvent, gap, rate }) => [
    {
      cells: [
        markup`<strong>${named(load, operation)}</strong> <span class="note">${formatRate(eventsPerSecond)} events a second</span>`,
        formatCount(events),
        ...TREND.map(() => ''),
      ],
    },
    ...(firstEvent ? [{ cells: ['to the first event', ...trendCells(firstEvent, formatLatency)] }] : []),
    ...(gap ? [{ cells: ['between events', ...trendCells(gap, formatLatency)] }] : []),
    ...(rate ? [{ cells: ['events a second in a stream', ...trendCells(rate, formatRate)] }] : []),
  ]);
  return dataTable('Streams', [{ head: 'stream' }, ...numberColumns(['count', ...TREND])], rows);
}
