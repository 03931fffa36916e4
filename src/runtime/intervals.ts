// Arithmetic on time intervals.

import { sum } from './sum.ts';

/** A time interval, in milliseconds. */
export interface Interval {
  readonly fromMs: number;
  readonly toMs: number;
}

export function lengthOf({ fromMs, toMs }: Interval): number {
  return toMs - fromMs;
}

export function totalMs(intervals: readonly Interval[]): number {
  return sum(intervals.map(lengthOf));
}

/** Returns 0 if there are no numbers. Unlike `Math.max(...numbers)`, this works for a list of any length. */
export function largestOf(numbers: readonly number[]): number {
  return numbers.reduce((most, each) => Math.max(most, each), 0);
}

/** Returns the quantile for a `share` from 0 to 1. Returns 0 if there are no numbers. */
export function quantileOf(numbers: readonly number[], share: number): number {
  return Float64Array.from(numbers).sort()[Math.min(numbers.length - 1, Math.floor(numbers.length * share))] ?? 0;
}

/** Sorts the instants, and returns the time from each to the next. */
export function gapsOf(instants: readonly number[]): number[] {
  const sorted = Float64Array.from(instants).sort();
  return Array.from(sorted.subarray(1), (ms, at) => ms - (sorted[at] ?? ms));
}

export function overlapMs(one: Interval, other: Interval): number {
  return Math.max(0, Math.min(one.toMs, other.toMs) - Math.max(one.fromMs, other.fromMs));
}

/** Merges intervals that overlap or touch, and returns them in order. */
export function unionOf(intervals: readonly Interval[]): Interval[] {
  const union: { fromMs: number; toMs: number }[] = [];
  for (const { fromMs, toMs } of intervals.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = union.at(-1);
    if (last !== undefined && fromMs <= last.toMs) last.toMs = Math.max(last.toMs, toMs);
    else union.push({ fromMs, toMs });
  }
  return union;
}

/** Returns the parts of `whole` that no interval of `covered` overlaps. */
export function holesOf(whole: Interval, covered: readonly Interval[]): Interval[] {
  const union = unionOf(covered.filter((each) => overlapMs(each, whole) > 0));
  return [...union, { fromMs: whole.toMs, toMs: whole.toMs }]
    .map(({ fromMs }, at) => ({ fromMs: union[at - 1]?.toMs ?? whole.fromMs, toMs: fromMs }))
    .filter((hole) => lengthOf(hole) > 0);
}

/** Returns the interval from the first start to the last end. Needs at least one interval. */
export function extentOf(intervals: readonly Interval[]): Interval {
  return intervals.reduce((all, { fromMs, toMs }) => ({ fromMs: Math.min(all.fromMs, fromMs), toMs: Math.max(all.toMs, toMs) }));
}

/** Returns the index of the first number above `ms`. */
export function firstAfter(sorted: ArrayLike<number>, ms: number): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? Infinity) <= ms) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns a function that says how much of an interval lies in any of `windows`, in logarithmic time. */
export function overlapWith(windows: readonly Interval[]): (interval: Interval) => number {
  const union = unionOf(windows);
  const starts = union.map(({ fromMs }) => fromMs);
  let soFarMs = 0;
  const sums = union.map((window) => (soFarMs += lengthOf(window)));
  const coveredUntil = (ms: number): number => {
    const at = firstAfter(starts, ms) - 1;
    return at < 0 ? 0 : (sums[at] ?? 0) - Math.max(0, (union[at]?.toMs ?? 0) - ms);
  };
  return ({ fromMs, toMs }) => coveredUntil(toMs) - coveredUntil(fromMs);
}

/** Returns how many of `intervals` overlapped each other during `windows`, on average. */
export function meanAtOnce(intervals: readonly Interval[], windows: readonly Interval[]): number {
  return sum(intervals.map(overlapWith(windows))) / (totalMs(unionOf(windows)) || 1);
}

/** Some SDKs round a span's start to the millisecond, so that neighbours seem to overlap. */
const ROUNDING_MS = 1;

/** Returns the largest number of intervals that overlapped at one time. */
export function mostAtOnce(intervals: readonly Interval[]): number {
  const long = intervals.filter((each) => lengthOf(each) > ROUNDING_MS);
  const starts = Float64Array.from(long, ({ fromMs }) => fromMs + ROUNDING_MS).sort();
  const ends = Float64Array.from(long, ({ toMs }) => toMs).sort();
  let [ended, most] = [0, 0];
  for (const [at, startMs] of starts.entries()) {
    while ((ends[ended] ?? Infinity) <= startMs) ended++;
    most = Math.max(most, at + 1 - ended);
  }
  return most;
}
