// Tells the work of requests from that of a timer in the same service, where requests overlap and the load never pauses.

import { firstAfter, type Interval, quantileOf } from '../../../runtime/intervals.ts';
import { CLOCK_SLACK_MS, routeKey, type SentRequest } from '../calls/call.ts';

/**
 * Whether the typical request of some route lasts while `count` pieces of this work begin, and until the first has half passed.
 * A timer's work misses most requests, or outlasts them.
 */
export function fillsRequests(work: readonly Interval[], sent: readonly SentRequest[], count = 1): boolean {
  const sorted = work.toSorted((a, b) => a.fromMs - b.fromMs);
  const starts = sorted.map(({ fromMs }) => fromMs);
  const countIn = ({ fromMs, toMs }: SentRequest): number => {
    const from = firstAfter(starts, fromMs - CLOCK_SLACK_MS);
    const first = sorted[from];
    return first === undefined || first.toMs - toMs > toMs - first.fromMs ? 0 : firstAfter(starts, toMs) - from;
  };
  return [...Map.groupBy(sent, routeKey).values()].some((own) => quantileOf(own.map(countIn), 0.5) >= count);
}
