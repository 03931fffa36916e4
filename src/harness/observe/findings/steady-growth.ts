// Tells a level that keeps rising from one that only swings, settles after a start, or levels off.

import { largestOf } from '../../../runtime/intervals.ts';
import { medianOf } from '../../../runtime/median.ts';
import type { UsageReading } from './usage.ts';

export interface SteadyGrowth {
  /** The lowest readings of the first and of the last part of the time. */
  readonly first: UsageReading;
  readonly last: UsageReading;
  readonly perMs: number;
  /** The growth at that rate, which leaves out a warm-up. If the level dipped, the growth on one side of the dip. */
  readonly amount: number;
}

/** Chosen: with more parts, fewer of them have a garbage collection. With fewer, a warm-up and a dip leave no majority. */
const PARTS = 5;
/** Chosen: a part that grows by less than this share of the usual rate has stopped growing. */
const MIN_RATE_SHARE = 0.3;
/** Chosen: growth that falls below this share of the previous part's, in every part, is that of a cache that fills. */
const SLOWING_SHARE = 0.85;

/** Divides readings into parts of equal length. */
export function divideReadings(readings: readonly UsageReading[]): UsageReading[][] {
  return [...Map.groupBy(readings, (_, at) => Math.floor((PARTS * at) / readings.length)).values()];
}

/**
 * Returns the growth if it is steady. It compares the lowest reading of each part of the time, its floor, because garbage that is not
 * collected yet makes the other readings vary. The rate is the median of the rates from one floor to the next.
 * @param mayDip whether the level may fall once, as when a process returns the memory of its start
 */
export function findSteadyGrowth(readings: readonly UsageReading[], mayDip: boolean): SteadyGrowth | undefined {
  const parts = divideReadings(readings);
  const floors = parts.map(findLowest);
  const first = floors[0];
  const last = floors[PARTS - 1];
  if (first === undefined || last === undefined) return undefined;
  const rates = floors.slice(1).map((floor, at) => rateBetween(floors[at] ?? floor, floor));
  const perMs = medianOf(rates);
  const minPerMs = MIN_RATE_SHARE * perMs;
  if (perMs <= 0 || isSlowing(rates) || hasLevelledOff(parts, minPerMs)) return undefined;
  const measure = (from = first, to = last): number => Math.min(to.value - from.value, perMs * (to.toMs - from.toMs));
  const stall = rates.findIndex((rate) => rate < minPerMs);
  if (stall < 0) return { first, last, perMs, amount: measure() };
  const isOnlyStall = stall === rates.findLastIndex((rate) => rate < minPerMs);
  if (!mayDip || !isOnlyStall || !hasOutgrownDip(readings)) return undefined;
  return { first, last, perMs, amount: Math.max(measure(first, floors[stall]), measure(floors[stall + 1], last)) };
}

/** Returns how much higher the peak of the last part is than that of the first. */
export function measurePeakGrowth(readings: readonly UsageReading[]): number {
  const parts = divideReadings(readings);
  return findPeak(parts.at(-1) ?? []) - findPeak(parts[0] ?? []);
}

function isSlowing(rates: readonly number[]): boolean {
  return rates.slice(1).every((rate, at) => rate < SLOWING_SHARE * (rates[at] ?? 0));
}

/**
 * The floor of a rising part lies at its start, so the floors say nothing about the last part. It still rises if its peak or the floor
 * of its second half does. The peaks of a heap with a fixed size never rise.
 */
function hasLevelledOff(parts: readonly (readonly UsageReading[])[], minPerMs: number): boolean {
  const [previous = [], last = []] = parts.slice(-2);
  const half = Math.floor(last.length / 2);
  const partMs = (last.at(-1)?.toMs ?? 0) - (previous.at(-1)?.toMs ?? 0);
  if (findPeak(last) - findPeak(previous) >= minPerMs * partMs) return false;
  // One reading is no floor.
  return half > 1 && rateBetween(findLowest(last.slice(0, half)), findLowest(last.slice(half))) < minPerMs;
}

/**
 * Whether the level fell, and ends above all that it was before. A slow sawtooth rises and falls too, but only reaches its former
 * peak again.
 */
function hasOutgrownDip(readings: readonly UsageReading[]): boolean {
  const falls = readings.map(({ value }, at) => (readings[at - 1]?.value ?? value) - value);
  const dip = falls.indexOf(largestOf(falls));
  return dip > 0 && (readings.at(-1)?.value ?? 0) > findPeak(readings.slice(0, dip));
}

function rateBetween(from: UsageReading, to: UsageReading): number {
  return (to.value - from.value) / (to.toMs - from.toMs);
}

function findLowest(readings: readonly UsageReading[]): UsageReading {
  return readings.reduce((lowest, each) => (each.value < lowest.value ? each : lowest));
}

function findPeak(readings: readonly UsageReading[]): number {
  return largestOf(readings.map(({ value }) => value));
}
