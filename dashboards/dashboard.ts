// The panels and queries of which dashboards are built. dashboards.test.ts checks the generated JSON in grafana/.

import type { Builder } from '@grafana/grafana-foundation-sdk/cog';
import {
  BigValueColorMode,
  BigValueGraphMode,
  LegendDisplayMode,
  LegendPlacement,
  ReduceDataOptionsBuilder,
  SortOrder,
  TooltipDisplayMode,
  VisibilityMode,
  VizLegendOptionsBuilder,
  VizTooltipOptionsBuilder,
} from '@grafana/grafana-foundation-sdk/common';
import {
  type Dashboard,
  MappingType,
  type Panel,
  SpecialValueMatch,
  ThresholdsConfigBuilder,
  ThresholdsMode,
  type ValueMapping,
} from '@grafana/grafana-foundation-sdk/dashboard';
import { PanelBuilder as HeatmapBuilder, YAxisConfigBuilder } from '@grafana/grafana-foundation-sdk/heatmap';
import { DataqueryBuilder, PromQueryFormat } from '@grafana/grafana-foundation-sdk/prometheus';
import { PanelBuilder as StatBuilder } from '@grafana/grafana-foundation-sdk/stat';
import { PanelBuilder as StateTimelineBuilder } from '@grafana/grafana-foundation-sdk/statetimeline';
import type { PanelBuilder as TableBuilder } from '@grafana/grafana-foundation-sdk/table';
import { PanelBuilder as TimeSeriesBuilder } from '@grafana/grafana-foundation-sdk/timeseries';

/** Labels of pushed and recorded runs. '.*' also matches scraped systems, which lack them. */
export const RECORDED = 'scenario=~"$scenario",run=~"$run"';

/** Matchers of the selected nodes, of all nodes, and of the harness. */
export const NODES = `job="windtunnel-node",instance=~"$instance",${RECORDED}`;
export const CLUSTER = `job="windtunnel-node",${RECORDED}`;
export const HARNESS = `job="windtunnel-harness",${RECORDED}`;
/** Matcher of the selected members, among the harness's metrics. */
export const MEMBERS = 'member=~"$member"';
/** Nodes and harness. Both have pools. */
export const EVERYBODY = `job=~"windtunnel-.+",${RECORDED}`;

/** Labels that identify a target, even across scenarios and runs. */
export const TARGET = 'job, instance, scenario, run';

export const DATASOURCE = { type: 'prometheus', uid: '${datasource}' };

/**
 * Time between two scrapes of a run. Grafana would take the scrape interval of its data source, which is 15 s by default, and draw a
 * short run as two points.
 */
export const MIN_STEP = '1s';

export interface Query {
  readonly expr: string;
  /** Name of each series, such as '{{instance}}'. */
  readonly legend: string;
  /** Shows traces of single requests as points with links to Jaeger. */
  readonly exemplars?: true;
  /** Asks only for the value at the end of the time range. */
  readonly instant?: true;
}

export interface PanelOptions {
  readonly title: string;
  /** What the panel shows, and which values are good. */
  readonly description: string;
  /** Grafana's name of the unit: 's', 'reqps', 'bytes', 'short'. */
  readonly unit: string;
  readonly queries: readonly Query[];
  /** Columns out of 24. */
  readonly width?: number;
  /** The text that the panel shows without data. Default: that of its row or its dashboard. */
  readonly whyEmpty?: string;
}

/** Shows lines over time. @param max end of the scale, for shares of a whole */
export function graph({ max, ...options }: PanelOptions & { readonly max?: number }): TimeSeriesBuilder {
  const panel = titled(new TimeSeriesBuilder(), options)
    .min(0)
    .lineWidth(1)
    .fillOpacity(8)
    .showPoints(VisibilityMode.Never)
    .legend(legendOf(true))
    .tooltip(new VizTooltipOptionsBuilder().mode(TooltipDisplayMode.Multi).sort(SortOrder.Descending))
    .height(8)
    .span(options.width ?? 8)
    .targets(targetsOf(options));
  // If all values are 0, Grafana ends the scale at 100, which as a share is 10,000 %.
  if (options.unit === 'percentunit') panel.axisSoftMax(0.001);
  return max === undefined ? panel : panel.max(max);
}

const OUTCOME_COLOURS = { ok: 'green', fail: 'red', info: 'orange' };

/**
 * Shows lines whose names end with an outcome, each in that outcome's colour. Grafana would draw the first one green, even 'fail'.
 * @param colours by the last word of a line's name
 */
export function outcomeGraph(
  options: PanelOptions,
  colours: Readonly<Record<string, string>> = OUTCOME_COLOURS,
): TimeSeriesBuilder {
  const panel = graph(options);
  for (const [outcome, fixedColor] of Object.entries(colours))
    panel.overrideByRegexp(`/(^| )${outcome}$/`, [{ id: 'color', value: { mode: 'fixed', fixedColor } }]);
  return panel;
}

/** Leaves lines that are always 0 out of the legend. Counters begin with every combination of their labels, which would not fit. */
export function withoutIdleNames(panel: TimeSeriesBuilder): TimeSeriesBuilder {
  // Grafana ignores the comparison for a reducer that gives true or false, but requires one.
  const matcher = { id: 'byValue', options: { reducer: 'allIsZero', op: 'gte', value: 0 } };
  return panel.withOverride({
    matcher,
    properties: [{ id: 'custom.hideFrom', value: { legend: true, tooltip: true, viz: false } }],
  });
}

/** The first colour, which a tile without data has too, and others with the values from which they apply, ascending. */
export type Colours = readonly [lowest: string, ...(readonly [from: number, colour: string])[]];

/** For figures, which only the user's thresholds may judge. Without colours, Grafana shows everything from 80 on in red. */
const NEUTRAL: Colours = ['text'];

/** Shows one value in large type on its colour. The last value of a rate says nothing, because the rate runs out after a run. */
export function stat(options: PanelOptions, [lowest, ...others]: Colours = NEUTRAL): StatBuilder {
  const steps = [{ value: null, color: lowest }, ...others.map(([value, color]) => ({ value, color }))];
  return titled(new StatBuilder(), options)
    .thresholds(new ThresholdsConfigBuilder().mode(ThresholdsMode.Absolute).steps(steps))
    .colorMode(others.length === 0 ? BigValueColorMode.None : BigValueColorMode.Background)
    .mappings([IDLE])
    .graphMode(BigValueGraphMode.Area)
    .reduceOptions(new ReduceDataOptionsBuilder().calcs(['lastNotNull']).fields('').values(false))
    .height(4)
    .span(options.width ?? 4)
    .targets(targetsOf(options));
}

/** Shares and quantiles are NaN if nothing happened. */
const IDLE: ValueMapping = {
  type: MappingType.SpecialValue,
  options: { match: SpecialValueMatch.NotANumber, result: { text: 'idle', color: 'text' } },
};

/** Shows the state of several things over time. @param named states by the value of the query */
export function states(
  options: Omit<PanelOptions, 'unit'>,
  named: Readonly<Record<number, { readonly text: string; readonly color: string }>>,
): StateTimelineBuilder {
  const mapping: ValueMapping = { type: MappingType.ValueToText, options: { ...named } };
  return titled(new StateTimelineBuilder(), { ...options, unit: 'none' })
    .mappings([mapping])
    .showValue(VisibilityMode.Auto)
    .mergeValues(true)
    .rowHeight(0.9)
    .fillOpacity(70)
    .legend(legendOf(false))
    .height(8)
    .span(options.width ?? 12)
    .targets(targetsOf(options));
}

export function phaseStates(): Builder<Panel> {
  const colours = { warmup: 'blue', baseline: 'green', fault: 'red', recovery: 'orange', after: 'purple' };
  const phases = Object.entries(colours);
  const terms = phases.map(([name], at) => `${at + 1} * max(${current('distributed_load_phase', HARNESS, `phase="${name}"`)})`);
  return states(
    {
      title: 'Phase',
      description: 'Of the scenario. Every statistic of a result is split by it.',
      queries: [{ expr: terms.join(' + '), legend: 'phase' }],
    },
    Object.fromEntries(phases.map(([text, color], at) => [at + 1, { text, color }])),
  );
}

/** Query for the faults that lasted at any moment of a step. In a long time range, a whole fault may lie between two steps. */
export const FAULTS = `max_over_time(distributed_fault_active{${HARNESS}}[$__interval]) or ${current('distributed_fault_active', HARNESS)}`;

/** A scenario without faults has no such series, and gets one row that says 'none'. */
export function faultStates(): StateTimelineBuilder {
  const { expr, legend } = lines('max', ['kind', 'target'], FAULTS);
  const none = `label_replace(0 * max(up{${HARNESS}} == 1), "kind", "faults", "", "")`;
  return states(
    {
      title: 'Faults',
      description: 'Which fault lasted, from its beginning until the system was whole again.',
      queries: [{ expr: `${expr} or on () ${none}`, legend }],
    },
    { 0: { text: 'none', color: 'transparent' }, 1: { text: 'active', color: 'red' } },
  );
}

/** Shows a histogram over time. The panel's only query must sum the buckets by `le`. */
export function heatmap(options: PanelOptions): Builder<Panel> {
  return titled(new HeatmapBuilder(), options)
    .calculate(false)
    .yAxis(new YAxisConfigBuilder().unit(options.unit))
    .height(8)
    .span(options.width ?? 8)
    .targets(targetsOf(options).map((target) => target.format(PromQueryFormat.Heatmap)));
}

/**
 * Query for the current value of a gauge or total. Leaves out targets that do not answer. Otherwise
 * recorded ones would keep their last values for five minutes, next to those of the next scenario.
 * @param target one of the matchers above
 * @param own matchers of the metric's own labels
 */
export function current(metric: string, target: string, own = ''): string {
  const matchers = own === '' ? target : `${target},${own}`;
  return `${metric}{${matchers}} and on (${TARGET}) up{${target}} == 1`;
}

/** Counts a node once, although Prometheus scrapes it and a run pushes its metrics too. */
export function once(expr: string): string {
  return expr.includes('job="windtunnel-harness"') ? expr : `max without (scenario, run) (${expr})`;
}

/**
 * Query for a quantile of a histogram. The comparison drops NaN, so that a panel without any value can say why.
 * @param metric name without '_bucket'
 */
export function quantile(
  q: number,
  metric: string,
  matchers: string,
  by: readonly string[],
  window = '$__rate_interval',
): string {
  const labels = ['le', ...by].join(', ');
  return `histogram_quantile(${q}, sum by (${labels}) (${once(`rate(${metric}_bucket{${matchers}}[${window}])`)})) >= 0`;
}

/** Lines for the median and the 99th percentile of a histogram, for each value of a label. */
export function percentiles(metric: string, matchers: string, label: string): Query[] {
  return [50, 99].map((p) => ({ expr: quantile(p / 100, metric, matchers, [label]), legend: `{{${label}}} p${p}` }));
}

/** A line for each combination of the labels, named after them. @param words follow that name */
export function lines(aggregate: 'sum' | 'max', labels: readonly string[], expr: string, ...words: string[]): Query {
  const legend = [...labels.map((label) => `{{${label}}}`), ...words].join(' ');
  return { expr: `${aggregate} by (${labels.join(', ')}) (${once(expr)})`, legend };
}

export function mean(metric: string, matchers: string, by: readonly string[]): string {
  const sum = (part: string) => `sum by (${by.join(', ')}) (rate(${metric}_${part}{${matchers}}[$__rate_interval]))`;
  return `${sum('sum')} / ${sum('count')}`;
}

/** Query for the rate of a counter, per second. */
export function rate(metric: string, matchers: string, by: readonly string[], window = '$__rate_interval'): string {
  const sum = by.length === 0 ? 'sum' : `sum by (${by.join(', ')})`;
  return `${sum} (${once(`rate(${metric}{${matchers}}[${window}])`)})`;
}

export function titled<T extends TimeSeriesBuilder | StatBuilder | StateTimelineBuilder | HeatmapBuilder | TableBuilder>(
  panel: T,
  { title, description, unit, whyEmpty }: Omit<PanelOptions, 'queries'>,
): T {
  panel.title(title).description(description).datasource(DATASOURCE).unit(unit).interval(MIN_STEP);
  if (whyEmpty !== undefined) panel.noValue(whyEmpty);
  return panel;
}

function legendOf(isShown: boolean): VizLegendOptionsBuilder {
  const legend = new VizLegendOptionsBuilder().displayMode(LegendDisplayMode.List).placement(LegendPlacement.Bottom);
  return legend.showLegend(isShown).calcs([]);
}

export function targetsOf({ queries }: Pick<PanelOptions, 'queries'>): DataqueryBuilder[] {
  return queries.map(({ expr, legend, exemplars, instant }, at) =>
    (instant ? new DataqueryBuilder().instant() : new DataqueryBuilder().range())
      .refId(refIdOf(at))
      .datasource(DATASOURCE)
      .expr(expr)
      .interval(MIN_STEP)
      .legendFormat(legend)
      .exemplar(exemplars === true),
  );
}

export function refIdOf(at: number): string {
  return String.fromCharCode('A'.charCodeAt(0) + at);
}

export function panelsOf(dashboard: Dashboard): Panel[] {
  return (dashboard.panels ?? []).filter((panel): panel is Panel => 'targets' in panel);
}
