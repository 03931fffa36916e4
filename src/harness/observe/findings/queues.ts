// Recognises queues that have no span, from what the other requests did at the same time.

import {
  gapsOf,
  lengthOf,
  meanAtOnce,
  mostAtOnce,
  overlapWith,
  quantileOf,
  type Interval,
  unionOf,
} from '../../../runtime/intervals.ts';
import type { Activity, Visit, Which } from './activity.ts';
import { type Evidence, type Group, isTrusted } from './detector.ts';
import type { Execution } from './span-log.ts';
import { named, percent, time } from './format.ts';

/**
 * A pool counts as full if this share of its slots is in use on average. It is below 1, because a slot is briefly empty between
 * two users.
 */
export const FULL = 0.8;

/**
 * Returns the apparent concurrency limit: the peak number of concurrent `holders`, if their number stayed near that peak during
 * `waits`. Otherwise returns undefined.
 */
export function limitOf(holders: readonly Interval[], waits: readonly Interval[]): number | undefined {
  const limit = mostAtOnce(holders);
  return limit > 0 && meanAtOnce(holders, waits) >= FULL * limit ? limit : undefined;
}

/**
 * Detects requests that pass through a queue one at a time, and returns the median time between their ends. Such requests end at
 * regular intervals, although some started closer together. Requests that are only slow end as far apart as they started, and the
 * result is then undefined.
 */
export function turnMs(all: readonly Interval[], waits: readonly Interval[]): number | undefined {
  const ends = all.map(({ toMs }) => toMs);
  const gaps = unionOf(waits).flatMap(({ fromMs, toMs }) => gapsOf(ends.filter((ms) => ms >= fromMs && ms <= toMs)));
  const turn = quantileOf(gaps, 0.5);
  const isRegular = gaps.length >= 8 && turn >= 2 && quantileOf(gaps, 0.15) >= turn / 2;
  const closerStarts = gapsOf(all.map(({ fromMs }) => fromMs)).filter((gap) => gap < 0.9 * turn);
  return isRegular && closerStarts.length >= Math.max(4, gaps.length / 10) ? turn : undefined;
}

export interface Holder {
  readonly kind: Execution['work']['kind'];
  readonly name: string;
  /** Mean number of concurrent executions. */
  readonly atOnce: number;
  readonly medianMs: number;
}

/**
 * Returns the statement, call or other span that took the most time during `waits`, apart from the
 * one named `except`.
 */
export function holderOf(activity: Activity, which: Which, waits: readonly Interval[], except?: string): Holder | undefined {
  const overlapOf = overlapWith(waits);
  const during = activity
    .executions(which)
    .filter(({ work }) => work.name !== except)
    .filter((each) => ['statement', 'call', 'internal'].includes(each.work.kind) && overlapOf(each) > 0);
  const holders = [...Map.groupBy(during, ({ work }) => work.name)].map(([name, own]) => ({
    kind: own[0]?.work.kind ?? 'statement',
    name,
    atOnce: meanAtOnce(own, waits),
    medianMs: quantileOf(own.map(lengthOf), 0.5),
  }));
  return holders.toSorted((a, b) => b.atOnce - a.atOnce)[0];
}

/** Names the work that occupies a pool, such as '95% of that time went to `SELECT …`, which takes 140ms.' */
export function holderWords(holder: Holder | undefined, places: number): string[] {
  if (holder === undefined || holder.atOnce < 0.3 * places) return [];
  const share = percent(Math.min(1, holder.atOnce / places));
  return [`${share} of that time went to ${named(holder.name)}, which takes ${time(holder.medianMs)}.`];
}

export interface HiddenQueue {
  /** Number of requests that the queue admits at a time. */
  readonly limit: number;
  /** The work of the admitted requests, if spans show it. */
  readonly holder: Holder | undefined;
  /** Mean number of requests that waited. */
  readonly waiting: number;
  readonly shortestMs: number;
  readonly longestMs: number;
  /** Time from one request to the next. Set only if this regular spacing is the only evidence of the queue. */
  readonly turnMs?: number;
}

/**
 * Detects a queue that has no span of its own, such as a mutex, a semaphore or an uninstrumented pool. The wait for it is hidden
 * in the self time of a span (the time that no child span covers).
 */
export function hiddenQueueOf(group: Group, evidence: Evidence): HiddenQueue | undefined {
  const { activity } = evidence;
  const { service, name, worst } = group;
  const waits = group.steps.filter(
    (step) => step.process === worst.process && lengthOf(step) >= lengthOf(worst) / 4 && activity.covers(step),
  );
  if (waits.length === 0 || !isTrusted(group, evidence)) return undefined;
  const process = { service, process: worst.process };
  const visits = activity.visits({ ...process, kind: worst.kind, name });
  const holes = visits.flatMap(longestHole);
  const [shortestMs, longestMs] = [quantileOf(holes.map(lengthOf), 0), lengthOf(worst)];
  const waiting = meanAtOnce(holes, waits);
  // Tell a queue from slow work. Work takes the same time with or without other requests, whereas the wait in a queue is short
  // for the first request and long for later requests.
  if (waiting < 2 || shortestMs > longestMs / 4) return undefined;
  const queue = { waiting, shortestMs, longestMs };
  const holder = holderOf(activity, process, waits, name);
  const candidates = [
    activity.executions({ ...process, kind: 'statement' }),
    holder === undefined ? [] : activity.executions({ ...process, name: holder.name }),
    activity.databaseUses(process),
  ];
  const limit = candidates.map((holders) => limitOf(holders, waits)).find((each) => each !== undefined);
  if (limit !== undefined) return { ...queue, limit, holder };
  const turn = turnMs(holes, waits);
  // A turn is the time between the ends of two requests. If requests pass one at a time, a request that does not wait takes about
  // one turn. With several slots, turns would be shorter than that request.
  const isSerial = turn !== undefined && shortestMs <= 1.6 * turn && shortestMs >= turn / 4;
  return isSerial ? { ...queue, limit: 1, holder: undefined, turnMs: turn } : undefined;
}

function longestHole({ holes }: Visit): Interval[] {
  return holes.toSorted((a, b) => lengthOf(b) - lengthOf(a)).slice(0, 1);
}

export function hiddenQueueWords({ waiting, shortestMs, longestMs }: HiddenQueue): string {
  return `That part takes ${time(shortestMs)} without other load, and up to ${time(longestMs)} with ${Math.round(waiting)} others waiting there.`;
}
