// Building blocks for dashboards. dashboards.test.ts checks the generated JSON in grafana/.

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
  AnnotationQueryBuilder,
  type Dashboard,
  DashboardBuilder,
  DashboardCursorSync,
  DashboardLinkBuilder,
  DashboardLinkType,
  DatasourceVariableBuilder,
  MappingType,
  type Panel,
  QueryVariableBuilder,
  RowBuilder,
  SpecialValueMatch,
  TextBoxVariableBuilder,
  ThresholdsConfigBuilder,
  ThresholdsMode,
  type ValueMapping,
  VariableRefresh,
  VariableSort,
} from '@grafana/grafana-foundation-sdk/dashboard';
import { PanelBuilder as HeatmapBuilder, YAxisConfigBuilder } from '@grafana/grafana-foundation-sdk/heatmap';
import { DataqueryBuilder, PromQueryFormat } from '@grafana/grafana-foundation-sdk/prometheus';
import { PanelBuilder as StatBuilder } from '@grafana/grafana-foundation-sdk/stat';
import { PanelBuilder as StateTimelineBuilder } from '@grafana/grafana-foundation-sdk/statetimeline';
import { PanelBuilder as TableBuilder } from '@grafana/grafana-foundation-sdk/table';
import { PanelBuilder as TimeSeriesBuilder } from '@grafana/grafana-foundation-sdk/timeseries';
import { DEFAULT_JAEGER_PAGE } from '../src/harness/observe/stack/stack-files.ts';

/** Labels of pushed and recorded runs. '.*' also matches scraped systems, which lack them. */
const RECORDED = 'scenario=~"$scenario",run=~"$run"';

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
const TAG = 'windtunnel';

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
}

/** Shows lines over time. @param max end of the scale, for shares of a whole */
export function graph({ max, ...options }: PanelOptions & { readonly max?: number }): Builder<Panel> {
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
  return max === undefined ? panel : panel.max(max);
}

export interface TableOptions extends Omit<PanelOptions, 'queries' | 'unit'> {
  /** The labels that identify a row. A click on the last one offers `links`. */
  readonly labels: readonly string[];
  readonly columns: readonly { readonly head: string; readonly unit: string; readonly expr: string }[];
  readonly links: readonly { readonly title: string; readonly url: string }[];
}

/** Shows a sortable table with a column for each query, as of the end of the time range. */
export function table({ labels, columns, links, ...options }: TableOptions): Builder<Panel> {
  const queries = columns.map(({ head, expr }): Query => ({ expr, legend: head, instant: true }));
  // Grafana calls the column 'Value' if there is one query, and 'Value #A', 'Value #B' and so on if there are several.
  const fieldOf = (at: number): string => (columns.length === 1 ? 'Value' : `Value #${refIdOf(at)}`);
  const panel = titled(new TableBuilder(), { ...options, unit: 'short', queries })
    .height(9)
    .span(options.width ?? 24)
    .targets(targetsOf({ queries }).map((target) => target.format(PromQueryFormat.Table)))
    .withTransformation({ id: 'merge', options: {} })
    .withTransformation({ id: 'organize', options: { excludeByName: { Time: true } } })
    .overrideByName(labels.at(-1) as string, [{ id: 'links', value: links.map((link) => ({ ...link, targetBlank: true })) }]);
  for (const [at, { head, unit }] of columns.entries())
    panel.overrideByName(fieldOf(at), [
      { id: 'unit', value: unit },
      { id: 'displayName', value: head },
    ]);
  return panel;
}

/** The first colour, and others with the values from which they apply, ascending. */
export type Colours = readonly [lowest: string, ...(readonly [from: number, colour: string])[]];

/** For neutral values. Without colours, Grafana shows everything from 80 on in red. */
export const NEUTRAL: Colours = ['text'];

// Alerts fire where red begins. dashboards.test.ts compares them.
export const ERROR_SHARE: Colours = ['green', [0.01, 'orange'], [0.05, 'red']];
export const LATENCY: Colours = ['green', [0.25, 'orange'], [1, 'red']];

/** Shows one value in large type on its colour. The last value of a rate says nothing, because the rate runs out after a run. */
export function stat(
  options: PanelOptions,
  [lowest, ...others]: Colours,
  reducer: 'lastNotNull' | 'max' = 'lastNotNull',
): Builder<Panel> {
  const steps = [{ value: null, color: lowest }, ...others.map(([value, color]) => ({ value, color }))];
  return titled(new StatBuilder(), options)
    .thresholds(new ThresholdsConfigBuilder().mode(ThresholdsMode.Absolute).steps(steps))
    .colorMode(others.length === 0 ? BigValueColorMode.None : BigValueColorMode.Background)
    .mappings([IDLE])
    .graphMode(BigValueGraphMode.Area)
    .reduceOptions(new ReduceDataOptionsBuilder().calcs([reducer]).fields('').values(false))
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
): Builder<Panel> {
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

/** A scenario without faults has no such series, and gets one row that says 'none'. */
export function faultStates(): Builder<Panel> {
  const { expr, legend } = lines('max', ['kind', 'target'], current('distributed_fault_active', HARNESS));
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

/** Query for the last value of each run in the time range. Counters begin at 0 in each run, so that is the run's total. */
export function lastInRange(metric: string, own = ''): string {
  return `last_over_time(${metric}{${HARNESS}${own}}[$__range])`;
}

/** Keeps the latest run of each scenario, among those that are chosen. The query must give one series for each run and labels. */
export function latestRun(expr: string): string {
  const latest = `topk by (scenario) (1, ${lastInRange('distributed_load_start_time_seconds')})`;
  return `sum without (run) (${expr} and on (scenario, run) ${latest})`;
}

/** Query for a quantile of a histogram. @param metric name without '_bucket' */
export function quantile(
  q: number,
  metric: string,
  matchers: string,
  by: readonly string[],
  window = '$__rate_interval',
): string {
  const labels = ['le', ...by].join(', ');
  return `histogram_quantile(${q}, sum by (${labels}) (${once(`rate(${metric}_bucket{${matchers}}[${window}])`)}))`;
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

export interface BoardOptions {
  /** Part of the dashboard's address. Never change it, or links will break. */
  readonly uid: string;
  readonly title: string;
  readonly description: string;
  /** What it shows, or its own variables. Default: the reference cluster, with its nodes and elections. */
  readonly of?: 'any system' | readonly QueryVariableBuilder[];
  readonly rows: readonly { readonly title: string; readonly panels: readonly Builder<Panel>[] }[];
}

export function board({ uid, title, description, of, rows }: BoardOptions): Dashboard {
  const dashboard = new DashboardBuilder(`Windtunnel / ${title}`)
    .uid(uid)
    .description(description)
    .tags([TAG])
    .timezone('browser')
    .tooltip(DashboardCursorSync.Crosshair)
    .time({ from: 'now-15m', to: 'now' })
    .refresh('5s')
    .link(new DashboardLinkBuilder('Windtunnel').type(DashboardLinkType.Dashboards).tags([TAG]).includeVars(true).keepTime(true))
    .variables(variables(of))
    .annotations(of === undefined ? [faultWindows(), elections()] : of === 'any system' ? [faultWindows()] : []);
  for (const row of rows) {
    dashboard.withRow(new RowBuilder(row.title));
    for (const panel of row.panels) dashboard.withPanel(panel);
  }
  const built = dashboard.build();
  // Links to single panels need stable ids.
  for (const [at, panel] of (built.panels ?? []).entries()) panel.id = at + 1;
  // The builders hide links and switches in a menu. Without a placement they are visible.
  for (const hidden of [...(built.links ?? []), ...(built.annotations?.list ?? [])]) delete hidden.placement;
  return built;
}

function titled<T extends TimeSeriesBuilder | StatBuilder | StateTimelineBuilder | HeatmapBuilder | TableBuilder>(
  panel: T,
  { title, description, unit }: PanelOptions,
): T {
  return panel.title(title).description(description).datasource(DATASOURCE).unit(unit) as T;
}

function legendOf(isShown: boolean): VizLegendOptionsBuilder {
  const legend = new VizLegendOptionsBuilder().displayMode(LegendDisplayMode.List).placement(LegendPlacement.Bottom);
  return legend.showLegend(isShown).calcs([]);
}

function targetsOf({ queries }: Pick<PanelOptions, 'queries'>): DataqueryBuilder[] {
  return queries.map(({ expr, legend, exemplars, instant }, at) =>
    (instant ? new DataqueryBuilder().instant() : new DataqueryBuilder().range())
      .refId(refIdOf(at))
      .datasource(DATASOURCE)
      .expr(expr)
      .legendFormat(legend)
      .exemplar(exemplars === true),
  );
}

function refIdOf(at: number): string {
  return String.fromCharCode('A'.charCodeAt(0) + at);
}

function variables(of: BoardOptions['of']) {
  const source = new DatasourceVariableBuilder('datasource')
    .label('Prometheus')
    .description('Where the metrics are.')
    .type('prometheus');
  if (typeof of === 'object') return [source, ...of];
  return [
    source,
    of === undefined
      ? chosen('instance', 'Node', 'Nodes that are shown.', 'label_values(up{job="windtunnel-node"}, instance)')
      : chosen('member', 'Member', 'Members that are shown.', 'label_values(distributed_member_cpu_seconds_total, member)'),
    chosen('scenario', 'Scenario', 'Of pushed and recorded runs; a scraped system has none.', 'label_values(up, scenario)'),
    chosen('run', 'Run', 'Pushed and recorded runs; a scraped system has none.', 'label_values(up, run)'),
    ...(of === 'any system' ? [jaegerAddress()] : []),
  ];
}

function jaegerAddress(): TextBoxVariableBuilder {
  return new TextBoxVariableBuilder('jaeger')
    .label('Jaeger')
    .description("Address of Jaeger's page, for the links of the tables.")
    .defaultValue(DEFAULT_JAEGER_PAGE)
    .current({ selected: false, text: DEFAULT_JAEGER_PAGE, value: DEFAULT_JAEGER_PAGE });
}

function chosen(name: string, label: string, description: string, query: string): QueryVariableBuilder {
  return new QueryVariableBuilder(name)
    .label(label)
    .description(description)
    .datasource(DATASOURCE)
    .query({ query, refId: name })
    .definition(query)
    .refresh(VariableRefresh.OnTimeRangeChanged)
    .sort(VariableSort.NaturalAsc)
    .multi(true)
    .includeAll(true)
    .allValue('.*')
    .current({ selected: true, text: 'All', value: '$__all' });
}

/** Grafana joins neighbouring points, so a fault is shaded from start to end. */
function faultWindows(): AnnotationQueryBuilder {
  return new AnnotationQueryBuilder()
    .name('Faults')
    .datasource(DATASOURCE)
    .enable(true)
    .iconColor('red')
    .expr(`max by (kind, target, scenario) (${current('distributed_fault_active', HARNESS)}) == 1`)
    .step('1s')
    .titleFormat('{{kind}} {{target}}')
    .textFormat('{{scenario}}')
    .tagKeys('kind,target');
}

/** Uses the highest term, because a node that returns with an old term is not an election. */
function elections(): AnnotationQueryBuilder {
  const term = (offset: string) => `max by (scenario, run) (distributed_raft_term{${CLUSTER}}${offset})`;
  return new AnnotationQueryBuilder()
    .name('Elections')
    .datasource(DATASOURCE)
    .enable(true)
    .iconColor('blue')
    .expr(`${term('')} > ${term(' offset 1s')}`)
    .step('1s')
    .titleFormat('a new term')
    .textFormat('{{scenario}}')
    .tagKeys('scenario');
}

export function panelsOf(dashboard: Dashboard): Panel[] {
  return (dashboard.panels ?? []).filter((panel): panel is Panel => 'targets' in panel);
}
