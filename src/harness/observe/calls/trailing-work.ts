// Follows the work that a service goes on with after its response, such as a loop in a background task. Cut off at a fixed time,
// its count would depend on the speed of the machine.

import { firstAfter, type Interval } from '../../../runtime/intervals.ts';
import { callKey, linkName } from '../../result/parts/calls.ts';
import { TRAILING_MS } from './background.ts';
import { CLOCK_SLACK_MS, routeKey, type SentRequest, type Traffic } from './call.ts';
import { MIN_REQUESTS } from './own-share.ts';
import { type LinkEvent, selectReached } from './reach.ts';

interface Event extends LinkEvent, Interval {
  readonly key: string;
}

/** The calls between a response and the next request. */
interface Pause {
  readonly request: SentRequest;
  readonly untilMs: number;
  readonly events: readonly Event[];
}

/** Returns the requests, with `trailsUntilMs` where calls follow a response without a break, and occur in no other pause. */
export function addTrailingWork(traffic: Traffic): readonly SentRequest[] {
  const { requests } = traffic;
  // Only the survey waits for the end of such work.
  if (requests.some(({ round, turn }) => round === undefined || turn !== undefined)) return requests;
  const pauses = listPauses(traffic);
  const unrelated = new Set<string>();
  for (const { request, events, untilMs } of pauses)
    for (const event of events)
      if (isLate(event, request) && event.fromMs > untilMs - TRAILING_MS + 2 * CLOCK_SLACK_MS) unrelated.add(event.key);
  for (const pause of pauses) {
    const chain = new Set(followChain(pause, (key) => !unrelated.has(key)));
    for (const event of pause.events) if (!chain.has(event) && isLate(event, pause.request)) unrelated.add(event.key);
  }
  // A rare timer may have followed one response by chance.
  const repeats = Map.groupBy(
    pauses.flatMap(({ request, events }) => [...new Set(events.map(({ key }) => `${routeKey(request)}\n${key}`))]),
    (each) => each,
  );
  return pauses.map((pause) => {
    const { request } = pause;
    const isOwn = (key: string): boolean =>
      !unrelated.has(key) && (repeats.get(`${routeKey(request)}\n${key}`)?.length ?? 0) >= MIN_REQUESTS;
    const last = followChain(pause, isOwn).at(-1);
    return last !== undefined && isLate(last, request) ? { ...request, trailsUntilMs: last.fromMs + CLOCK_SLACK_MS } : request;
  });
}

function isLate({ fromMs }: Event, { toMs }: SentRequest): boolean {
  return fromMs > toMs + TRAILING_MS;
}

function listPauses({ requests, calls, unread = [], complete }: Traffic): Pause[] {
  const all: Event[] = [
    ...calls
      .filter(({ role }) => role !== 'wait')
      .map(({ from, to, name, fromMs, toMs }) => ({ from, to, fromMs, toMs, key: callKey({ from, to, name }) })),
    ...unread.map((step) => ({ ...step, key: linkName(step), fromMs: step.atMs, toMs: step.atMs })),
  ].sort((a, b) => a.fromMs - b.fromMs);
  const starts = all.map(({ fromMs }) => fromMs);
  return requests.map((request, at) => {
    const recordedMs = complete.find(({ toMs }) => toMs >= request.toMs)?.toMs ?? request.toMs;
    const untilMs = Math.min(recordedMs, (requests[at + 1]?.fromMs ?? Infinity) - CLOCK_SLACK_MS);
    const reached = selectReached(request.service, all.slice(firstAfter(starts, request.fromMs), firstAfter(starts, untilMs)));
    return { request, untilMs, events: reached.filter(({ toMs }) => toMs > request.toMs) };
  });
}

function followChain({ request, events }: Pause, isIncluded: (key: string) => boolean): Event[] {
  const chain: Event[] = [];
  let endMs = request.toMs;
  for (const event of events.filter(({ key }) => isIncluded(key))) {
    if (event.fromMs > endMs + TRAILING_MS) break;
    chain.push(event);
    endMs = Math.max(endMs, event.toMs);
  }
  return chain;
}
