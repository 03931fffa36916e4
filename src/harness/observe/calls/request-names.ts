// Teaches a scenario's table of routes from single requests, and gives those requests the names that follow from it.

import type { RouteTable } from '../../result/routes/route-table.ts';
import { attributeCalls } from './attribution.ts';
import { isCounted, type SentRequest, routeKey, type Traffic } from './call.ts';
import { listSlugPatterns } from '../../result/routes/slugs.ts';

/** @param readTraffic returns the requests and calls after the warm-up */
export function learnRoutes(table: RouteTable | undefined, warmUp: readonly SentRequest[], readTraffic: () => Traffic): void {
  if (table === undefined) return;
  // Attributing calls is slow, and most loads send the same routes in every round.
  const first = new Set(renameRequests(warmUp, table).map(routeKey));
  if (table.list().every((route) => first.has(routeKey(route)) || listSlugPatterns(route).length === 0)) return;
  const traffic = readTraffic();
  const sent = [...warmUp, ...traffic.requests];
  const single = attributeCalls(traffic, 1).flat();
  const callsByStart = new Map(single.map(({ fromMs, calls }) => [fromMs, calls.filter(isCounted).map(({ name }) => name)]));
  for (const [load, requests] of Map.groupBy(sent, (each) => each.load))
    table.learn(
      load,
      requests.flatMap(({ route, round, fromMs }) =>
        route === undefined || round === undefined ? [] : { route, round, calls: callsByStart.get(fromMs) },
      ),
    );
}

export function renameRequests<Request extends SentRequest>(
  requests: readonly Request[],
  table: RouteTable | undefined,
): Request[] {
  return requests.map((request) => {
    const route = request.route && table?.resolve(request.load, request.route);
    if (route === undefined || route.name === request.route?.name) return request;
    return { ...request, route, name: route.name, operation: route.name, formerName: route.formerName };
  });
}
