// The metrics that members report: those of the services, then those of their runtimes.

import { isOfRuntime } from '../../../result/parts/members.ts';
import type { MemberMetric, ScenarioResult } from '../../../result/schema.ts';
import { markup, type Part } from '../html/markup.ts';
import { memberCharts } from '../charts/scenario-charts.ts';
import type { ScenarioContext } from './scenario-context.ts';

/** For each suffix of a metric's name, the unit of its chart and the factor that converts to this unit. */
const UNITS = [
  ['_seconds', 'ms', 1_000],
  ['_milliseconds', 'ms', 1],
  ['_bytes', 'bytes', 1],
] as const;

export function memberMetricsPart({ memberMetrics = [] }: ScenarioResult, { charts, group }: ScenarioContext): Part {
  const gallery = (heading: string, note: string, metrics: readonly MemberMetric[]): Part => {
    const drawn = metrics.flatMap((metric) => {
      const isLevel = metric.kind === 'value' && !/_(timestamp|start_time)_seconds$/.test(metric.name);
      const [, unit, factor = 1] = (isLevel && UNITS.find(([ending]) => metric.name.endsWith(ending))) || [];
      const series = metric.series.map(({ member, labels, values }) => ({
        member,
        labels: legendOf(labels, metric),
        values: values.map((value) => (value === null ? null : value * factor)),
      }));
      return memberCharts({ memberMetrics: [{ ...metric, series }] }, group).map((chart) =>
        charts.add({ ...chart, unit: unit ?? chart.unit }, metric.kind === 'per second' ? 'a second' : undefined),
      );
    });
    return (
      drawn.length > 0 &&
      markup`<section class="part"><h3>${heading} <span class="note">${note}</span></h3><div class="columns">${drawn}</div></section>`
    );
  };
  return [
    gallery(
      'Service metrics',
      'metrics that they report',
      memberMetrics.filter(({ name }) => !isOfRuntime(name)),
    ),
    gallery(
      'Runtimes',
      'further metrics that changed',
      memberMetrics.filter(({ name }) => isOfRuntime(name)),
    ),
  ];
}

const LABEL = /[^,=]+="(?:[^"\\]|\\.)*"/g;

/**
 * Returns a series' text for the legend. If a chart has several series, the labels that all of them share are left out. Quantiles
 * are written as percentiles.
 */
function legendOf(labels: string | undefined, { series }: MemberMetric): string | undefined {
  const isShared = (label: string) => series.length > 1 && series.every((each) => each.labels?.includes(label));
  const own = (labels?.match(LABEL) ?? []).filter((label) => !isShared(label));
  const percentile = (_: string, quantile: string) => `p${Number((Number(quantile) * 100).toFixed(3))}`;
  return own.map((label) => label.replace(/^quantile="([\d.]+)"/, percentile)).join(' ') || undefined;
}
