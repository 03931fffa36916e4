// Gives calls to the requests that caused them. Time shows that only for a request that was alone in the system.

import { firstAfter, quantileOf, totalMs, type Interval } from '../../../runtime/intervals.ts';
import { highMedianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';
import { callKey } from '../../result/parts/calls.ts';
import { Background, TRAILING_MS, workEndMs } from './background.ts';
import { type Call, liesWithin, routeKey, type SentRequest, type Traffic } from './call.ts';
import { withoutForwarded } from './forwarded-calls.ts';

/** A successful request that was alone, with its calls. */
export interface SingleRequest extends SentRequest {
  readonly calls: readonly Call[];
  /** The time in which its calls began. */
  readonly window: Interval;
}

/** With fewer requests of a route, a timer's call cannot be told from their own. */
export const MIN_REQUESTS = 3;
/** A call that only some requests have is theirs if a timer would fall into as many of them with less than this chance. */
const MAX_CHANCE = 0.02;

/** Returns the requests that were alone, grouped by route. */
export function attributeCalls(traffic: Traffic, minRequests = MIN_REQUESTS): SingleRequest[][] {
  const background = new Background(traffic);
  return [...Map.groupBy(findSingleRequests(traffic), routeKey).values()]
    .filter((requests) => requests.length >= minRequests)
    .map((requests) => withoutBackground(requests, background).map((each) => ({ ...each, calls: withoutForwarded(each.calls) })));
}

function findSingleRequests({ requests, calls, complete }: Traffic): SingleRequest[] {
  const starts = calls.map(({ fromMs }) => fromMs);
  const found: SingleRequest[] = [];
  let busyUntilMs = -Infinity;
  /** The end of the work for the requests before the current series of one route. */
  let othersUntilMs = -Infinity;
  for (const [at, request] of requests.entries()) {
    if (routeKey(requests[at - 1] ?? request) !== routeKey(request)) othersUntilMs = busyUntilMs;
    const { fromMs, toMs } = request;
    const nextMs = requests[at + 1]?.fromMs ?? Infinity;
    // Trailing calls of an earlier request do no harm if it had the same route.
    const isAlone = fromMs >= Math.max(busyUntilMs, othersUntilMs + TRAILING_MS) && toMs <= nextMs;
    busyUntilMs = Math.max(busyUntilMs, workEndMs(request));
    const window = { fromMs, toMs: Math.min(toMs + TRAILING_MS, nextMs) };
    if (isAlone && request.outcome === 'ok' && complete.some((each) => liesWithin(window, each)))
      found.push({ ...request, window, calls: calls.slice(firstAfter(starts, fromMs), firstAfter(starts, window.toMs)) });
  }
  return found;
}

/** Removes the calls that timers and workers happened to make during the requests of one route. */
function withoutBackground(requests: readonly SingleRequest[], background: Background): SingleRequest[] {
  const grouped = requests.map(({ calls }) => Map.groupBy(calls, callKey));
  const durationMs = totalMs(requests.map(({ window }) => window));
  const maxCallsOf = (key: string): number => {
    const counts = grouped.map((byKey) => byKey.get(key)?.length ?? 0);
    if (background.explains(key, sum(counts), durationMs)) return 0;
    // A timer that runs the same statement adds to some requests, so the lowest count is the request's own.
    if (background.has(key)) return quantileOf(counts, 0);
    const chance = background.busyShare ** counts.filter((count) => count > 0).length;
    return highMedianOf(counts) > 0 || chance < MAX_CHANCE ? Infinity : 0;
  };
  const limits = new Map([...new Set(grouped.flatMap((byKey) => [...byKey.keys()]))].map((key) => [key, maxCallsOf(key)]));
  return requests.map((request, at) => ({
    ...request,
    calls: [...(grouped[at] ?? [])].flatMap(([key, own]) => own.slice(0, limits.get(key))).sort((a, b) => a.fromMs - b.fromMs),
  }));
}
