// Decides whether a count differs between the single requests of both sides.

import { quantileOf } from '../../../../../runtime/intervals.ts';
import { sum } from '../../../../../runtime/sum.ts';
import type { CountedQuantity } from '../../../../compare/figures/count-rule.ts';
import { mannWhitney } from '../../../../compare/statistics/mann-whitney.ts';
import { MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import type { GateCause } from '../../../../result/documents/causes.ts';
import type { Edge } from '../../../../links/call-report.ts';
import type { Side } from '../../benchmarks/paired-round.ts';

/** A count whose medians differ. */
export interface CountChange extends Readonly<Record<Side, number>> {
  readonly quantity: CountedQuantity;
  /** False if the requests are so few, or vary so much, that chance could explain the difference. */
  readonly isCertain: boolean;
  readonly means: Readonly<Record<Side, number>>;
  /** Present for the traffic of an unread link. */
  readonly link?: Edge;
  readonly causes?: GateCause[];
}

/** A count repeats if its range is within this share of its median. Ids and dates change the size of a response a little. */
const MAX_SPREAD = 0.05;
/** Two-sided significance level for values that do not repeat. */
const VARYING_LEVEL = 0.001;

/** Compares the values of each request. Returns undefined if their medians are equal, or if a side has none. */
export function compareCounts(
  quantity: CountedQuantity,
  before: readonly number[],
  after: readonly number[],
): CountChange | undefined {
  if (before.length === 0 || after.length === 0) return undefined;
  const [base, head] = [quantileOf(before, 0.5), quantileOf(after, 0.5)];
  if (base === head) return undefined;
  const repeats = spreadOf(before) <= MAX_SPREAD * base && spreadOf(after) <= MAX_SPREAD * head;
  const differs = repeats
    ? Math.abs(head - base) > spreadOf(before) + spreadOf(after)
    : mannWhitney(before, after) < VARYING_LEVEL;
  const isCertain = differs && Math.min(before.length, after.length) >= MIN_REQUESTS;
  return { quantity, base, head, isCertain, means: { base: sum(before) / before.length, head: sum(after) / after.length } };
}

function spreadOf(values: readonly number[]): number {
  return quantileOf(values, 1) - quantileOf(values, 0);
}
