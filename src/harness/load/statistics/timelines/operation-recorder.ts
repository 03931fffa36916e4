// Records a time series for each operation name, in memory that depends neither on rate nor on duration.

import { Distribution, edgeMs } from '../../../result/statistics/distribution.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { roundNumber } from '../../../result/storage/layout.ts';
import type { OperationTimeline, OperationTimelines } from '../../../result/parts/operation-timelines.ts';
import { cut } from '../../../result/storage/text-limits.ts';
import type { Ended } from '../ended.ts';
import { OTHER } from '../name-limit.ts';

/**
 * Maximum number of operations that get their own time series. The same limit applies to steps. More lines in a chart could not
 * be told apart.
 */
const MAX_NAMES = 11;
/** Limit on the intervals of a series. Beyond it, neighbouring intervals are merged. */
const MAX_INTERVALS = 300;

interface Interval {
  ok: number;
  failed: number;
  minMs: number;
  maxMs: number;
  readonly times: Distribution;
}

interface Course extends Pick<OperationTimeline, 'load' | 'operation' | 'isStep'> {
  intervals: (Interval | undefined)[];
}

type Counted = Pick<Ended, 'load' | 'operation' | 'outcome' | 'scheduledMs' | 'atMs'>;

export class OperationRecorder {
  readonly #operations: Course[] = [];
  readonly #steps: Course[] = [];
  #intervalMs = 1_000;

  /** Takes operations in any order. */
  ended(event: Counted): void {
    this.#add(courseOf(this.#operations, event, false), event);
  }

  stepEnded(step: Counted): void {
    this.#add(courseOf(this.#steps, { ...step, operation: cut(step.operation, 'name') }, true), step);
  }

  /** Returns the result's field `operationTimelines`, if there are at least two series. */
  result(): { operationTimelines?: OperationTimelines } {
    const all = [...this.#operations, ...this.#steps];
    if (all.length < 2) return {};
    const length = Math.max(...all.map(({ intervals }) => intervals.length));
    const operations = all.map(({ intervals, ...name }) => {
      const each = <T>(of: (interval: Interval) => T, otherwise: T): T[] =>
        Array.from({ length }, (_, at) => (intervals[at] === undefined ? otherwise : of(intervals[at])));
      return {
        ...name,
        ok: each(({ ok }) => ok, 0),
        failed: each(({ failed }) => failed, 0),
        p50: each((interval) => (interval.ok > 0 ? percentileOf(interval, 50) : null), null),
        p99: each((interval) => (interval.ok >= LatencyHistogram.samplesFor(99) ? percentileOf(interval, 99) : null), null),
        max: each(({ ok, maxMs }) => (ok > 0 ? roundNumber(maxMs) : null), null),
      };
    });
    return { operationTimelines: { intervalMs: this.#intervalMs, operations } };
  }

  #add(course: Course, { outcome, scheduledMs, atMs }: Counted): void {
    while (atMs >= this.#intervalMs * MAX_INTERVALS) this.#joinNeighbours();
    const interval = (course.intervals[Math.max(0, Math.floor(atMs / this.#intervalMs))] ??= emptyInterval());
    if (outcome !== 'ok') {
      interval.failed++;
      return;
    }
    const ms = Math.max(0, atMs - scheduledMs);
    interval.ok++;
    interval.times.record(ms * 1_000);
    if (ms < interval.minMs) interval.minMs = ms;
    if (ms > interval.maxMs) interval.maxMs = ms;
  }

  #joinNeighbours(): void {
    this.#intervalMs *= 2;
    for (const course of [...this.#operations, ...this.#steps]) {
      const { intervals } = course;
      course.intervals = Array.from({ length: Math.ceil(intervals.length / 2) }, (_, at) =>
        joined(intervals[2 * at], intervals[2 * at + 1]),
      );
    }
  }
}

/** Finds or adds the series of an operation. The list is short, so a linear search is faster than two maps. */
function courseOf(courses: Course[], { load, operation }: Counted, isStep: boolean): Course {
  for (const course of courses) if (course.operation === operation && course.load === load) return course;
  const name = courses.length < MAX_NAMES ? { load, operation } : { load: OTHER, operation: OTHER };
  return (courses[Math.min(courses.length, MAX_NAMES)] ??= { ...name, ...(isStep && { isStep }), intervals: [] });
}

function emptyInterval(): Interval {
  return { ok: 0, failed: 0, minMs: Infinity, maxMs: 0, times: new Distribution() };
}

function joined(one: Interval | undefined, other: Interval | undefined): Interval | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  one.times.merge(other.times);
  return {
    ok: one.ok + other.ok,
    failed: one.failed + other.failed,
    minMs: Math.min(one.minMs, other.minMs),
    maxMs: Math.max(one.maxMs, other.maxMs),
    times: one.times,
  };
}

/** Estimates a percentile by interpolating within its bucket, whose edges are clamped to the measured minimum and maximum. */
function percentileOf({ ok, minMs, maxMs, times: { counts } }: Interval, percentile: number): number {
  let rank = Math.ceil((ok * percentile) / 100);
  let bucket = 0;
  while (rank > (counts[bucket] as number)) rank -= counts[bucket++] as number;
  const [from, to] = [Math.max(minMs, edgeMs(bucket)), Math.min(maxMs, edgeMs(bucket + 1))];
  return roundNumber(Math.min(maxMs, from + ((to - from) * (rank - 0.5)) / (counts[bucket] as number)));
}
