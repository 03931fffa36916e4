// Pairs the single requests of both sides by route, and counts the totals of each request.

import { lengthOf, quantileOf } from '../../../../../runtime/intervals.ts';
import {
  includeDoubtful,
  isInDoubt,
  MIN_REQUESTS,
  type RequestTraffic,
  type SingleRequest,
  type TrafficAmount,
} from '../../../../observe/calls/attribution.ts';
import { type Call, isCounted, routeKey, type SentRequest } from '../../../../observe/calls/call.ts';
import { linkName } from '../../../../result/parts/calls.ts';
import type { PlanBook } from '../../../../result/plans/statement-plan.ts';
import type { WorkerCalls } from '../../../../survey/effects/worker-calls.ts';
import type { SurveyReading } from '../../../../survey/survey.ts';
import type { Edge, LinkGap } from '../../../../links/call-report.ts';
import type { Side } from '../../benchmarks/paired-round.ts';

export interface PassReading extends SurveyReading {
  readonly plans?: PlanBook | undefined;
  readonly workers?: WorkerCalls | undefined;
  /** Further requests, each with the calls of its jobs. */
  readonly jobs?: readonly SingleRequest[];
}

export type PassReadings = Readonly<Record<Side, PassReading>>;

export interface RouteSide {
  readonly sent: number;
  readonly failed: number;
  /** The HTTP status of the last request that failed, if it got a response. */
  readonly failedStatus: number | undefined;
  /** Empty if too few requests succeeded alone. One or two suffice if no others were sent. */
  readonly requests: readonly SingleRequest[];
}

export interface CountedRoute extends Pick<SentRequest, 'load' | 'name' | 'operation'>, Readonly<Record<Side, RouteSide>> {}

export const NO_TRAFFIC: RequestTraffic = { roundTrips: 0, bytes: 0, growsPool: false };

export function isMissed({ from, to }: Edge, { service }: LinkGap): boolean {
  return service === undefined || service === from || service === to;
}

/** Returns the links that both sides have, and that carried unread traffic on either. */
export function listUnreadLinks({ base, head }: PassReadings): Edge[] {
  const gaps = [...base.gaps, ...head.gaps];
  const used = new Set([...base.single, ...head.single].flatMap(({ unread }) => [...unread.keys()]));
  const links = new Map([...base.links, ...head.links].map((link) => [linkName(link), link]));
  return [...links.values()].filter((link) => used.has(linkName(link)) && !gaps.some((gap) => isMissed(link, gap)));
}

/**
 * Calls that only one side could read would look new or removed. They count as round trips, or not at all if the other side has
 * no link for them.
 */
export function pairRoutes({ base, head }: PassReadings): CountedRoute[] {
  const gaps = [...base.gaps, ...head.gaps];
  const isPartlyRead = (link: string): boolean =>
    [base, head].every(
      ({ single, unread }) =>
        unread.some((each) => linkName(each) === link) &&
        single.some(({ calls }) => calls.some((call) => isCounted(call) && linkName(call) === link)),
    );
  const unreadLinks = new Set(
    listUnreadLinks({ base, head })
      .map(linkName)
      .filter((link) => !isPartlyRead(link)),
  );
  const splitCalls = (calls: readonly Call[]) =>
    Object.groupBy(
      calls.filter((call) => !gaps.some((gap) => isMissed(call, gap))),
      (call) => (unreadLinks.has(linkName(call)) ? 'unread' : 'read'),
    );
  const toComparable = (request: SingleRequest): SingleRequest => {
    const own = splitCalls(request.calls);
    const doubtful = splitCalls(request.doubtful);
    const unread = addAsRoundTrips(request.unread, own.unread ?? [], doubtful.unread ?? []);
    return { ...request, calls: own.read ?? [], doubtful: doubtful.read ?? [], unread };
  };
  const index = (reading: SurveyReading) => {
    const [all, alone] = [Map.groupBy(reading.sent, routeKey), Map.groupBy(reading.single, routeKey)];
    return (key: string): RouteSide => {
      const [sent = [], single = []] = [all.get(key), alone.get(key)];
      const failed = sent.filter(({ outcome }) => outcome !== 'ok');
      const requests = single.length < Math.min(MIN_REQUESTS, sent.length) ? [] : single.map(toComparable);
      return { sent: sent.length, failed: failed.length, failedStatus: failed.at(-1)?.status, requests };
    };
  };
  const [inBase, inHead] = [index(base), index(head)];
  const routes = new Map([...base.sent, ...head.sent].map((request) => [routeKey(request), request]));
  return [...routes].map(([key, { load, name, operation }]) => ({
    load,
    name,
    operation,
    base: inBase(key),
    head: inHead(key),
  }));
}

/** Counts calls that were read as if they were not, so that they can be compared with the other side's round trips. */
function addAsRoundTrips(
  unread: SingleRequest['unread'],
  own: readonly Call[],
  doubtful: readonly Call[],
): Map<string, RequestTraffic> {
  const all = new Map(unread);
  const add = ({ roundTrips, bytes }: TrafficAmount, call: Call): TrafficAmount => ({
    roundTrips: roundTrips + Number(call.isPipelined !== true),
    bytes: bytes + call.requestBytes + call.responseBytes,
  });
  for (const call of own) {
    const traffic = all.get(linkName(call)) ?? NO_TRAFFIC;
    all.set(linkName(call), { ...traffic, ...add(traffic, call) });
  }
  for (const call of doubtful) {
    const traffic = all.get(linkName(call)) ?? NO_TRAFFIC;
    all.set(linkName(call), { ...traffic, doubtful: add(traffic.doubtful ?? NO_TRAFFIC, call) });
  }
  return all;
}

/** Returns the number of single requests on the side that has fewer. */
export function countRequests({ base, head }: CountedRoute): number {
  return Math.min(base.requests.length, head.requests.length);
}

export function isCompared(route: CountedRoute): boolean {
  return countRequests(route) > 0;
}

export function alwaysFails({ sent, failed }: RouteSide): boolean {
  return sent > 0 && failed === sent;
}

/** Single requests of two cold systems can differ by this much. */
export const MIN_SINGLE_GAIN_MS = 20;

/** Whether the single requests take twice as long in HEAD: both the typical one, and the fastest, which noise affects least. */
export function isMuchSlower(route: CountedRoute): boolean {
  const timeAt = (side: Side, share: number): number => quantileOf(route[side].requests.map(lengthOf), share);
  return countRequests(route) >= MIN_REQUESTS && [0, 0.5].every((share) => timeAt('head', share) > 2 * timeAt('base', share));
}

/** Returns the route as if all its doubtful calls were its own. Without any, that is `route` itself. */
export function withDoubtfulCalls(route: CountedRoute): CountedRoute {
  const { base, head } = route;
  if (![...base.requests, ...head.requests].some(isInDoubt)) return route;
  return withRequests(route, base.requests.map(includeDoubtful), head.requests.map(includeDoubtful));
}

export function withRequests(route: CountedRoute, base: readonly SingleRequest[], head: readonly SingleRequest[]): CountedRoute {
  return { ...route, base: { ...route.base, requests: base }, head: { ...route.head, requests: head } };
}
