// Tells a slowdown that a failure has left behind from one that the load causes by itself.

import { medianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Call } from '../../result/documents/details.ts';
import type { Reason } from '../../result/parts/reasons.ts';
import type { RowEvidence } from './evidence.ts';

/** The successful calls of one operation, in the order in which they began. */
type Series = readonly Call[];

// These limits were chosen. If they are too low, a weakness is reported as undecided. If too high, a failure is blamed wrongly.
/** Standard deviations by which a trend must exceed chance. */
const MIN_Z_SCORE = 3;
/** Share of the slowdown that the trend must explain. It is small, because a few seconds give only a rough slope. */
const MIN_EXPLAINED_SHARE = 0.25;

const MIN_CALLS = 3;
/** The trend test compares all pairs of calls, so longer series are thinned out. */
const MAX_CALLS = 100;

/**
 * Returns why the failure need not be the cause of a `still-slow` reason. Undefined for other reasons, and if the response
 * times were steady both before the failure and in the healthy run.
 */
export function whySlowAnyway(reason: Reason, evidence: RowEvidence): string | undefined {
  if (reason.kind !== 'still-slow') return undefined;
  const { operations, survey, fault, recoveryMs, loadEndMs } = evidence;
  const middleOfAfterMs = (fault.endMs + recoveryMs + loadEndMs) / 2;
  const minSlope = (MIN_EXPLAINED_SHARE * (reason.afterMs - reason.beforeMs)) / middleOfAfterMs;
  const faultFree = [
    { when: 'even before the fault', operations: operations.map((each) => ({ ...each, calls: each.before })) },
    { when: 'in the healthy run too', operations: survey.operations },
  ];
  for (const { when, operations: all } of faultFree) {
    // One operation may have too few calls to show a queue that all operations of its load share.
    const ofLoad = all.filter(({ load }) => load === reason.load);
    const named = ofLoad.filter(({ operation }) => operation === reason.operation);
    const isClimbing = [named, ofLoad].some((group) => climbs(group.map(toSeries), minSlope));
    if (isClimbing)
      return `the load \`${reason.load}\` was slow after the failure, but its response times rose ${when}: lower --rate to see whether the failure is the cause`;
  }
  return undefined;
}

function toSeries({ calls }: { readonly calls: readonly Call[] }): Series {
  const successes = calls.filter(({ error }) => error === undefined);
  const step = Math.ceil(successes.length / MAX_CALLS);
  return successes.filter((_, at) => at % step === 0);
}

/** @param minSlope in milliseconds of response time for each millisecond of the run */
function climbs(operations: readonly Series[], minSlope: number): boolean {
  const usable = operations.filter(({ length }) => length >= MIN_CALLS);
  if (usable.length === 0) return false;
  return scoreTrend(usable) >= MIN_Z_SCORE && medianOf(usable.map(estimateSlope)) >= minSlope;
}

/**
 * Returns the z-score of the Mann-Kendall trend test. Unlike `trendOf`, it joins several short series: operations differ in cost,
 * so calls are compared only within one operation.
 */
function scoreTrend(operations: readonly Series[]): number {
  let netRises = 0;
  for (const calls of operations)
    for (const [at, earlier] of calls.entries())
      netRises += sum(calls.slice(at + 1), (later) => Math.sign(later.tookMs - earlier.tookMs));
  const variance = sum(operations, ({ length }) => (length * (length - 1) * (2 * length + 5)) / 18);
  return netRises / Math.sqrt(variance);
}

/** Returns the slope between the medians of the first and the last third, which single stalls do not move. */
function estimateSlope(calls: Series): number {
  const third = Math.floor(calls.length / 3);
  const rise = (field: 'startMs' | 'tookMs'): number => {
    const values = calls.map((call) => call[field]);
    return medianOf(values.slice(-third)) - medianOf(values.slice(0, third));
  };
  return rise('tookMs') / Math.max(1, rise('startMs'));
}
