// Gives each request all calls that began before the next request did. Those of timers are among them.

import { firstAfter } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import { linkName } from '../../result/parts/calls.ts';
import type { RequestTraffic, SingleRequest } from './attribution.ts';
import { liesWithin, type Traffic } from './call.ts';
import { withoutForwarded } from './forwarded-calls.ts';
import { selectReached } from './reach.ts';

/** Returns the successful requests whose calls were all recorded. */
export function attributeInOrder({ requests, complete, unread = [], ...traffic }: Traffic): SingleRequest[] {
  const calls = withoutForwarded(traffic.calls);
  const steps = unread.map((step) => ({ ...step, fromMs: step.atMs }));
  const events = [...calls, ...steps].sort((a, b) => a.fromMs - b.fromMs);
  const starts = events.map(({ fromMs }) => fromMs);
  return requests.flatMap((request, at): SingleRequest[] => {
    const window = { fromMs: request.fromMs, toMs: requests[at + 1]?.fromMs ?? complete.at(-1)?.toMs ?? request.toMs };
    if (request.outcome !== 'ok' || !complete.some((each) => liesWithin(window, each))) return [];
    const own = selectReached(request.service, events.slice(firstAfter(starts, window.fromMs), firstAfter(starts, window.toMs)));
    const byLink = Map.groupBy(
      own.filter((each) => 'roundTrips' in each),
      linkName,
    );
    const amounts = [...byLink].map(([link, ofLink]): [string, RequestTraffic] => [
      link,
      {
        roundTrips: sum(ofLink, ({ roundTrips }) => roundTrips),
        bytes: sum(ofLink, ({ bytes }) => bytes),
        growsPool: sum(ofLink, ({ addedConnections }) => addedConnections) > 0,
      },
    ]);
    return [{ ...request, window, calls: own.filter((each) => 'name' in each), doubtful: [], unread: new Map(amounts) }];
  });
}
