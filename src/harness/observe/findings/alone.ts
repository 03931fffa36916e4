// Compares the time of a route alone with its time under load. A route that is quick alone and slow under load waits for something.

import { lengthOf, quantileOf } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import type { RequestFigures } from '../../result/parts/requests.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { CallAnalysis } from '../calls/call-analysis.ts';
import { routeKey, type SentRequest } from '../calls/call.ts';
import { named, time } from './format.ts';
import type { Sample } from './samples.ts';
import { MIN_MS, MIN_SHARE } from './thresholds.ts';

export interface WaitingRoute {
  readonly name: string;
  readonly aloneMs: number;
  /** The p50 of the table of routes, which counts from when a request was due. */
  readonly loadedMs: number;
}

/**
 * Returns a function that gives the time which a request would have taken alone: the median of its route's single requests, or
 * else the fastest success of its route.
 */
export function aloneTimes({ load, byRoute }: CallAnalysis): (request: SentRequest) => number {
  const times = new Map<string, number>();
  for (const request of load?.requests ?? [])
    if (request.outcome === 'ok')
      times.set(routeKey(request), Math.min(times.get(routeKey(request)) ?? Infinity, lengthOf(request)));
  for (const own of byRoute) if (own[0] !== undefined) times.set(routeKey(own[0]), quantileOf(own.map(lengthOf), 0.5));
  return (request) => times.get(routeKey(request)) ?? 0;
}

/**
 * Returns the route that loses the most time under load, if its median is at least twice its time alone.
 * @param load empty for all loads
 * @param call leaves out the routes that are known not to make this call
 */
export function findWaitingRoute(result: ScenarioResult, load: string, call?: string): WaitingRoute | undefined {
  const counted = result.calls?.routes ?? [];
  const routes = new Map(
    counted.map(({ example, ...route }) => [
      routeKey(route),
      { load: route.load, name: route.name, aloneMs: example.durationMs },
    ]),
  );
  for (const { figures, ...route } of result.survey?.routes ?? [])
    if (figures !== undefined) routes.set(routeKey(route), { ...route, aloneMs: figures.timeMs.median });
  const callers = counted.filter(({ byName }) => byName.some(({ name }) => name === call)).map(routeKey);
  // A late start is no wait inside the system, so the route is chosen by the time from sending.
  const waiting = [...routes.values()]
    .filter((route) => (load === '' || route.load === load) && (callers.length === 0 || callers.includes(routeKey(route))))
    .map((route) => ({ ...route, loadedMs: timedFigures(result, route)?.p50 ?? 0 }))
    .filter(({ aloneMs, loadedMs }) => loadedMs - aloneMs >= Math.max(MIN_MS, aloneMs))
    .toSorted((a, b) => b.loadedMs - b.aloneMs - (a.loadedMs - a.aloneMs))[0];
  return waiting && { ...waiting, loadedMs: timedFigures(result, waiting)?.responseTime?.p50 ?? waiting.loadedMs };
}

export function waitingWords({ name, aloneMs, loadedMs }: WaitingRoute): string {
  return `At the median, ${named(name)} takes ${time(aloneMs)} alone, and ${time(loadedMs)} under load`;
}

/**
 * Whether the timed pass has room for a cause that the survey has seen. Links cost time and CPU, so a queue in the survey may be
 * their work. The same requests must be slower in the timed pass than they would be without the cause.
 * @param costMs the time of the cause for each request of the survey's sample
 */
export function isSlowWhenTimed(timed: ScenarioResult, { links, meanMs }: Sample, costMs: number): boolean {
  const { sent = [], minMs = 0, aloneMs } = links ?? {};
  const excessMs = sum(sent, (request) => {
    // A route without times had no success, which contradicts nothing.
    const timedMs = timedFigures(timed, request)?.[minMs === 0 ? 'mean' : 'p99'] ?? lengthOf(request);
    return timedMs - Math.min(aloneMs?.(request) ?? 0, meanMs - costMs);
  });
  return excessMs / sent.length >= MIN_SHARE * costMs;
}

/** The figures of a load that sends one URL are named by the method alone. */
export function timedFigures(
  { requests }: ScenarioResult,
  route: Pick<SentRequest, 'load' | 'name'>,
): RequestFigures | undefined {
  const own = requests.filter(({ load }) => load === route.load);
  return own.find(({ name }) => name === route.name) ?? own.find(({ name }) => name === route.name.split(' ')[0]);
}
