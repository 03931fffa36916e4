// Reduces a survey at one size of the data to a few numbers for each route.

import { largestOf, lengthOf, quantileOf } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import { type Call, isCounted, routeKey } from '../../observe/calls/call.ts';
import { callKey } from '../../result/parts/calls.ts';
import type { SurveyedRoute } from '../../result/parts/survey.ts';
import { type GrowingCount, sampleCounts, selectCostly } from './costly-requests.ts';
import { listOwnCpuMs } from '../route-code.ts';
import { recordRoutes } from '../survey-record.ts';
import type { SurveyReading } from '../survey.ts';

/** A service that uses more of a core than this between requests has other work, which would pass for the route's. */
const MAX_IDLE_CORES = 0.2;

/** The calls of one name in the median request. */
export interface CallCost extends Pick<Call, 'from' | 'to' | 'name'> {
  readonly queries: number;
  readonly rows: number;
  readonly time: number;
}

export interface RouteAtSize {
  readonly route: SurveyedRoute;
  /** The lowest CPU time of each service, because noise only adds to it. A service that was busy anyway is missing. */
  readonly cpuMs: ReadonlyMap<string, number>;
  /** The same times before the background work was subtracted. */
  readonly wholeCpuMs?: ReadonlyMap<string, number>;
  readonly calls: ReadonlyMap<string, CallCost>;
  /** The counts of each request. */
  readonly samples?: Readonly<Record<GrowingCount, readonly number[]>>;
}

/** The routes by their `routeKey`. */
export type SizeReading = ReadonlyMap<string, RouteAtSize>;

export function reduceReading(reading: SurveyReading): SizeReading {
  const byRoute = Map.groupBy(reading.single, routeKey);
  const keys = [...new Set([...reading.warmUp, ...reading.sent].map(routeKey))];
  // The record has the routes in this order, but hides secrets in their names.
  const routes = recordRoutes(reading).map(({ route }, at): [string, RouteAtSize] => {
    const requests = byRoute.get(keys[at] ?? '') ?? [];
    const isQuiet = (service: string): boolean =>
      requests.some(({ idleCores }) => idleCores !== undefined && (idleCores.get(service) ?? 0) <= MAX_IDLE_CORES);
    const services = Object.keys(route.figures?.cpuMs ?? {}).filter(isQuiet);
    const grouped = selectCostly(requests).map(({ calls }) => Map.groupBy(calls.filter(isCounted), callKey));
    const calls = [...new Map(grouped.flatMap((each) => [...each]))].map(([key, [first]]): [string, CallCost] => {
      const { from, to, name } = first as Call;
      const median = (value: (call: Call) => number): number =>
        quantileOf(
          grouped.map((each) => sum(each.get(key) ?? [], value)),
          0.5,
        );
      return [key, { from, to, name, queries: median(() => 1), rows: median(({ rows = 0 }) => rows), time: median(lengthOf) }];
    });
    const cpuMs = new Map(services.map((service) => [service, Math.min(...listOwnCpuMs(requests, service))]));
    const wholeCpuMs = new Map(
      services.map((service) => [
        service,
        quantileOf(
          requests.flatMap((each) => each.cpuMs?.get(service) ?? []),
          0,
        ),
      ]),
    );
    return [routeKey(route), { route, cpuMs, wholeCpuMs, calls: new Map(calls), samples: sampleCounts(requests) }];
  });
  return new Map(routes);
}

/** Returns the most that any route has gained since the first size. A route that no longer works has gained without limit. */
export function findLargestRise(
  readings: readonly SizeReading[],
  value: (figures: NonNullable<SurveyedRoute['figures']>) => number,
): number {
  const rises = [...(readings[0] ?? [])].map(
    ([
      key,
      {
        route: { figures: first },
      },
    ]) => {
      const { figures: last, failed = 0 } = readings.at(-1)?.get(key)?.route ?? {};
      if (first === undefined) return 0;
      return last === undefined ? (failed > 0 ? Infinity : 0) : value(last) - value(first);
    },
  );
  return largestOf([0, ...rises]);
}
