// Does with a dashboard what Grafana does: resolves its variables, and asks for its panels.

import { type Dashboard, VariableType } from '@grafana/grafana-foundation-sdk/dashboard';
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
  const { from, to, ...variables } = Object.fromEntries(new URL(link).searchParams);
  const chosen = Object.fromEntries(Object.entries(variables).map(([name, value]) => [name.replace('var-', ''), value]));
  return { startSeconds: Number(from) / 1_000, endSeconds: Number(to) / 1_000, chosen };
}

/** Returns the numbers that each tile shows after its reducer, by the tile's title. */
export function shownTiles(dashboard: Dashboard, panels: ReadonlyMap<string, Series[][]>): Record<string, number[]> {
  const tiles = panelsOf(dashboard).filter(({ type }) => type === 'stat');
  return Object.fromEntries(
    tiles.map(({ title = '', options }) => {
      const [reducer] = (options as { reduceOptions: { calcs: string[] } }).reduceOptions.calcs;
      const lines = (panels.get(title) ?? [])
        .flat()
        .map(({ values }) => values.map(([, value]) => Number(value)).filter(Number.isFinite));
      return [title, lines.map((values) => (reducer === 'max' ? Math.max(...values) : Number(values.at(-1))))];
    }),
  );
}

/** Returns the series of each query, by the title of its panel. */
export async function shownPanels(dashboard: Dashboard, prometheus: Prometheus, view: View): Promise<Map<string, Series[][]>> {
  const at = async (query: string): Promise<Instant[]> =>
    (await prometheus.ask<{ result: Instant[] }>('/api/v1/query', { query, time: String(view.endSeconds) })).result;
  const values: Record<string, string> = {
    __rate_interval: '4s',
    __range: `${Math.round(view.endSeconds - view.startSeconds)}s`,
    ...view.chosen,
  };
  for (const { type, name, definition = '', regex = '', allValue } of dashboard.templating?.list ?? []) {
    if (type !== VariableType.Query || name in values) continue;
    const [, expr] = /^query_result\((.*)\)$/.exec(definition) ?? [];
    if (expr === undefined) {
      values[name] = allValue ?? '';
      continue;
    }
    // Grafana applies the regular expression to a line with the labels, the value and the time.
    const lines = (await at(fillIn(expr, values))).map(({ metric, value: [seconds, value] }) => {
      const labels = Object.entries(metric).map(([label, text]) => `${label}="${text}"`);
      return `{${labels.join(',')}} ${value} ${seconds * 1_000}`;
    });
    const found = lines.flatMap((line) => new RegExp(regex.slice(1, -1)).exec(line)?.[1] ?? []);
    values[name] = found.sort().at(-1) ?? '';
  }
  const panels = new Map<string, Series[][]>();
  for (const { title = '', targets = [] } of panelsOf(dashboard)) {
    const answers = (targets as { expr: string; instant?: boolean }[]).map(async ({ expr, instant }) =>
      instant === true
        ? (await at(fillIn(expr, values))).map(({ metric, value }) => ({ metric, values: [value] }))
        : prometheus.queryRange(fillIn(expr, values), { ...view, stepSeconds: 1 }),
    );
    panels.set(title, await Promise.all(answers));
  }
  return panels;
}

/** Titles of the panels of which a query has no number. */
export function emptyPanels(panels: ReadonlyMap<string, readonly (readonly Series[])[]>): string[] {
  const hasData = (series: readonly Series[]): boolean =>
    series.some(({ values }) => values.some(([, value]) => value !== 'NaN'));
  return [...panels].flatMap(([title, queries]) => (queries.every(hasData) ? [] : [title]));
}
