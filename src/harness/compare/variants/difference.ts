// Compares two variants of a sweep.

import { medianOf } from '../../../runtime/median.ts';
import { CLOSELY, MIN_CHANGE } from '../rounds/gate-rule.ts';
import { trimmedMean } from '../statistics/trimmed-mean.ts';
import type { RoundReading, VariantSample } from './reading.ts';

/** All numbers are the ln of one variant's figure divided by the other's. The ends may be infinite. */
export interface VariantDifference {
  readonly estimate: number;
  readonly low: number;
  readonly high: number;
  /** Whether the sign is certain at the level that was asked for, and the size matters. */
  readonly isCertain: boolean;
}

const SHOWN_CONFIDENCE = 0.95;

/** Two rounds can agree by chance, and nothing would show that they scatter. */
const MIN_ROUNDS = 3;

/**
 * Returns undefined if no round has measured both.
 * @param level accepted probability that equal variants are called different in one given direction
 */
export function compareVariants(
  one: readonly RoundReading[],
  other: readonly RoundReading[],
  level: number,
): VariantDifference | undefined {
  const ofOne = samplesByRound(one);
  const ofOther = samplesByRound(other);
  const differences: number[] = [];
  for (const [round, sample] of ofOne) {
    const beside = ofOther.get(round);
    if (beside !== undefined) differences.push(Math.log(relativeValue(sample) / relativeValue(beside)));
  }
  if (differences.length === 0) return undefined;
  if (one.some(({ sample }) => sample?.upperBound !== undefined))
    return compareRanges([...ofOne.values()], [...ofOther.values()]);
  const { mean, margin } = trimmedMean(differences);
  const shownMargin = margin(SHOWN_CONFIDENCE);
  const isCertain = differences.length >= MIN_ROUNDS && Math.abs(mean) > Math.max(MIN_CHANGE, margin(1 - 2 * level));
  return { estimate: mean, low: mean - shownMargin, high: mean + shownMargin, isCertain };
}

/** Whether more rounds would add nothing that matters. */
export function isSettled({ isCertain, low, high }: VariantDifference): boolean {
  return isCertain || (low > -CLOSELY && high < CLOSELY);
}

function samplesByRound(readings: readonly RoundReading[]): Map<number, VariantSample> {
  const samples = new Map<number, VariantSample>();
  for (const { round, sample } of readings) if (sample !== undefined && sample.value > 0) samples.set(round, sample);
  return samples;
}

function relativeValue({ value, divisor = 1 }: VariantSample): number {
  return value / divisor;
}

/** A search gives a range and no point. Two variants differ only if no range of one overlaps a range of the other. */
function compareRanges(one: readonly VariantSample[], other: readonly VariantSample[]): VariantDifference {
  const lowest = (samples: readonly VariantSample[]): number => Math.min(...samples.map(({ value }) => value));
  const highest = (samples: readonly VariantSample[]): number =>
    Math.max(...samples.map(({ value, upperBound = value }) => upperBound));
  const typical = (samples: readonly VariantSample[]): number => medianOf(samples.map(({ value }) => value));
  const low = Math.log(lowest(one) / highest(other));
  const high = Math.log(highest(one) / lowest(other));
  return { estimate: Math.log(typical(one) / typical(other)), low, high, isCertain: low > 0 || high < 0 };
}
