// Does with a dashboard what Grafana does: resolves its variables, and asks for its panels.

import { type Dashboard, type VariableModel, VariableSort, VariableType } from '@grafana/grafana-foundation-sdk/dashboard';
import { known } from '../../src/runtime/assert.ts';
import { panelsOf } from '../dashboard.ts';
import { fillIn } from '../grafana-api.ts';
import type { Prometheus, Series } from './prometheus.ts';

export interface View {
  readonly startSeconds: number;
  readonly endSeconds: number;
  /** Variables that a link sets. The others get all values, or their first one. */
  readonly chosen: Readonly<Record<string, string>>;
}

interface Instant {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [seconds: number, value: string];
}

/** Returns the time range and the variables of a link to a dashboard. */
export function parseLink(link: string): View {
  const { from, to, ...variables } = Object.fromEntries(new URL(link, 'http://grafana').searchParams);
  const chosen = Object.fromEntries(Object.entries(variables).map(([name, value]) => [name.replace('var-', ''), value]));
  return { startSeconds: Number(from) / 1_000, endSeconds: Number(to) / 1_000, chosen };
}

/** Returns the numbers that each tile shows, by the tile's title. */
export function shownTiles(dashboard: Dashboard, panels: ReadonlyMap<string, Series[][]>): Record<string, number[]> {
  const tiles = panelsOf(dashboard).filter(({ type }) => type === 'stat');
  return Object.fromEntries(
    tiles.map(({ title = '' }) => {
      const lines = (panels.get(title) ?? []).flat();
      return [title, lines.map(({ values }) => Number(values.map(([, value]) => Number(value)).findLast(Number.isFinite)))];
    }),
  );
}

/** Grafana draws about this many points in a chart. */
const MAX_POINTS = 700;

export function stepSecondsOf({ startSeconds, endSeconds }: Omit<View, 'chosen'>): number {
  return Math.ceil((endSeconds - startSeconds) / MAX_POINTS);
}

async function queryAtEnd(prometheus: Prometheus, query: string, { endSeconds }: View): Promise<Instant[]> {
  return (await prometheus.ask<{ result: Instant[] }>('/api/v1/query', { query, time: String(endSeconds) })).result;
}

/** Returns the options of a variable, in descending order. */
export async function variableOptions(
  { definition = '', regex = '' }: VariableModel,
  values: Readonly<Record<string, string>>,
  prometheus: Prometheus,
  view: View,
): Promise<string[]> {
  const [, match, label] = /^label_values\((.+), (\w+)\)$/.exec(definition) ?? [];
  if (match !== undefined && label !== undefined)
    return (await prometheus.labelValues(label, fillIn(match, values))).toReversed();
  const [, expr = ''] = /^query_result\((.*)\)$/.exec(definition) ?? [];
  // Grafana applies the regular expression to a line with the labels, the value and the time.
  const lines = (await queryAtEnd(prometheus, fillIn(expr, values), view)).map(({ metric, value: [seconds, value] }) => {
    const labels = Object.entries(metric).map(([name, text]) => `${name}="${text}"`);
    return `{${labels.join(',')}} ${value} ${seconds * 1_000}`;
  });
  const found = lines.flatMap((line) => new RegExp(regex.slice(1, -1)).exec(line)?.[1] ?? []);
  return found.sort().toReversed();
}

/** Returns the values of Grafana's own variables, and of those of the dashboard. */
export async function variableValues(dashboard: Dashboard, prometheus: Prometheus, view: View): Promise<Record<string, string>> {
  const step = stepSecondsOf(view);
  const values: Record<string, string> = {
    __interval: `${step}s`,
    __rate_interval: `${Math.max(4, step + 1)}s`,
    __range: `${Math.round(view.endSeconds - view.startSeconds)}s`,
    __from: String(Math.round(view.startSeconds * 1_000)),
    __to: String(Math.round(view.endSeconds * 1_000)),
    ...view.chosen,
  };
  for (const variable of dashboard.templating?.list ?? []) {
    const { type, name, allValue, sort } = variable;
    if (type !== VariableType.Query || name in values) continue;
    const options = allValue === undefined ? await variableOptions(variable, values, prometheus, view) : [allValue];
    values[name] = options.at(sort === VariableSort.AlphabeticalDesc ? 0 : -1) ?? '';
  }
  return values;
}

/** Returns the series of each query, by the title of its panel. */
export async function shownPanels(dashboard: Dashboard, prometheus: Prometheus, view: View): Promise<Map<string, Series[][]>> {
  const values = await variableValues(dashboard, prometheus, view);
  const panels = new Map<string, Series[][]>();
  for (const { title = '', targets = [] } of panelsOf(dashboard)) {
    const answers = (targets as { expr: string; instant?: boolean }[]).map(async ({ expr, instant }) =>
      instant === true
        ? (await queryAtEnd(prometheus, fillIn(expr, values), view)).map(({ metric, value }) => ({ metric, values: [value] }))
        : prometheus.queryRange(fillIn(expr, values), { ...view, stepSeconds: stepSecondsOf(view) }),
    );
    panels.set(title, await Promise.all(answers));
  }
  return panels;
}

export type ShownRow = Record<string, string | number>;

/** Joins the series of a table to rows, with a cell for each label, and for each query under the head of its column. */
export function shownRows(dashboard: Dashboard, panels: ReadonlyMap<string, Series[][]>, title: string): ShownRow[] {
  const { targets = [] } = known(
    panelsOf(dashboard).find((panel) => panel.title === title),
    `a panel '${title}'`,
  );
  const rows: ShownRow[] = [];
  for (const [at, { legendFormat }] of (targets as { legendFormat: string }[]).entries())
    for (const { metric, values } of panels.get(title)?.[at] ?? []) {
      const cells = { ...metric, [legendFormat]: Number(values[0]?.[1]) };
      const row = rows.find((each) => Object.entries(metric).every(([label, text]) => (each[label] ?? text) === text));
      if (row === undefined || at === 0) rows.push(cells);
      else Object.assign(row, cells);
    }
  return rows;
}

/** Returns the address that a click on a cell opens. */
export function shownLink(dashboard: Dashboard, title: string, column: string, row: ShownRow, variables: ShownRow = {}): string {
  const { overrides = [] } = panelsOf(dashboard).find((panel) => panel.title === title)?.fieldConfig ?? {};
  const links = overrides.find(({ matcher }) => matcher.options === column)?.properties.find(({ id }) => id === 'links');
  const [link] = known(links, `a link in the column '${column}'`).value as { url: string }[];
  return known(link, 'a link')
    .url.replaceAll(/\$\{__data\.fields\.(\w+)[.:]\w+\}/g, (_, head: string) => encodeURIComponent(known(row[head], head)))
    .replaceAll(/\$\{(\w+)(?::\w+)?\}/g, (_, name: string) => String(variables[name] ?? ''));
}

/** Titles of the panels of which a query has no number. */
export function emptyPanels(panels: ReadonlyMap<string, readonly (readonly Series[])[]>): string[] {
  const hasData = (series: readonly Series[]): boolean =>
    series.some(({ values }) => values.some(([, value]) => value !== 'NaN'));
  return [...panels].flatMap(([title, queries]) => (queries.every(hasData) ? [] : [title]));
}
