// Compares the round trips and bytes of a route on the links that could not be read.

import { quantileOf } from '../../../../../runtime/intervals.ts';
import type { SampleChange } from '../../../../compare/figures/compare-samples.ts';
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
import { type CountSamples, selectRisen } from './count-samples.ts';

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

/** @param note says why the link was not read */
export function sampleUnreadTraffic(
  link: Edge,
  note: string,
  ...sides: [base: readonly SingleRequest[], head: readonly SingleRequest[]]
): CountSamples[] {
  const all = sides.map((requests) => requests.map(({ unread }) => unread.get(linkName(link)) ?? NO_TRAFFIC));
  const settled = all.map((side) => side.filter(({ growsPool }) => !growsPool));
  const [before = [], after = []] = settled.every(({ length }) => length >= MIN_REQUESTS) ? settled : all;
  const sample = (figure: keyof TrafficAmount) => ({
    link,
    before: before.map((each) => each[figure]),
    after: after.map((each) => each[figure]),
  });
  return [
    {
      ...sample('roundTrips'),
      quantity: 'round trips',
      explain: (change) => discountBatching({ ...change, note }, before, selectRisen(after, change)),
    },
    { ...sample('bytes'), quantity: 'link bytes', explain: (change) => ({ ...change, note }) },
  ];
}

/**
 * On a pipelined or multiplexed connection, timing decides how many messages share a round trip, and one side may be luckier
 * throughout. So round trips that vary need the support of the bytes. Without it, a wide gap stays in doubt.
 */
function discountBatching<Change extends SampleChange>(
  change: Change,
  before: readonly TrafficAmount[],
  after: readonly TrafficAmount[],
): Change | undefined {
  const [fewer, more] = change.head > change.base ? [before, after] : [after, before];
  const tripsAt = (side: readonly TrafficAmount[], share: number): number => valueAt(side, 'roundTrips', share);
  const isSteady = change.risen === undefined && [fewer, more].every((side) => tripsAt(side, 0.25) === tripsAt(side, 0.75));
  if (isSteady || valueAt(more, 'bytes', 0.5) > SAME_BYTES * valueAt(fewer, 'bytes', 0.5)) return change;
  if (change.risen !== undefined) return undefined;
  return tripsAt(more, 0.25) > countLimit('round trips', tripsAt(fewer, 0.75)) ? { ...change, isCertain: false } : undefined;
}

function valueAt(amounts: readonly TrafficAmount[], figure: keyof TrafficAmount, share: number): number {
  return quantileOf(
    amounts.map((each) => each[figure]),
    share,
  );
}
