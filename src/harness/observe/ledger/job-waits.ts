// Compares the course of accepted work with that of finished work. Jobs have no identity here, so they are taken in their order.

import { sum } from '../../../runtime/sum.ts';
import type { Effect, LedgerEntry } from '../../result/parts/ledger.ts';
import type { CountSeries } from './count-series.ts';
import type { Ledger } from './ledger.ts';

export type Course = Pick<CountSeries, 'total' | 'firstMs' | 'lastMs' | 'totalAt'>;

const MAX_SAMPLES = 200;
const QUARTERS = 4;
const BACKLOG = { minJobs: 4, minGrowthMs: 500, maxDoneShare: 0.9 };

/** Returns the writes that the accepted requests call for. */
export function traceExpected(causes: Effect['causes'], { routes }: Ledger): Course {
  const parts = causes.flatMap(({ id, times }) =>
    routes.filter((route) => route.id === id).map(({ accepted }) => ({ accepted, times })),
  );
  const totalAt = (atMs: number): number => Math.round(sum(parts, ({ accepted, times }) => times * accepted.totalAt(atMs)));
  return {
    total: totalAt(Infinity),
    firstMs: Math.min(...parts.map(({ accepted }) => accepted.firstMs)),
    lastMs: Math.max(...parts.map(({ accepted }) => accepted.lastMs)),
    totalAt,
  };
}

/** Returns when a course reached a total, to a millisecond. */
export function findTimeOf(course: Course, total: number): number {
  let [lowMs, highMs] = [course.firstMs, course.lastMs];
  while (highMs - lowMs > 1) {
    const middleMs = (lowMs + highMs) / 2;
    if (course.totalAt(middleMs) >= total) highMs = middleMs;
    else lowMs = middleMs;
  }
  return highMs;
}

/** Returns the times from request to write, for a sample of the finished jobs in their order. */
export function sampleWaitsMs(expected: Course, done: Course): number[] {
  const jobs = Math.min(expected.total, done.total);
  const length = Math.min(jobs, MAX_SAMPLES);
  return Array.from({ length }, (_, at) => {
    const number = Math.ceil(((at + 1) * jobs) / length);
    return Math.max(0, findTimeOf(done, number) - findTimeOf(expected, number));
  });
}

/** Whether no write came before the request that would have caused it. */
export function followsRequests(expected: Course, done: Course): boolean {
  return sampleWaitsMs(expected, done).every((ms) => ms > 0);
}

/** Whether each write followed its request after about the same time, compared with the time between the requests. */
export function keepsPace(expected: Course, done: Course): boolean {
  const waitsMs = sampleWaitsMs(expected, done);
  const gapMs = (expected.lastMs - expected.firstMs) / (expected.total - 1);
  return followsRequests(expected, done) && Math.max(...waitsMs) - Math.min(...waitsMs) < gapMs / 2;
}

/** Whether waits show a growing queue. A fixed delay, a poll and a single stall do not raise the shortest wait of every quarter. */
export function growsThroughout(waitsMs: readonly number[]): boolean {
  const quarters = Map.groupBy(waitsMs, (_, at) => Math.floor((QUARTERS * at) / waitsMs.length));
  const floorsMs = [...quarters.values()].map((own) => Math.min(...own));
  const risesMs = floorsMs.slice(1).map((ms, at) => ms - (floorsMs[at] as number));
  const growthMs = sum(risesMs);
  return quarters.size === QUARTERS && growthMs >= BACKLOG.minGrowthMs && risesMs.every((ms) => ms >= growthMs / 10);
}

/** @param requests the number of accepted requests behind `expected` */
export function findGrowingBacklog(expected: Course, done: Course, requests: number): LedgerEntry['backlog'] {
  const waitsMs = sampleWaitsMs(expected, done);
  const perRequest = expected.total / requests;
  if (Math.min(waitsMs.length, done.total / perRequest) < BACKLOG.minJobs) return undefined;
  if (!growsThroughout(waitsMs)) return undefined;
  const rateOf = ({ total, firstMs, lastMs }: Course): number =>
    (1_000 * (total / perRequest - 1)) / Math.max(1, lastMs - firstMs);
  const [acceptedRate, doneRate] = [rateOf(expected), rateOf(done)];
  const waiting = Math.max(0, Math.round((expected.total - done.totalAt(expected.lastMs)) / perRequest));
  return doneRate <= BACKLOG.maxDoneShare * acceptedRate ? { acceptedRate, doneRate, waiting } : undefined;
}
