// Chooses the next try of a search for the highest rate, from the tries so far.

import type { RateTry } from '../../result/parts/max-rate.ts';

/** The search ends when the lowest rate that failed is at most this many times the highest that held. */
export const PRECISION = 1.1;
/** Factor between tries until one fails. A larger one saves tries, but overloads the system more. */
const GROWTH = 3;
/** Largest factor between tries while the system is mostly idle. */
const IDLE_GROWTH = 10;
/** Factor between tries while none has held. */
const DESCENT = 4;
/** Lowest rate of a try, per second, unless the search began near it. Lower rates need very long tries. */
const MIN_RATE = 1;
/** A search of a steady system takes about twelve tries. This limit ends the search of one that keeps changing. */
export const MAX_TRIES = 30;
/** A try that achieved less than this share of its rate has shown how much the system can do. */
const SATURATED_SHARE = 0.9;
/** The tries after a saturated one lie this far below and above its throughput, which puts them within `PRECISION`. */
const AROUND_THROUGHPUT = [0.96, 1.04];
/** A range of more than this factor takes three or more tries to narrow. */
const WIDE_RANGE = 1.5;

export type JudgedRate = Pick<RateTry, 'rate' | 'achieved' | 'held' | 'isConfirmation' | 'max' | 'p50'>;

export interface PlannedTry {
  readonly kind: 'try';
  readonly rate: number;
  readonly isConfirmation: boolean;
  /** Whether this rate has just failed, and gets a second chance. */
  readonly isRepeat: boolean;
}

export type NextStep = PlannedTry | { readonly kind: 'end'; readonly outcome: 'found' | 'none-held' | 'unsettled' };

/** The tries between which the highest rate lies. */
export interface RateRange<Try> {
  readonly held: Try | undefined;
  readonly failed: Try | undefined;
}

/** Only the latest try of each rate counts, so a repeat overrules a failure, and a confirmation overrules a short try. */
export function findRange<Try extends JudgedRate>(tries: readonly Try[]): RateRange<Try> {
  const latest = [...new Map(tries.map((each) => [each.rate, each])).values()].toSorted((a, b) => a.rate - b.rate);
  const failed = latest.find((each) => !each.held);
  const held = latest.findLast((each) => each.held && each.rate < (failed?.rate ?? Infinity));
  return { held, failed };
}

/**
 * One pause of the machine can fail a short try, and would leave the answer far too low. So the rate that bounds the answer must
 * fail twice. The last try of a search that has found its rate is always the confirmation of that rate.
 */
export function chooseNextTry(tries: readonly JudgedRate[], firstRate: number): NextStep {
  const step = chooseWithoutLimit(tries, firstRate);
  return step.kind === 'try' && tries.length >= MAX_TRIES ? { kind: 'end', outcome: 'unsettled' } : step;
}

function chooseWithoutLimit(tries: readonly JudgedRate[], firstRate: number): NextStep {
  const { held, failed } = findRange(tries);
  if (failed === undefined) return planTry(held === undefined ? firstRate : chooseHigher(held), false);
  if (held === undefined) return descend(failed, firstRate);

  const isNarrow = failed.rate <= held.rate * PRECISION;
  const hasFailedTwice = tries.filter((each) => each.rate === failed.rate && !each.held).length >= 2;
  const mayBeChance = !isSaturated(failed) && (failed.isConfirmation || failed.rate > held.rate * WIDE_RANGE);
  if (!hasFailedTwice && (isNarrow || mayBeChance)) return { ...planTry(failed.rate, failed.isConfirmation), isRepeat: true };
  // Where only a long try fails, as behind a rate limiter that allows a burst, short tries would mislead.
  if (!isNarrow) return planTry(chooseBetween(held, failed, tries), failed.isConfirmation);
  if (held.isConfirmation && held === tries.at(-1)) return { kind: 'end', outcome: 'found' };
  return planTry(held.rate, true);
}

/** Even a system that serves one request at a time keeps up with one for each response time, so that rate is a safe leap. */
function chooseHigher({ rate, p50, max }: JudgedRate): number {
  const serialRate = 1_000 / (p50 ?? max ?? Infinity);
  return Math.max(GROWTH * rate, Math.min(IDLE_GROWTH * rate, serialRate));
}

function descend(failed: JudgedRate, firstRate: number): NextStep {
  const lowestRate = roundRate(Math.min(MIN_RATE, firstRate / DESCENT));
  if (failed.rate <= lowestRate) return { kind: 'end', outcome: 'none-held' };
  const bearableRate = failed.achieved > 0 ? failed.achieved / 2 : Infinity;
  return planTry(Math.max(lowestRate, Math.min(failed.rate / DESCENT, bearableRate)), false);
}

function chooseBetween(held: JudgedRate, failed: JudgedRate, tries: readonly JudgedRate[]): number {
  const middle = Math.sqrt(held.rate * failed.rate);
  const isInside = (rate: number): boolean => rate > held.rate * 1.01 && rate < failed.rate / 1.01;
  // A short try has held this rate, so the answer is probably just below it.
  const hasHeldBriefly = tries.some((each) => each.rate === failed.rate && each.held);
  if (hasHeldBriefly) return Math.max(middle, failed.rate / (PRECISION - 0.01));
  // Only the first overload is used. The throughput of a system that collapses differs from try to try, and would lead nowhere.
  const saturated = tries.find((each) => !each.held && isSaturated(each));
  if (saturated === undefined) return middle;
  return AROUND_THROUGHPUT.map((factor) => factor * saturated.achieved).find(isInside) ?? middle;
}

export function isSaturated({ rate, achieved }: JudgedRate): boolean {
  return achieved < SATURATED_SHARE * rate;
}

function planTry(rate: number, isConfirmation: boolean): PlannedTry {
  return { kind: 'try', rate: roundRate(rate), isConfirmation, isRepeat: false };
}

function roundRate(rate: number): number {
  return Number(rate.toPrecision(3));
}
