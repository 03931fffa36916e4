// The rows that `compare`, `history` and the gate read from a scenario's result. They have the names and the figures of the run's
// own page, so that the three commands differ only in their statistics.

import { sum } from '../../../runtime/sum.ts';
import { routeKey } from '../../observe/calls/call.ts';
import type { RouteFigures } from '../../result/parts/survey.ts';
import { withoutForwarded } from '../../observe/calls/forwarded-calls.ts';
import type { PerRequest, RouteCalls } from '../../result/parts/calls.ts';
import type { RequestFigures, RequestTimes } from '../../result/parts/requests.ts';
import type { ScenarioResult, Statistic } from '../../result/schema.ts';
import { showFixedRequests, showRow } from '../../result/shown-names.ts';

interface RowFigures extends Pick<RequestFigures, 'load' | 'name' | 'count' | 'failed' | 'timed'> {
  readonly kind: 'request' | 'iteration' | 'step';
  /** Response times of the successes, in milliseconds. */
  readonly responseTime?: { readonly [Name in keyof RequestTimes]?: number | undefined } | undefined;
}

/** A request, an iteration or a step. A row without a `name` is a total, and one without a `load` covers all loads. */
export interface RequestRow extends RowFigures {
  /** The name on the run's page, such as 'GET /orders'. The load precedes it only if several loads have that name. */
  readonly label: string;
  /** Replaces `label` in reports if the row is stored under its method alone, as those of --url are. */
  readonly labelWithPath?: string | undefined;
  /** The stored histograms that the row covers. */
  readonly cells: readonly Statistic[];
  /** The calls of one such request, if links counted them. With `requests: 0`, they are means over the whole load. */
  readonly route: RouteCalls | undefined;
  /** The counts of `route` that are 0 only because no link could read them. */
  readonly notSeen?: RouteFigures['notSeen'];
  /** Bytes of one successful response. */
  readonly responseBytes: number | undefined;
}

/** Returns the rows of a result. A total is left out if it would repeat another row. */
export function requestRows(scenario: ScenarioResult): RequestRow[] {
  const { flows = [] } = scenario;
  const requests = listSuiteRequests(scenario) ?? scenario.requests;
  const cells = groupCells(scenario);
  const surveyed = new Map(scenario.survey?.routes.map((route) => [routeKey(route), route]));
  const all: RowFigures[] = [...requests.map((row) => ({ ...row, kind: 'request' as const })), ...flows];
  const single = all.filter(({ load, name }) => load !== undefined && name !== undefined);
  const countParts = (row: RowFigures): number => single.filter((each) => each.kind === row.kind && covers(row, each)).length;
  const hasOneLoad = new Set(single.flatMap(({ kind, load }) => (kind === 'request' ? [load] : []))).size < 2;
  const fixed = showFixedRequests(scenario);
  // A fixed request is stored under its method, so the total of that name would join unlike routes.
  const isTotalOfMethod = ({ load, name }: RowName): boolean =>
    load === undefined && single.some((each) => each.name === name && fixed.has(each.load ?? ''));
  return all
    .filter((row) => !isTotalOfMethod(row))
    .filter((row) => row.name !== undefined || (countParts(row) > 1 && (row.load === undefined || !hasOneLoad)))
    .map((row) => {
      const { kind, load, name, count, failed, timed, responseTime } = row;
      const isShared = load !== undefined && name !== undefined && countParts({ ...row, load: undefined }) > 1;
      const route = kind === 'request' ? findCalls(row, scenario, name !== undefined && fixed.has(load ?? '')) : undefined;
      return {
        kind,
        load,
        name,
        count,
        failed,
        timed,
        responseTime,
        label: `${isShared ? `${load}: ` : ''}${labelRow(row, scenario, single.length)}`,
        labelWithPath: load === undefined || name === undefined ? undefined : fixed.get(load),
        cells: cells[kind].filter((cell) => covers(row, { load: cell.load, name: cell.operation })),
        route,
        notSeen: route && surveyed.get(routeKey(route))?.figures?.notSeen,
        responseBytes: kind === 'request' ? (meanResponseBytes(row, scenario) ?? route?.responseBytes?.median) : undefined,
      };
    });
}

/** The routes of a test suite have counts, but no times under load. */
function listSuiteRequests({ survey }: ScenarioResult): Omit<RowFigures, 'kind'>[] | undefined {
  return survey?.suite && survey.routes.map(({ load, name, sent, failed }) => ({ load, name, count: sent, failed, timed: 0 }));
}

/** Returns the mean size of a named request's successful responses. Undefined if no bytes were counted. */
export function meanResponseBytes({ load, name }: RowName, { network = [] }: ScenarioResult): number | undefined {
  const own = network
    .flatMap((each) => ((load ?? each.load) === each.load ? (each.statuses ?? []) : []))
    .filter((each) => each.name === name);
  const bytes = sum(own, ({ okBytes = 0 }) => okBytes);
  return bytes === 0 ? undefined : Math.round(bytes / sum(own, ({ ok }) => ok));
}

/**
 * A request has calls of its own only if it was alone at times. A row that covers all requests has the mean of all calls.
 * @param isFixed whether the row is the only request of its load. It is then stored under its method, and its calls under its URL.
 */
function findCalls(
  { load, name, count }: RowFigures,
  { calls, requests, survey }: ScenarioResult,
  isFixed: boolean,
): RouteCalls | undefined {
  const own = calls?.routes.find((each) => each.load === load && (isFixed || each.name === name));
  // An open count is only a lower bound.
  if (own?.open === true) return undefined;
  // The totals of a survey's own system belong to other requests than these.
  if (survey?.ownSystem !== undefined) return own;
  if (own !== undefined || calls === undefined || count === 0 || count !== requests[0]?.count) return own;
  const perRequest = (total: number): PerRequest => {
    const mean = Number((total / count).toFixed(1));
    return { min: mean, median: mean, max: mean };
  };
  const counted = withoutForwarded(calls.byName.filter(({ role }) => role === undefined));
  return {
    load: load ?? '',
    name: name ?? '',
    requests: 0,
    calls: perRequest(sum(counted, (each) => each.calls)),
    byName: counted.map((each) => ({
      ...each,
      forwardedTo: each.forwardedTo?.slice(),
      calls: perRequest(each.calls),
      rows: perRequest(each.rows ?? 0),
      affectedRows: each.affectedRows === undefined ? undefined : perRequest(each.affectedRows),
      responseBytes: perRequest(each.responseBytes),
    })),
    example: { durationMs: 0, calls: [] },
  };
}

type RowName = Pick<RowFigures, 'load' | 'name'>;

function covers(row: RowName, { load, name }: RowName): boolean {
  return (row.load ?? load) === load && (row.name ?? name) === name;
}

function labelRow({ kind, load, name }: RowFigures, scenario: ScenarioResult, rows: number): string {
  // The page calls a lone function 'iterations', because there are no requests to tell it from.
  if (name !== undefined) return showRow(rows === 1 && name === 'function' ? 'iteration' : kind, name, scenario);
  if (load !== undefined) return `load ${load}`;
  return scenario.steps?.some(({ isRequest }) => isRequest) === true ? 'requests' : 'all';
}

type CellsByKind = Readonly<Record<RowFigures['kind'], readonly Statistic[]>>;

function groupCells({ statistics, steps = [], flows = [] }: ScenarioResult): CellsByKind {
  const inFlows = steps.filter(({ isRequest }) => isRequest);
  const isIteration = ({ load, operation }: Statistic): boolean =>
    flows.some((row) => row.kind === 'iteration' && row.load === load && row.name === operation);
  return {
    request: [...statistics.filter((cell) => !isIteration(cell)), ...inFlows],
    iteration: statistics.filter(isIteration),
    step: steps.filter(({ isRequest }) => isRequest !== true),
  };
}
