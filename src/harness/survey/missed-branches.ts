// A few single requests easily miss a loop that only some requests run. The load that follows them can show it.

import { largestOf } from '../../runtime/intervals.ts';
import { countLimit } from '../compare/figures/count-rule.ts';
import { Background } from '../observe/calls/background.ts';
import { type Call, isCounted, liesWithin, routeKey, type Traffic } from '../observe/calls/call.ts';
import { attributeInOrder } from '../observe/calls/calls-in-order.ts';
import { callKey } from '../result/parts/calls.ts';

/** The request after a costly one must be cheaper by this factor. */
const MIN_FALL = 1.5;

/** Returns, by `routeKey`, a count that is well above those of the survey, and that some requests of the load have exceeded. */
export function findMissedBranches(surveyed: Traffic, load: Traffic): Map<string, number> {
  const ofLoad = countCalls(load, surveyed);
  const limits = [...countCalls(surveyed, surveyed)].map(
    ([key, counts]) => [key, countLimit('statements', largestOf(counts))] as const,
  );
  // A count that stays high has grown with the load's data.
  const fallsBack = (counts: readonly number[], limit: number): boolean =>
    counts.some((count, at) => count > limit && (counts[at + 1] ?? Infinity) <= Math.min(limit, count / MIN_FALL));
  return new Map(limits.filter(([key, limit]) => fallsBack(ofLoad.get(key) ?? [], limit)));
}

/**
 * Returns, by `routeKey`, the calls before each response that overlapped no other request.
 * @param surveyed shows the calls of timers, and the service of each route
 */
export function countCalls(traffic: Traffic, surveyed: Traffic): Map<string, number[]> {
  const ofTimers = new Set(new Background(surveyed).keys);
  const isOwn = (call: Call): boolean => isCounted(call) && !ofTimers.has(callKey(call));
  const services = new Map(surveyed.requests.map((request) => [routeKey(request), request.service]));
  let busyUntilMs = -Infinity;
  const requests = traffic.requests.flatMap((request, at) => {
    const isAlone = request.fromMs >= busyUntilMs && request.toMs <= (traffic.requests[at + 1]?.fromMs ?? Infinity);
    busyUntilMs = Math.max(busyUntilMs, request.toMs);
    const isRecorded = isAlone && traffic.complete.some((each) => liesWithin(request, each));
    return isRecorded ? { ...request, service: services.get(routeKey(request)) } : [];
  });
  // The time after a response does not count here, so its record may have gaps.
  const complete = [{ fromMs: -Infinity, toMs: Infinity }];
  const byRoute = Map.groupBy(attributeInOrder({ ...traffic, requests, complete }), routeKey);
  return new Map(
    [...byRoute].map(([key, own]) => [
      key,
      own.map(({ calls, toMs }) => calls.filter((call) => call.fromMs <= toMs && isOwn(call)).length),
    ]),
  );
}
