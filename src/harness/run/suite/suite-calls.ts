// Presents the samples of a test suite to the readers of a survey's calls. One route covers unlike requests here, so its most
// costly one stands for it.

import type { Interval } from '../../../runtime/intervals.ts';
import type { SingleRequest } from '../../observe/calls/attribution.ts';
import type { CallAnalysis } from '../../observe/calls/call-analysis.ts';
import { isCounted, routeKey } from '../../observe/calls/call.ts';
import { LinkSpans } from '../../observe/calls/link-spans.ts';
import { summariseRoute } from '../../observe/calls/route-calls.ts';
import { mayBeNPlusOne } from '../../observe/findings/detectors/n-plus-one.ts';
import { callKey } from '../../result/parts/calls.ts';
import type { PlayedSuite } from './play-suite.ts';

export function analyseSuiteCalls({ reading, links, startedWallMs, durationMs }: PlayedSuite): CallAnalysis {
  const shift = <Timed extends Interval>(each: Timed): Timed => ({
    ...each,
    fromMs: each.fromMs - startedWallMs,
    toMs: each.toMs - startedWallMs,
  });
  const requests = reading.single
    .map((each) => ({
      ...shift(each),
      window: shift(each.window),
      calls: each.calls.map(shift),
      doubtful: each.doubtful.map(shift),
    }))
    .sort((a, b) => a.fromMs - b.fromMs);
  const routes = [...Map.groupBy(requests, routeKey).values()];
  const totals = links.analyse();
  const spans = new LinkSpans(startedWallMs);
  return {
    ...totals,
    pass: { requests, calls: requests.flatMap(({ calls }) => calls), complete: [{ fromMs: 0, toMs: durationMs }] },
    byRoute: routes.flatMap((own) => [...groupByLoop(own), own]),
    result: { dependencies: [], byName: [], ...totals.result, routes: routes.map((own) => summariseRoute(own, findWorst(own))) },
    passSpans: () => routes.flatMap((own) => spans.traceOf(findWorst(own))),
  };
}

function findWorst(requests: readonly SingleRequest[]): SingleRequest {
  return requests.reduce((worst, each) =>
    each.calls.filter(isCounted).length >= worst.calls.filter(isCounted).length ? each : worst,
  );
}

/** Returns, for each loop, the requests in which it is longest. Few tests have enough data to show a loop at all. */
function groupByLoop(requests: readonly SingleRequest[]): SingleRequest[][] {
  const longest = new Map<string, { readonly repeats: number; readonly requests: SingleRequest[] }>();
  for (const request of requests)
    for (const [key, calls] of Map.groupBy(request.calls.filter(isCounted), callKey)) {
      const before = longest.get(key);
      if (calls.length === before?.repeats) before.requests.push(request);
      else if (calls.length > (before?.repeats ?? 0) && mayBeNPlusOne(calls[0]?.name ?? '', calls.length))
        longest.set(key, { repeats: calls.length, requests: [request] });
    }
  return [...new Map([...longest.values()].map((loop) => [loop.requests[0], loop.requests])).values()];
}
