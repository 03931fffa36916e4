// Finds the requests of a route that cost far more than its typical one. Their cost may grow with the data while the median stays flat.

import { quantileOf } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import { countLimit } from '../../compare/figures/count-rule.ts';
import { includeDoubtful, type SingleRequest } from '../../observe/calls/attribution.ts';
import { isCounted, routeKey } from '../../observe/calls/call.ts';
import { REQUEST_COUNTS } from '../../observe/calls/route-calls.ts';
import type { SurveyReading } from '../survey.ts';

const GROWING_COUNTS = ['queries', 'rows', 'response bytes'] as const;
export type GrowingCount = (typeof GROWING_COUNTS)[number];

/** A single costly request may have filled a cache. */
const MIN_COSTLY = 2;

export function sampleCounts(requests: readonly SingleRequest[]): Record<GrowingCount, number[]> {
  return {
    queries: requests.map(
      ({ calls, unread }) => calls.filter(isCounted).length + sum(unread.values(), ({ roundTrips }) => roundTrips),
    ),
    rows: requests.flatMap((each) => REQUEST_COUNTS.rows(each) ?? []),
    'response bytes': requests.flatMap(({ responseBytes }) => responseBytes ?? []),
  };
}

function listCostly(quantity: GrowingCount, values: readonly number[]): number[] {
  const limit = countLimit(quantity === 'queries' ? 'statements' : quantity, quantileOf(values, 0.5));
  return values.filter((value) => value > limit);
}

/** Returns the median of the costly requests, if there are several. */
export function findCostlyValue(quantity: GrowingCount, values: readonly number[]): number | undefined {
  const costly = listCostly(quantity, values);
  return costly.length < MIN_COSTLY ? undefined : quantileOf(costly, 0.5);
}

/** Returns the requests with far more queries or rows than the typical one, or else all. */
export function selectCostly(requests: readonly SingleRequest[]): readonly SingleRequest[] {
  const samples = sampleCounts(requests);
  for (const quantity of ['queries', 'rows'] as const) {
    const costly = listCostly(quantity, samples[quantity]);
    if (costly.length >= MIN_COSTLY) return requests.filter((_, at) => costly.includes(samples[quantity][at] ?? NaN));
  }
  return requests;
}

/** Returns the `routeKey`s of the routes that may have had a costly request. */
export function listUnevenRoutes({ single }: SurveyReading): string[] {
  return [...Map.groupBy(single.map(includeDoubtful), routeKey)].flatMap(([key, requests]) => {
    const samples = sampleCounts(requests);
    return GROWING_COUNTS.some((quantity) => listCostly(quantity, samples[quantity]).length > 0) ? key : [];
  });
}
