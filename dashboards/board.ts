// Puts panels together as a dashboard, with its variables, its annotations and its links to the others.

import type { Builder } from '@grafana/grafana-foundation-sdk/cog';
import {
  AnnotationQueryBuilder,
  type Dashboard,
  DashboardBuilder,
  DashboardCursorSync,
  DashboardLinkBuilder,
  DashboardLinkType,
  DatasourceVariableBuilder,
  type Panel,
  QueryVariableBuilder,
  RowBuilder,
  TextBoxVariableBuilder,
  type VariableModel,
  VariableRefresh,
  VariableSort,
} from '@grafana/grafana-foundation-sdk/dashboard';
import { DEFAULT_JAEGER_PAGE } from '../src/harness/observe/stack/stack-files.ts';
import { known } from '../src/runtime/assert.ts';
import { CLUSTER, DATASOURCE, FAULTS, MIN_STEP } from './dashboard.ts';
import { KEPT, START } from './run-queries.ts';

/** Every dashboard has the first tag. The second one says in which list of links it stands. */
const TAGS = { all: 'windtunnel', ofRun: 'windtunnel-run', ofReference: 'windtunnel-reference' } as const;
export const RUNS_UID = 'windtunnel-runs';

const NO_RUN = 'No run has this metric in the time range. Choose a run in Runs.';
const NO_NODES = 'No node of the reference cluster has this metric in the time range. For another system, open Cluster.';
export const NO_LINKS =
  'No traffic went through links in this time range. A run may connect directly, and always does to a system that it did not start.';

export interface Row {
  readonly title: string;
  readonly panels: readonly Builder<Panel>[];
  /** The text of its panels without data. Default: that of the dashboard. */
  readonly whyEmpty?: string;
  /**
   * Id of the row, after which its panels are numbered. Links to single panels need stable ids, so a new row takes unused ones.
   * Default: the next id.
   */
  readonly firstId?: number;
  /** Id of the row, if it continues the numbers of another. `firstId` is then that of the panel before its first. */
  readonly id?: number;
}

export interface BoardOptions {
  /** Part of the dashboard's address. Never change it, or links will break. */
  readonly uid: string;
  readonly title: string;
  readonly description: string;
  /** What it shows, or all its variables. Default: the reference cluster, with its nodes and elections. */
  readonly of?: 'any system' | 'harness' | readonly QueryVariableBuilder[];
  readonly moreVariables?: readonly QueryVariableBuilder[];
  readonly annotations?: readonly AnnotationQueryBuilder[];
  /** The text of panels without data. */
  readonly whyEmpty?: string;
  readonly rows: readonly Row[];
}

export function board(options: BoardOptions): Dashboard {
  const { uid, title, description, of, moreVariables = [], annotations = annotationsOf(of), rows } = options;
  const isList = uid === RUNS_UID;
  const dashboard = new DashboardBuilder(`Windtunnel / ${title}`)
    .uid(uid)
    .description(description)
    .tags(isList ? [TAGS.all] : [TAGS.all, of === undefined ? TAGS.ofReference : TAGS.ofRun])
    .timezone('browser')
    .tooltip(DashboardCursorSync.Crosshair)
    .time({ from: isList ? 'now-30d' : 'now-15m', to: 'now' })
    .refresh(isList ? '1m' : '5s')
    .links(links(isList))
    .variables([...variables(of), ...moreVariables])
    .annotations([...annotations]);
  for (const row of rows) {
    dashboard.withRow(new RowBuilder(row.title));
    for (const panel of row.panels) dashboard.withPanel(panel);
  }
  const built = dashboard.build();
  finishPanels(built, options);
  // The builders hide links and switches in a menu. Without a placement they are visible.
  for (const hidden of [...(built.links ?? []), ...(built.annotations?.list ?? [])]) delete hidden.placement;
  return built;
}

/** Gives each panel its id, and its text for the case that it has no data. */
function finishPanels(
  { panels = [] }: Dashboard,
  { rows, of, whyEmpty = of === undefined ? NO_NODES : NO_RUN }: BoardOptions,
): void {
  const following = [...rows];
  let row: Row | undefined;
  let id = 0;
  for (const panel of panels) {
    id++;
    if (panel.type === 'row') {
      row = following.shift();
      id = row?.firstId ?? id;
    }
    panel.id = panel.type === 'row' ? (row?.id ?? id) : id;
    if ('targets' in panel) explainEmptiness(panel, row?.whyEmpty ?? whyEmpty);
  }
}

function explainEmptiness({ type, fieldConfig, targets = [] }: Panel, usual: string): void {
  const { defaults } = known(fieldConfig, 'a panel has a unit');
  defaults.noValue ??= usual;
  // A gauge is read only at the steps of a chart. A tile has no room for another sentence.
  const readsGauge = targets.some((target) => 'expr' in target && String(target.expr).includes('up{'));
  if (readsGauge && type !== 'stat') defaults.noValue += ' A long time range can also miss a short run.';
}

/** The list of runs has its own time range, which no other dashboard may get, and which no other may replace. */
function links(isList: boolean): DashboardLinkBuilder[] {
  const tagged = (title: string, tag: string): DashboardLinkBuilder =>
    new DashboardLinkBuilder(title).type(DashboardLinkType.Dashboards).tags([tag]).includeVars(true).keepTime(!isList);
  const others = [tagged('Windtunnel', TAGS.ofRun), tagged('Reference cluster', TAGS.ofReference).asDropdown(true)];
  return isList
    ? others
    : [new DashboardLinkBuilder('Runs').type(DashboardLinkType.Link).url(`/d/${RUNS_UID}?\${datasource:queryparam}`), ...others];
}

function variables(of: BoardOptions['of']): Builder<VariableModel>[] {
  const source = new DatasourceVariableBuilder('datasource')
    .label('Prometheus')
    .description('Where the metrics are.')
    .type('prometheus');
  if (typeof of === 'object') return [source, ...of];
  const runs = [
    keptValues('scenario', 'Of pushed and recorded runs; a scraped system has none.'),
    keptValues('run', 'Pushed and recorded runs, the newest first; a scraped system has none.').sort(
      VariableSort.AlphabeticalDesc,
    ),
  ];
  if (of === 'harness') return [source, ...runs];
  if (of === 'any system') {
    const members = 'label_values({__name__=~"distributed_member_(cpu_seconds_total|role)"}, member)';
    return [source, withAll(queryVariable('member', 'Members that are shown.', members)), ...runs, jaegerAddress()];
  }
  const nodes = queryVariable('instance', 'Nodes that are shown.', 'label_values(up{job="windtunnel-node"}, instance)');
  return [source, withAll(nodes).label('Node'), ...runs];
}

export function queryVariable(name: string, description: string, query: string): QueryVariableBuilder {
  return new QueryVariableBuilder(name)
    .label(name.replace(/^./, (letter) => letter.toUpperCase()))
    .description(description)
    .datasource(DATASOURCE)
    .query({ query, refId: name })
    .definition(query)
    .refresh(VariableRefresh.OnTimeRangeChanged)
    .sort(VariableSort.AlphabeticalDesc);
}

/** Offers the values of a label of all kept runs, also of those outside the time range. */
export function keptValues(label: 'scenario' | 'run', description: string): QueryVariableBuilder {
  const query = `query_result(max by (${label}) (last_over_time(${START}{job="windtunnel-harness"}${KEPT})))`;
  return withAll(queryVariable(label, description, query)).regex(`/${label}="([^"]+)"/`);
}

function withAll(variable: QueryVariableBuilder): QueryVariableBuilder {
  return variable
    .sort(VariableSort.NaturalAsc)
    .multi(true)
    .includeAll(true)
    .allValue('.*')
    .current({ selected: true, text: 'All', value: '$__all' });
}

function jaegerAddress(): TextBoxVariableBuilder {
  return new TextBoxVariableBuilder('jaeger')
    .label('Jaeger')
    .description("Address of Jaeger's page, for the links of the tables.")
    .defaultValue(DEFAULT_JAEGER_PAGE)
    .current({ selected: false, text: DEFAULT_JAEGER_PAGE, value: DEFAULT_JAEGER_PAGE });
}

function annotationsOf(of: BoardOptions['of']): AnnotationQueryBuilder[] {
  if (typeof of === 'object') return [];
  return of === 'any system' ? [faultWindows()] : [faultWindows(), elections()];
}

export function annotation(name: string, colour: string, expr: string): AnnotationQueryBuilder {
  return new AnnotationQueryBuilder()
    .name(name)
    .datasource(DATASOURCE)
    .enable(true)
    .iconColor(colour)
    .expr(expr)
    .step(MIN_STEP)
    .textFormat('{{scenario}}');
}

/** Grafana joins neighbouring points, so a fault is shaded from start to end. */
function faultWindows(): AnnotationQueryBuilder {
  return annotation('Faults', 'red', `max by (kind, target, scenario) (${FAULTS}) == 1`)
    .titleFormat('{{kind}} {{target}}')
    .tagKeys('kind,target');
}

/**
 * Uses the highest term, because a node that returns with an old term is not an election. In a long time range, the step before
 * may lie before the run, and the lowest term within the step takes its place.
 */
function elections(): AnnotationQueryBuilder {
  const terms = `distributed_raft_term{${CLUSTER}}`;
  const highest = (expr: string): string => `max by (scenario, run) (${expr})`;
  const before = `${highest(`${terms} offset $__interval`)} or ${highest(`min_over_time(${terms}[$__interval])`)}`;
  return annotation('Elections', 'blue', `${highest(`last_over_time(${terms}[$__interval]) or ${terms}`)} > (${before})`)
    .titleFormat('a new term')
    .tagKeys('scenario');
}
