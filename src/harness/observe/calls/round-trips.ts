// Gives the traffic of unread links to single requests. Such traffic has no names, so the share of heartbeats and polls is
// estimated from the time in which no request was in flight.

import { firstAfter, type Interval, lengthOf } from '../../../runtime/intervals.ts';
import { medianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';
import { linkName } from '../../result/parts/calls.ts';
import type { UnreadTraffic } from '../../links/call-report.ts';
import type { SingleRequest } from './attribution.ts';
import { findIdleTimes } from './background.ts';
import type { Traffic } from './call.ts';

export type TrafficAmount = Pick<UnreadTraffic, 'roundTrips' | 'bytes'>;

/** The traffic of one request on one link. */
export interface RequestTraffic extends TrafficAmount {
  /** The traffic that the link usually carries in as much time without a request. It has been subtracted. */
  readonly background: TrafficAmount;
  /** Whether the request left more connections open, so that the figures include the handshakes of a growing pool. */
  readonly growsPool: boolean;
}

export interface RequestWithTraffic extends SingleRequest {
  /** The traffic of unread connections, by `linkName`. */
  readonly unread: ReadonlyMap<string, RequestTraffic>;
}

const MAX_IDLE_SAMPLES = 50;

/** @param unread has the names of services, and the times of `traffic` */
export function attributeUnreadTraffic(
  requests: readonly SingleRequest[],
  traffic: Traffic,
  unread: readonly UnreadTraffic[],
): RequestWithTraffic[] {
  const idle = findIdleTimes(traffic);
  const links = [...Map.groupBy(unread, linkName)].map(([link, steps]) => {
    const during = indexByTime(steps);
    return { link, during, backgroundIn: indexBackground(idle, during) };
  });
  return requests.map((request) => {
    const entries = links.flatMap(({ link, during, backgroundIn }): [string, RequestTraffic][] => {
      const steps = during(request.window);
      if (steps.length === 0) return [];
      const background = backgroundIn(lengthOf(request.window));
      const own = createAmount((figure) => Math.max(0, sum(steps, (step) => step[figure]) - background[figure]));
      return [[link, { ...own, background, growsPool: sum(steps, (step) => step.addedConnections) > 0 }]];
    });
    return { ...request, unread: new Map(entries) };
  });
}

type TimeIndex = (interval: Interval) => UnreadTraffic[];

function indexByTime(steps: readonly UnreadTraffic[]): TimeIndex {
  const sorted = steps.toSorted((a, b) => a.atMs - b.atMs);
  const times = sorted.map(({ atMs }) => atMs);
  return ({ fromMs, toMs }) => sorted.slice(firstAfter(times, fromMs), firstAfter(times, toMs));
}

/** Joins the idle times, and takes the median of stretches of a given length. A mean would charge every request for a rare burst. */
function indexBackground(idle: readonly Interval[], during: TimeIndex): (durationMs: number) => TrafficAmount {
  const joined: UnreadTraffic[] = [];
  let idleMs = 0;
  for (const interval of idle) {
    for (const step of during(interval)) joined.push({ ...step, atMs: idleMs + step.atMs - interval.fromMs });
    idleMs += lengthOf(interval);
  }
  const duringIdle = indexByTime(joined);
  return (durationMs) => {
    if (joined.length === 0) return createAmount(() => 0);
    const sampleMs = Math.min(durationMs, idleMs / 3);
    const length = Math.min(MAX_IDLE_SAMPLES, Math.round(idleMs / sampleMs));
    const samples = Array.from({ length }, (_, at) => duringIdle({ fromMs: at * sampleMs, toMs: (at + 1) * sampleMs }));
    return createAmount((figure) =>
      Math.floor(medianOf(samples.map((steps) => sum(steps, (step) => step[figure]))) * (durationMs / sampleMs)),
    );
  };
}

function createAmount(compute: (figure: keyof TrafficAmount) => number): TrafficAmount {
  return { roundTrips: compute('roundTrips'), bytes: compute('bytes') };
}
