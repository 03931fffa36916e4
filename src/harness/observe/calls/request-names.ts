// Teaches a scenario's table of routes from single requests, and gives those requests the names that follow from it.

import type { RouteTable } from '../../result/routes/route-table.ts';
import { isCounted, type SentRequest, routeKey } from './call.ts';
import { listSlugPatterns, type RoundRequest } from '../../result/routes/slugs.ts';
import type { SingleRequest } from './attribution.ts';

interface Requests {
  readonly sent?: readonly SentRequest[];
  /** The requests whose calls are known. */
  readonly single: readonly SingleRequest[];
}

export interface SurveyedRequests extends Requests {
  readonly routeTable?: RouteTable | undefined;
  readonly warmUp?: readonly SentRequest[];
  readonly unpaced?: Requests | undefined;
}

/** Whether a route with the form of a slug has appeared since the warm-up. Most loads send the same routes in every round. */
export function mayHaveSlugs(table: RouteTable | undefined, warmUp: readonly SentRequest[]): boolean {
  if (table?.isLearning !== true) return false;
  const first = new Set(renameRequests(warmUp, table).map(routeKey));
  return table.list().some((route) => !first.has(routeKey(route)) && listSlugPatterns(route).length > 0);
}

/** Returns the request's `routeKey`, and the keys that it may get once its slugs are learned. */
export function listPossibleKeys(request: SentRequest): string[] {
  const patterns = request.route === undefined ? [] : listSlugPatterns(request.route);
  return [routeKey(request), ...patterns.map(({ name }) => routeKey({ load: request.load, name }))];
}

/** Returns whether the table has merged any routes. @param firstRound earlier rounds are ignored */
export function learnRoutes({ routeTable, warmUp = [], sent = [], single, unpaced }: SurveyedRequests, firstRound = 0): boolean {
  const counted = [...single, ...(unpaced?.single ?? [])];
  const callsByStart = new Map(counted.map(({ fromMs, calls }) => [fromMs, calls.filter(isCounted).map(({ name }) => name)]));
  const all = [...warmUp, ...sent, ...(unpaced?.sent ?? [])].sort((a, b) => a.fromMs - b.fromMs);
  // A slug that comes again in a replay would look like a fixed page.
  const toRoundRequest = ({ route, round, fromMs, responseBytes, isReplay }: SentRequest): RoundRequest[] =>
    route === undefined || isReplay || round === undefined || round < firstRound
      ? []
      : [{ route, round, responseBytes, calls: callsByStart.get(fromMs) }];
  return [...Map.groupBy(all, ({ load }) => load)]
    .map(([load, requests]) => routeTable?.learn(load, requests.flatMap(toRoundRequest)))
    .includes(true);
}

/** Brings a reading up to date with what its table has since learned from another system. */
export function renameReading<Reading extends SurveyedRequests>(reading: Reading): Reading {
  const { routeTable, warmUp = [], unpaced } = reading;
  if (routeTable === undefined) return reading;
  const rename = ({ sent = [], single }: Requests): Requests => ({
    sent: renameRequests(sent, routeTable),
    single: renameRequests(single, routeTable),
  });
  return {
    ...reading,
    ...rename(reading),
    warmUp: renameRequests(warmUp, routeTable),
    ...(unpaced && { unpaced: rename(unpaced) }),
  };
}

export function renameRequests<Request extends SentRequest>(
  requests: readonly Request[],
  table: RouteTable | undefined,
): Request[] {
  return requests.map((request) => {
    const route = request.route && table?.resolve(request.load, request.route);
    if (route === undefined || route.name === request.route?.name) return request;
    return { ...request, route, name: route.name, operation: route.name };
  });
}
