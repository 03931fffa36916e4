import { expect, test } from 'vitest';
import { quantileOf } from '../../../runtime/intervals.ts';
import { attributeCalls } from './attribution.ts';
import type { SentRequest } from './call.ts';
import { attributeUnreadTraffic } from './round-trips.ts';

test.for([
  ['a rare heartbeat', 10, 500, 1],
  ['a poll', 10, 10, 1],
  ['a poll during slow requests', 960, 10, 1],
  ['a timer with a burst of queries', 10, 400, 200],
] as const)('a request with 7 round trips is not charged for %s', ([, durationMs, periodMs, burst]) => {
  const requests = Array.from({ length: 10 }, (_, at): SentRequest => {
    const fromMs = at * (durationMs + 51);
    return { load: 'web', name: 'GET /', operation: 'GET /', outcome: 'ok', fromMs, toMs: fromMs + durationMs };
  });
  const toMs = 10 * (durationMs + 51) + 349;
  const traffic = { requests, calls: [], complete: [{ fromMs: 0, toMs }] };
  const step = (atMs: number, roundTrips: number) => ({ from: 'api', to: 'db', atMs, roundTrips, bytes: 0, addedConnections: 0 });
  const timer = Array.from({ length: Math.ceil(toMs / periodMs) }, (_, at) => step(at * periodMs + 0.5, burst));
  const steps = [...timer, ...requests.map(({ fromMs }) => step(fromMs + 1, 7))];
  const counts = attributeUnreadTraffic(attributeCalls(traffic).flat(), traffic, steps).map(
    ({ unread }) => unread.get('api -> db')?.roundTrips ?? 0,
  );
  expect(quantileOf(counts, 0.5)).toBe(7);
});
