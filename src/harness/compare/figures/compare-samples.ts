// The statistics for values of single requests, if BASE and HEAD got different requests. compare-counts.ts has the rule that uses them.

import { largestOf, quantileOf } from '../../../runtime/intervals.ts';
import { plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import { MIN_REQUESTS } from '../../observe/calls/attribution.ts';
import { fisherGreater } from '../statistics/fisher.ts';
import { mannWhitney } from '../statistics/mann-whitney.ts';

/** One value for each request. */
export interface Samples {
  readonly before: readonly number[];
  readonly after: readonly number[];
}

/** Returns the highest value of HEAD that passes, for a value of BASE. */
export type LimitRule = (base: number) => number;

export interface SampleChange {
  readonly base: number;
  readonly head: number;
  /** False if the requests are so few, or vary so much, that chance could explain the difference. */
  readonly isCertain: boolean;
  /** Present if only some requests of HEAD exceed the limit: their positions. `head` is then their median. */
  readonly risen?: readonly number[];
}

export interface SampleComparison {
  readonly change: SampleChange | undefined;
  /** Whether some requests exceed the limit, and more requests could show that this is no chance. */
  readonly hasOutlier: boolean;
}

/** A count repeats if its range is within this share of its median. Ids and dates change the size of a response a little. */
export const MAX_SPREAD = 0.05;
/** Significance levels for values that do not repeat. */
const LEVEL = { certain: 0.001, suspected: 0.02 };
/** The median of a count with two usual values, as behind a cache, jumps by chance. From this many requests on, the mean can clear it. */
const MIN_REQUESTS_FOR_MEAN = 20;
/** A smaller share of costly requests raises no suspicion, because BASE may have missed its own by chance. */
const MIN_SUSPECTED_SHARE = 0.05;
/** One costly request among this many is not followed up. */
export const DISMISSING_REQUESTS = 60;
/** If this many requests were due and none has come, they are missing. Chance explains that once in 20,000 times. */
export const MIN_MISSED_REQUESTS = 10;

/** A count is the same while each value is within the other's limit. */
export function findDirection(
  { base, head }: Pick<SampleChange, 'base' | 'head'>,
  limitFor: LimitRule,
): 'slower' | 'faster' | 'same' {
  if (head > limitFor(base)) return 'slower';
  return base > limitFor(head) ? 'faster' : 'same';
}

export function compareSamples(samples: Samples, limitFor: LimitRule): SampleComparison {
  const typical = compareMedians(samples, limitFor);
  if (typical?.isCertain === true && typical.head > limitFor(typical.base)) return { change: typical, hasOutlier: false };
  const part = findRisenPart(samples, limitFor);
  const highest = limitFor(largestOf(samples.before));
  const outliers = samples.before.length === 0 ? 0 : samples.after.filter((value) => value > highest).length;
  const hasOutlier = part?.isCertain !== true && outliers > samples.after.length / DISMISSING_REQUESTS;
  const isWorse = part !== undefined && part.risen?.length !== 1 && (part.isCertain || typical?.isCertain !== false);
  return { change: isWorse ? part : typical, hasOutlier };
}

export function describeRisen(risen: readonly number[], requests: number): string {
  return `in ${risen.length} of ${plural(requests, 'request')}`;
}

/** Returns undefined if the medians are equal, or if they differ by chance and do no harm. */
export function compareMedians({ before, after }: Samples, limitFor: LimitRule): SampleChange | undefined {
  const requests = Math.min(before.length, after.length);
  const base = quantileOf(before, 0.5);
  const head = quantileOf(after, 0.5);
  if (requests === 0 || base === head) return undefined;
  const repeats = spreadOf(before) <= MAX_SPREAD * base && spreadOf(after) <= MAX_SPREAD * head;
  const differs = repeats
    ? Math.abs(head - base) > spreadOf(before) + spreadOf(after)
    : mannWhitney(before, after) < LEVEL.certain;
  if (differs && requests >= MIN_REQUESTS) return { base, head, isCertain: true };
  if (head <= limitFor(base)) return undefined;
  if (requests >= MIN_REQUESTS_FOR_MEAN && sum(after) / after.length <= limitFor(sum(before) / before.length)) return undefined;
  return { base, head, isCertain: false };
}

/** Looks for a value that more requests of HEAD reach than the requests of BASE allow. The misses of a cache allow each other. */
function findRisenPart({ before, after }: Samples, limitFor: LimitRule): SampleChange | undefined {
  if (before.length === 0) return undefined;
  const limits = before.map(limitFor);
  const suspects = [...new Set(after)].flatMap((value) => {
    const allowing = limits.filter((limit) => limit >= value).length;
    const risen = allowing === before.length ? [] : after.flatMap((each, at) => (each >= value ? at : []));
    const share = risen.length / after.length;
    if (share <= allowing / before.length) return [];
    const chance = fisherGreater({ hits: allowing, of: before.length }, { hits: risen.length, of: after.length });
    return chance < LEVEL.suspected || (allowing === 0 && share >= MIN_SUSPECTED_SHARE) ? [{ value, risen, chance }] : [];
  });
  const [clearest] = suspects.sort((a, b) => a.chance - b.chance);
  if (clearest === undefined) return undefined;
  const { value, risen, chance } = clearest;
  return {
    base: largestOf(before.filter((each) => limitFor(each) < value)),
    head: quantileOf(
      after.filter((each) => each >= value),
      0.5,
    ),
    isCertain: chance < LEVEL.certain,
    risen,
  };
}

function spreadOf(values: readonly number[]): number {
  return quantileOf(values, 1) - quantileOf(values, 0);
}
