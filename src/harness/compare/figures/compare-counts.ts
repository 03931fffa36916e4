// The one rule for a count, such as the queries of a route: it has risen if HEAD exceeds the limit for BASE's value.
//
// If both sides got the same requests, each is held against its counterpart, and the caller confirms a rise by repeating them.
// Otherwise the statistics of compare-samples.ts say whether a difference is more than chance.

import { largestOf, quantileOf } from '../../../runtime/intervals.ts';
import {
  compareMedians,
  compareSamples,
  findDirection,
  type LimitRule,
  type SampleChange,
  type SampleComparison,
  type Samples,
} from './compare-samples.ts';

/** The count of one request. `high` includes the calls that a timer, a job or another request may have made. */
export interface CountSample {
  readonly low: number;
  readonly high: number;
}

export interface CountSamples {
  readonly before: readonly CountSample[];
  readonly after: readonly CountSample[];
  /** Whether both sides got the same requests, as from a replay or a test suite. */
  readonly isRepeated?: boolean | undefined;
}

/** The end of each side's ranges that a change was read at. */
export type RangeEnds = Readonly<Record<'base' | 'head', keyof CountSample>>;

export interface CountChange extends SampleChange {
  readonly ends: RangeEnds;
  /** Whether the verdict depends on who made the doubtful calls. */
  readonly isOpen?: boolean;
  /** The same change with the doubtful calls, if it was read without them. */
  readonly upper?: CountChange | undefined;
}

interface JudgedSamples extends SampleComparison {
  readonly change: CountChange | undefined;
}

const LOWEST: RangeEnds = { base: 'low', head: 'low' };
const HIGHEST: RangeEnds = { base: 'high', head: 'high' };
const AT_BEST: RangeEnds = { base: 'high', head: 'low' };
const AT_WORST: RangeEnds = { base: 'low', head: 'high' };

/** A rise of the typical request needs so many requests on each side, because one more miss of a cache moves the median of few. */
export const MIN_FOR_TYPICAL = 8;

/** @param highest the same requests with their doubtful calls */
export function toCountSamples(lowest: Samples, highest = lowest): CountSamples {
  const pair = (side: keyof Samples): CountSample[] => lowest[side].map((low, at) => ({ low, high: highest[side][at] ?? low }));
  return { before: pair('before'), after: pair('after') };
}

export function compareCount(samples: CountSamples, limitFor: LimitRule): JudgedSamples {
  const compareAt = (ends: RangeEnds): JudgedSamples => {
    const compare = samples.isRepeated === true ? compareRepeated : compareSamples;
    const { change, hasOutlier } = compare(selectEnds(samples, ends), limitFor);
    return { change: change && { ...change, ends }, hasOutlier };
  };
  const isExact = [...samples.before, ...samples.after].every(({ low, high }) => low === high);
  if (isExact) return compareAt(LOWEST);

  const best = compareAt(AT_BEST);
  const highest = compareAt(HIGHEST);
  const changes = { best: best.change, lowest: compareAt(LOWEST).change, highest: highest.change };
  return {
    change: findRise(changes, limitFor) ?? findOpenRise(changes, samples, limitFor) ?? findHarmlessChange(changes, limitFor),
    hasOutlier: best.hasOutlier || highest.hasOutlier,
  };
}

export function judgeCountChange(change: CountChange, limitFor: LimitRule): 'slower' | 'faster' | 'same' | 'undecided' {
  if (!change.isCertain || change.isOpen === true) return 'undecided';
  return findDirection(change, limitFor);
}

/** Returns the change of a count that was measured several times on each side, if every value of HEAD exceeds the limit. */
export function findRiseInEveryRepeat(repeats: Samples, limitFor: LimitRule): SampleChange | undefined {
  const { change } = compareCount({ ...toCountSamples(repeats), isRepeated: true }, limitFor);
  return exceeds(change, limitFor) && change?.risen === undefined ? change : undefined;
}

function selectEnds({ before, after }: CountSamples, ends: RangeEnds): Samples {
  return { before: before.map((sample) => sample[ends.base]), after: after.map((sample) => sample[ends.head]) };
}

function exceeds(change: SampleChange | undefined, limitFor: LimitRule): boolean {
  return change !== undefined && change.head > limitFor(change.base);
}

type RangeChanges = Readonly<Record<'best' | 'lowest' | 'highest', CountChange | undefined>>;

/**
 * The same timers run on both sides, so they cancel out between like ends. With BASE at 1 to 9 queries and HEAD at 8 to 40, both
 * ends have risen, although HEAD's lowest count is below BASE's highest.
 */
function findRise({ best, lowest, highest }: RangeChanges, limitFor: LimitRule): CountChange | undefined {
  const isProven = (change: CountChange | undefined): boolean => exceeds(change, limitFor) && change?.isCertain === true;
  // The upper ends may vary too much for a verdict, although the rise is certain even at best.
  if (lowest !== undefined && isProven(lowest) && (isProven(highest) || isProven(best)))
    return { ...lowest, upper: highest ?? best };
  return exceeds(best, limitFor) ? best : undefined;
}

/**
 * Finds a rise that doubtful calls may or may not explain. With BASE at 1 to 9 queries and HEAD at 1 to 13, the four further calls
 * may be the timer's or the route's. The worst case, 1 against 13, exceeds the limit, so the count stays open.
 */
function findOpenRise({ lowest, highest }: RangeChanges, samples: CountSamples, limitFor: LimitRule): CountChange | undefined {
  const ofHighest = highest && exceeds(highest, limitFor) ? { ...highest, isOpen: true } : undefined;
  // Among the requests of a test suite, most doubtful calls are those of other requests, so only like ends say anything.
  if (samples.isRepeated === true) return ofHighest;
  // A timer's calls would raise a limit that is a share, so only the allowance for a count of 0 applies to the upper ends.
  const allowFew: LimitRule = (base) => base + limitFor(0);
  const hasRisen = exceeds(lowest, limitFor) || exceeds(compareMedians(selectEnds(samples, HIGHEST), allowFew), allowFew);
  // A timer meets only some requests, which at worst would always look like a new loop. So the medians decide.
  const worst = compareMedians(selectEnds(samples, AT_WORST), limitFor);
  if (hasRisen && worst !== undefined && exceeds(worst, limitFor)) return { ...worst, ends: AT_WORST, isOpen: true };
  // A rare loop looks like a timer that only HEAD has.
  return ofHighest?.risen === undefined ? undefined : ofHighest;
}

/** Returns a fall, or a rise within the limit, that both ends show. */
function findHarmlessChange({ lowest, highest }: RangeChanges, limitFor: LimitRule): CountChange | undefined {
  if (lowest === undefined || highest === undefined || exceeds(lowest, limitFor) || exceeds(highest, limitFor)) return undefined;
  return lowest.head > lowest.base === highest.head > highest.base ? { ...lowest, upper: highest } : undefined;
}

/** Compares requests that both sides got. A route may have unlike requests, of which many occur once. */
function compareRepeated(samples: Samples, limitFor: LimitRule): SampleComparison {
  const { before, after } = samples;
  const requests = Math.min(before.length, after.length);
  if (requests === 0) return { change: undefined, hasOutlier: false };
  const found = (change: SampleChange | undefined): SampleComparison => ({ change, hasOutlier: false });

  const rise = findRisenRequests(samples, limitFor);
  if (rise !== undefined) return found(rise);
  const { change } = compareSamples(samples, limitFor);
  const lowest = quantileOf(after, 0);
  if (change?.isCertain === true) return found(change);
  if (change !== undefined && requests >= MIN_FOR_TYPICAL && lowest > limitFor(change.base))
    return found({ ...change, isCertain: true });
  // Tests have little data, so a rise within the limit may be a loop. It is listed if every request has it.
  const base = largestOf(before);
  return found(lowest > base ? { base, head: lowest, isCertain: true } : undefined);
}

/**
 * Holds each request of HEAD against BASE's most costly one. That could hide a rise in a cheap request. So if BASE has got HEAD's
 * requests a whole number of times, each is also held against those of its rank.
 */
function findRisenRequests({ before, after }: Samples, limitFor: LimitRule): SampleChange | undefined {
  const findPositions = (isRisen: (value: number) => boolean): number[] =>
    after.flatMap((value, at) => (isRisen(value) ? at : []));
  const highest = largestOf(before);
  const costly = after.filter((value) => value > limitFor(highest));
  if (costly.length > 0) {
    const change = { base: highest, head: quantileOf(costly, 0.5), isCertain: true };
    return costly.length === after.length ? change : { ...change, risen: findPositions((value) => costly.includes(value)) };
  }

  const runs = before.length / after.length;
  if (!Number.isInteger(runs)) return undefined;
  const inBase = before.toSorted((a, b) => a - b);
  for (const [rank, head] of after.toSorted((a, b) => a - b).entries()) {
    const base = inBase[(rank + 1) * runs - 1];
    if (base === undefined || head <= limitFor(base)) continue;
    // A count like one of BASE may be the miss of a cache.
    if (before.some((other) => findDirection({ base: other, head }, limitFor) === 'same')) continue;
    return { base, head, isCertain: true, risen: findPositions((value) => value === head) };
  }
  return undefined;
}
