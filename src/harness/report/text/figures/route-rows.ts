// Joins all that a run knows of each route in one row: its times under load, its cost alone, its calls and its findings.

import { sum } from '../../../../runtime/sum.ts';
import { routeKey } from '../../../observe/calls/call.ts';
import type { RouteCalls } from '../../../result/parts/calls.ts';
import type { Finding, RouteId } from '../../../result/parts/findings.ts';
import type { RouteFigures, SurveyedRoute } from '../../../result/parts/survey.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { showFixedRequests, showRow, showUrlNumber } from '../../../result/shown-names.ts';
import type { FigureRow } from './figure-row.ts';
import { figureRows, toRow } from './figure-rows.ts';
import { OTHER_NAME } from './request-remarks.ts';

export interface RouteRow extends FigureRow {
  readonly surveyed?: SurveyedRoute | undefined;
  readonly calls?: RouteCalls | undefined;
  readonly findings?: readonly Finding[] | undefined;
}

/** Up to this many requests keep the order of their flow, unless they were surveyed. */
const MAX_UNRANKED = 5;
/** A median of fewer responses says more about the requests beside them than about the route. */
const MIN_TIMED = 3;

/** Returns the rows of the short report: the totals, the routes that fail, the slowest routes, and then the rest. */
export function listRankedRows(scenario: ScenarioResult): RouteRow[] {
  if (scenario.survey !== undefined) return listRouteRows(scenario);
  const rows = figureRows(scenario);
  const routes = rows.filter(({ kind }) => kind === 'request').length + showFixedRequests(scenario).size;
  return routes > MAX_UNRANKED ? listRouteRows(scenario) : rows;
}

/** Like `listRankedRows`, but each route gets a row, even if it is the only one. */
export function listRouteRows(scenario: ScenarioResult): RouteRow[] {
  const fixed = showFixedRequests(scenario);
  const { total = [], iteration = [], load = [], step = [] } = Object.groupBy(figureRows(scenario), ({ kind }) => kind);
  const [leading, trailing] = iteration.length === 1 ? [iteration, []] : [[], iteration];
  const routes = joinRoutes(scenario, fixed).sort(compareRoutes);
  if (scenario.survey?.suite !== undefined) return routes.sort((a, b) => compareWorstRequests(a.surveyed, b.surveyed));
  return [...total, ...leading, ...routes, ...load.filter((row) => !fixed.has(row.load ?? '')), ...trailing, ...step];
}

export function isFailing({ failed, surveyed }: RouteRow): boolean {
  return failed > 0 || (surveyed?.failed ?? 0) > 0;
}

/** @param fixed the route of each load that sends one URL. Its figures are stored under its method alone. */
function joinRoutes(scenario: ScenarioResult, fixed: ReadonlyMap<string, string>): RouteRow[] {
  const { requests, loads, survey, calls, diagnosis } = scenario;
  const keyOf = (route: RouteId): string => (fixed.has(route.load) ? route.load : routeKey(route));
  const index = <Route extends RouteId>(routes: readonly Route[] = []): Map<string, Route> =>
    new Map(routes.map((route) => [keyOf(route), route]));
  const timed = index(requests.flatMap(({ load, name, ...rest }) => (load && name ? { ...rest, load, name } : [])));
  const [surveyed, counted] = [index(survey?.routes), index(calls?.routes)];
  const findings = Map.groupBy(
    (diagnosis?.findings ?? []).flatMap((finding) => (finding.routes ?? []).map((route) => ({ route, finding }))),
    ({ route }) => keyOf(route),
  );
  const all = new Map<string, RouteId>([...counted, ...surveyed, ...timed]);
  const byName = Map.groupBy(all.values(), ({ load, name }) => fixed.get(load) ?? name);
  return [...all].map(([key, { load, name }]) => {
    const prefix = (byName.get(name)?.length ?? 0) > 1 ? `${showUrlNumber(load)}: ` : '';
    const label = fixed.get(load) ?? prefix + showRow('request', name, scenario);
    const figures = timed.get(key) ?? { load, name, count: 0, failed: 0, perSecond: 0, okPerSecond: 0, timed: 0, inWarmUp: 0 };
    const dropped = fixed.has(load) ? loads.find((each) => each.load === load)?.dropped : 0;
    return {
      ...toRow(figures, 'request', label, dropped),
      surveyed: surveyed.get(key),
      calls: counted.get(key),
      findings: findings.get(key)?.map(({ finding }) => finding),
    };
  });
}

/** The names beyond the limit come first, because any route may be among them. */
function compareRoutes(one: RouteRow, other: RouteRow): number {
  const by = (value: (row: RouteRow) => number | boolean): number => Number(value(other)) - Number(value(one));
  return by(({ name }) => name === OTHER_NAME) || by(isFailing) || by(({ failed, ended }) => failed / (ended || 1)) || by(costMs);
}

/** Orders the routes of a test suite. Counts come before times, because the slowest request is often just the first. */
export function compareWorstRequests(one: SurveyedRoute | undefined, other: SurveyedRoute | undefined): number {
  const by = (value: (figures: RouteFigures) => number): number =>
    (other?.figures ? value(other.figures) : 0) - (one?.figures ? value(one.figures) : 0);
  return by(({ statements, calls }) => sum([statements, calls], (counts) => counts?.max ?? 0)) || by(({ timeMs }) => timeMs.max);
}

function costMs({ p50 = 0, timed, surveyed }: RouteRow): number {
  return timed >= MIN_TIMED ? p50 : (surveyed?.figures?.timeMs.median ?? p50);
}

/** Returns a note on the order of the routes. Empty if their p50 shows it. */
export function explainOrder(rows: readonly RouteRow[]): string {
  const routes = rows.filter((row) => row.surveyed !== undefined && !isFailing(row));
  const isByMedian = routes.every(({ p50 = 0 }, at) => p50 >= (routes[at + 1]?.p50 ?? 0));
  return isByMedian ? '' : `Sorted by p50, or by 'alone' for a route with fewer than ${MIN_TIMED} responses.`;
}
