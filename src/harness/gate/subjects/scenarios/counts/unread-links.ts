// Compares the round trips and bytes of a route on the links that could not be read.

import { quantileOf } from '../../../../../runtime/intervals.ts';
import { countLimit } from '../../../../compare/figures/count-rule.ts';
import {
  MIN_REQUESTS,
  type RequestTraffic,
  type SingleRequest,
  type TrafficAmount,
} from '../../../../observe/calls/attribution.ts';
import type { Call } from '../../../../observe/calls/call.ts';
import { linkName } from '../../../../result/parts/calls.ts';
import type { Edge } from '../../../../links/call-report.ts';
import { compareCounts, type CountChange } from './count-change.ts';

const NO_TRAFFIC: RequestTraffic = { roundTrips: 0, bytes: 0, growsPool: false };
/** The bytes of the same messages differ by less than this factor, however they are batched. */
const SAME_BYTES = 1.1;

/** Counts calls that were read as if they were not, so that they can be compared with the other side's round trips. */
export function addAsRoundTrips(unread: SingleRequest['unread'], calls: readonly Call[]): Map<string, RequestTraffic> {
  const all = new Map(unread);
  for (const call of calls) {
    const traffic = all.get(linkName(call)) ?? NO_TRAFFIC;
    const roundTrips = traffic.roundTrips + Number(call.isPipelined !== true);
    all.set(linkName(call), { ...traffic, roundTrips, bytes: traffic.bytes + call.requestBytes + call.responseBytes });
  }
  return all;
}

export function findTrafficChanges(
  link: Edge,
  ...sides: [base: readonly SingleRequest[], head: readonly SingleRequest[]]
): CountChange[] {
  const all = sides.map((requests) => requests.map(({ unread }) => unread.get(linkName(link)) ?? NO_TRAFFIC));
  const settled = all.map((side) => side.filter(({ growsPool }) => !growsPool));
  const [before = [], after = []] = settled.every(({ length }) => length >= MIN_REQUESTS) ? settled : all;
  const compare = (quantity: CountChange['quantity'], figure: keyof TrafficAmount): CountChange[] => {
    const change = compareCounts(
      quantity,
      before.map((each) => each[figure]),
      after.map((each) => each[figure]),
    );
    return change === undefined ? [] : [{ ...change, link }];
  };
  return [
    ...compare('round trips', 'roundTrips').flatMap((change) => discountBatching(change, before, after)),
    ...compare('link bytes', 'bytes'),
  ];
}

/**
 * On a pipelined or multiplexed connection, timing decides how many messages share a round trip, and one side may be luckier
 * throughout. So round trips that vary need the support of the bytes. Without it, a wide gap stays in doubt.
 */
function discountBatching(change: CountChange, before: readonly TrafficAmount[], after: readonly TrafficAmount[]): CountChange[] {
  const [fewer, more] = change.head > change.base ? [before, after] : [after, before];
  const tripsAt = (side: readonly TrafficAmount[], share: number): number => valueAt(side, 'roundTrips', share);
  const isSteady = [fewer, more].every((side) => tripsAt(side, 0.25) === tripsAt(side, 0.75));
  if (isSteady || valueAt(more, 'bytes', 0.5) > SAME_BYTES * valueAt(fewer, 'bytes', 0.5)) return [change];
  return tripsAt(more, 0.25) > countLimit('round trips', tripsAt(fewer, 0.75)) ? [{ ...change, isCertain: false }] : [];
}

function valueAt(amounts: readonly TrafficAmount[], figure: keyof TrafficAmount, share: number): number {
  return quantileOf(
    amounts.map((each) => each[figure]),
    share,
  );
}
