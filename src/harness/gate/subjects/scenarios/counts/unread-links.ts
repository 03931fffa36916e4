// Compares the round trips and bytes of a route on the links that could not be read.

import { quantileOf } from '../../../../../runtime/intervals.ts';
import type { SampleChange, Samples } from '../../../../compare/figures/compare-samples.ts';
import { countLimit } from '../../../../compare/figures/count-rule.ts';
import {
  MIN_REQUESTS,
  type RequestTraffic,
  type SingleRequest,
  type TrafficAmount,
} from '../../../../observe/calls/attribution.ts';
import { linkName } from '../../../../result/parts/calls.ts';
import type { Edge } from '../../../../links/call-report.ts';
import { type CountedRoute, NO_TRAFFIC, type PassReadings } from './counted-routes.ts';
import { type RouteCounter, selectRisen } from './route-counter.ts';

/** The bytes of the same messages differ by less than this factor, however they are batched. */
const SAME_BYTES = 1.1;

export function describeUnreadLink(link: Edge, { base, head }: PassReadings): string {
  const unread = [...head.unread, ...base.unread].find((each) => linkName(each) === linkName(link));
  const why = unread === undefined ? '.' : `, because ${unread.cause}. To see each call: ${unread.remedy}`;
  return `Calls from ${link.from} to ${link.to} are counted as round trips and bytes${why}`;
}

export function makeUnreadCounters(link: Edge, readings: PassReadings): RouteCounter[] {
  const note = describeUnreadLink(link, readings);
  const count = (route: CountedRoute, figure: keyof TrafficAmount): Samples => {
    const { before, after } = listTraffic(route, link);
    return { before: before.map((each) => each[figure]), after: after.map((each) => each[figure]) };
  };
  return [
    {
      quantity: 'round trips',
      link,
      count: (route) => count(route, 'roundTrips'),
      explain(change, route) {
        const { before, after } = listTraffic(route, link);
        const support = findSupport(change, before, selectRisen(after, change));
        if (support === 'none') return undefined;
        return support === 'weak' ? { note, isCertain: false } : { note };
      },
    },
    { quantity: 'link bytes', link, count: (route) => count(route, 'bytes'), explain: () => ({ note }) },
  ];
}

/** Leaves out the requests that have opened a connection for a pool, if enough others remain. */
function listTraffic({ base, head }: CountedRoute, link: Edge): Record<keyof Samples, RequestTraffic[]> {
  const onLink = ({ unread }: SingleRequest): RequestTraffic => unread.get(linkName(link)) ?? NO_TRAFFIC;
  const all = { before: base.requests.map(onLink), after: head.requests.map(onLink) };
  const before = all.before.filter(({ growsPool }) => !growsPool);
  const after = all.after.filter(({ growsPool }) => !growsPool);
  return Math.min(before.length, after.length) >= MIN_REQUESTS ? { before, after } : all;
}

/**
 * On a pipelined or multiplexed connection, timing decides how many messages share a round trip, and one side may be luckier
 * throughout. So round trips that vary need the support of the bytes. Without it, a wide gap stays in doubt.
 */
function findSupport(
  change: SampleChange,
  before: readonly TrafficAmount[],
  after: readonly TrafficAmount[],
): 'strong' | 'weak' | 'none' {
  const [fewer, more] = change.head > change.base ? [before, after] : [after, before];
  const tripsAt = (side: readonly TrafficAmount[], share: number): number => valueAt(side, 'roundTrips', share);
  const isSteady = change.risen === undefined && [fewer, more].every((side) => tripsAt(side, 0.25) === tripsAt(side, 0.75));
  if (isSteady || valueAt(more, 'bytes', 0.5) > SAME_BYTES * valueAt(fewer, 'bytes', 0.5)) return 'strong';
  if (change.risen !== undefined) return 'none';
  return tripsAt(more, 0.25) > countLimit('round trips', tripsAt(fewer, 0.75)) ? 'weak' : 'none';
}

function valueAt(amounts: readonly TrafficAmount[], figure: keyof TrafficAmount, share: number): number {
  return quantileOf(
    amounts.map((each) => each[figure]),
    share,
  );
}
