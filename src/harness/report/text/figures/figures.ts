// The tables of a scenario's main figures and their legends, for the screen, the summary and Markdown.

import { formatLatency, plural } from '../../../../runtime/numbers.ts';
import { metricNameOf } from '../../../result/metric-names.ts';
import type { ScenarioResult, Statistic } from '../../../result/schema.ts';
import { type FigureRow, rateHead, subjectNoun } from './figure-row.ts';
import { figureRows } from './figure-rows.ts';
import { headlineTitle, listNamedEntries } from './headline.ts';
import { asRequests } from './request-view.ts';
import { listRankedRows, type RouteRow } from './route-rows.ts';
import type { Table } from '../layout/block.ts';
import { briefColumns, figureTable } from './figure-table.ts';

export interface Figures {
  readonly table: Table;
  /** Number of leading rows that cover all loads together. The other rows break them down. */
  readonly totals: number;
  /** The source of each row, in a table of routes. */
  readonly routes?: readonly RouteRow[];
}

/** Returns the table of the whole scenario: its total, and a row for each load, request and step. */
export function requestFigures(scenario: ScenarioResult): Figures {
  const rows = figureRows(scenario);
  return { table: tableOf('', rateHead(scenario), rows), totals: rows.length };
}

function routeFigures(scenario: ScenarioResult): Figures {
  const routes = listRankedRows(scenario);
  const totals = routes.slice(0, 2).filter(({ kind }) => kind === 'total' || kind === 'iteration').length;
  return { table: tableOf('', rateHead(scenario), routes), totals, routes };
}

/** Returns the tables of the short report. With faults, a table of phases takes the place of a table that has no flows. */
export function shortFigures(scenario: ScenarioResult): Figures[] {
  const phases = listNamedEntries(scenario);
  if (scenario.faults.length === 0 || phases.length === 0) return [routeFigures(scenario)];
  const rows = phases.map(({ name, entry }): FigureRow => ({
    ...entry,
    kind: 'total',
    label: name,
    perSecond: entry.okPerSecond,
  }));
  const ofPhases = { table: tableOf(headlineTitle(scenario), 'ok/s', rows), totals: rows.length };
  return scenario.steps === undefined && scenario.survey === undefined
    ? [ofPhases]
    : [{ ...routeFigures(scenario), totals: 1 }, ofPhases];
}

function tableOf(title: string, rate: string, rows: readonly FigureRow[]): Table {
  return figureTable(title, briefColumns(rate, rows), rows);
}

/**
 * Returns a note that the table shows response times, while some thresholds judge service times. Empty if no threshold judges
 * service times.
 */
export function timesLegend({ thresholds, script }: ScenarioResult): string {
  if (script !== undefined)
    return 'the table times successes, including connecting but not sleep; thresholds are computed as in k6';
  const onService = thresholds.filter(({ metric }) => /^(service|request)_time$/.test(metricNameOf(metric)));
  const names = new Set(onService.map(({ metric }) => metric.replace(/\{.*/s, '').trim()));
  if (names.size === 0) return '';
  return `the times above include waits in the client, which are left out of ${[...names].join(', ')}`;
}

/** A response of the warm-up is worth a remark if it took twice as long as any later one, and at least this much longer. */
const NOTABLY_SLOWER_MS = 100;

/** Says how many requests of the warm-up the times leave out, and names the slowest if it stands out. Empty if there are none. */
export function warmUpLegend(scenario: ScenarioResult, onlyIfSlow = false): string {
  const ok = asRequests(scenario).statistics.filter(({ outcome }) => outcome === 'ok');
  const { warmUp = [], later = [] } = Object.groupBy(ok, ({ phase }) => (phase === 'warmup' ? 'warmUp' : 'later'));
  const slowestOf = (all: readonly Statistic[]): number => all.reduce((ms, each) => Math.max(ms, each.responseTime.max), 0);
  const [hiddenMs, shownMs] = [slowestOf(warmUp), slowestOf(later)];
  const count = scenario.requests[0]?.inWarmUp ?? 0;
  if (count === 0) return '';
  const isSlow = hiddenMs >= Math.max(2 * shownMs, shownMs + NOTABLY_SLOWER_MS);
  if (onlyIfSlow && !isSlow) return '';
  const slowest = isSlow ? `, ${count === 1 ? 'which' : 'of which the slowest'} took ${formatLatency(hiddenMs)}` : '';
  return `the times leave out the warm-up: ${plural(count, subjectNoun(scenario))}${slowest}`;
}
