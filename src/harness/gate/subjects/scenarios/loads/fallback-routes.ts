// Many servers respond to any unknown path with a page and status 200, such as the index of a single-page application. Compared
// with that page, each new route would be a regression.

import { highMedianOf } from '../../../../../runtime/median.ts';
import { isCounted } from '../../../../observe/calls/call.ts';
import { callKey } from '../../../../result/parts/calls.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import { type CountedRoute, isCompared, type RouteSide } from '../counts/counted-routes.ts';
import type { JudgedCounts } from '../counts/judge-counts.ts';

/** Responses whose sizes differ by a smaller factor may be the same one. */
const MIN_SIZE_FACTOR = 1.05;

/**
 * Returns the routes of one commit's load to which the other commit sends another response.
 * @param ofOther counts with the other commit's load. The routes that it sends exist there, and are left out
 */
export function listSuspects(counts: JudgedCounts | undefined, owner: Side, ofOther?: JudgedCounts): CountedRoute[] {
  const other = owner === 'head' ? 'base' : 'head';
  const existing = new Set(ofOther?.routes.filter((route) => route[other].sent > 0).map(({ name }) => name));
  return (counts?.routes ?? []).filter(
    (route) => isCompared(route) && !existing.has(route.name) && differInSize(route.base.requests, route.head.requests),
  );
}

/** Returns the suspects for which the other commit makes no call of its own. The other suspects need a probe. */
export function listFallbackRoutes(counts: JudgedCounts | undefined, owner: Side, ofOther?: JudgedCounts): CountedRoute[] {
  const other = owner === 'head' ? 'base' : 'head';
  const common = listCommonCalls((counts?.routes ?? []).map((route) => route[other]));
  return listSuspects(counts, owner, ofOther).filter((route) => makesOnly(common, route[other]));
}

/** Returns the `callKey`s that most routes with calls have, such as the look-up of a session. A fallback page makes them too. */
function listCommonCalls(routes: readonly RouteSide[]): Set<string> {
  const ofRoutes = routes
    .map(({ requests }) => [...new Set(requests.flatMap(({ calls }) => calls.filter(isCounted).map(callKey)))])
    .filter(({ length }) => length > 0);
  const uses = [...Map.groupBy(ofRoutes.flat(), (key) => key)];
  return new Set(uses.filter(([, { length }]) => length > Math.max(2, ofRoutes.length / 2)).map(([key]) => key));
}

function makesOnly(keys: ReadonlySet<string>, { requests }: RouteSide): boolean {
  return requests.every(
    ({ calls, unread }) =>
      calls.filter(isCounted).every((call) => keys.has(callKey(call))) &&
      [...unread.values()].every((each) => each.roundTrips === 0),
  );
}

export function differInSize(...samples: readonly RouteSide['requests'][]): boolean {
  const sizes = samples.map((requests) => highMedianOf(requests.flatMap(({ responseBytes }) => responseBytes ?? [])));
  return Math.max(...sizes) > MIN_SIZE_FACTOR * Math.min(...sizes);
}
