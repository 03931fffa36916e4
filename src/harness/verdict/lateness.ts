// Decides what a late generator spoils. It spoils times and rates, and it may keep arrivals from being sent. It cannot make a
// response wrong.

import { sum } from '../../runtime/sum.ts';
import { hasShare, isTime, metricNameOf } from '../result/metric-names.ts';
import type { Reason } from '../result/parts/reasons.ts';
import { isUnanswered, type Silence } from '../result/parts/subjects.ts';
import type { ScenarioResult, ThresholdResult } from '../result/schema.ts';
import { parseExpression, parseMetric } from '../scenario/thresholds.ts';

/** Metrics that are a rate whatever their aggregation. A flow's own trend counts too, because most trends are times. */
const RATES: ReadonlySet<string> = new Set(['event_rate', 'knee', 'cpu', 'disk_read', 'disk_written', 'trend']);

/** Metrics that count how much load was sent. A late generator can make their thresholds fail, but cannot make them hold. */
const AMOUNTS: ReadonlySet<string> = new Set(['operations', 'requests', 'events', 'dropped_iterations']);

/** Metrics that count failed operations, of which some may have timed out. */
const FAILURES: ReadonlySet<string> = new Set(['operations_failed', 'requests_failed', 'errors']);

type JudgedThresholds = Pick<ScenarioResult, 'thresholds' | 'failures' | 'instrument' | 'configuration'>;

/**
 * Returns the thresholds that may have been decided by the generators, if those were late.
 * @param keepsHeld leaves out those that held. Response times count from the schedule, so lateness only makes them longer
 */
export function findSpoiled(result: JudgedThresholds, keepsHeld = false): ThresholdResult[] {
  const areOurs = mayHaveCausedTimeouts(result);
  const open = result.thresholds.filter(({ passed }) => !(keepsHeld && passed));
  return open.filter((each) => dependsOnTiming(each) || (areOurs && !each.passed && FAILURES.has(metricNameOf(each.metric))));
}

/** Whether all failures are timeouts, and a generator stalled for so long that operations timed out before they were sent. */
function mayHaveCausedTimeouts({ failures, instrument, configuration }: JudgedThresholds): boolean {
  const stallMs = Math.max(instrument.lag.max, instrument.eventLoopDelay.max);
  const isTimeoutsOnly = failures.length > 0 && isUnanswered(failures);
  return isTimeoutsOnly && stallMs >= Number(configuration['operationTimeoutMs']);
}

/** Utilization of the event loop from which a generator that also stalled counts as blocked, and the shortest such stall. */
const BLOCKED = { utilization: 0.8, stallMs: 100 };

/**
 * Whether a generator was blocked for so much of a time that it may have caused timeouts: by one stall that lasted for half of
 * that time or for `operationTimeout`, or by many stalls.
 */
export function wasBlockedDuring(
  { instrument, configuration, durationMs }: Pick<ScenarioResult, 'instrument' | 'configuration' | 'durationMs'>,
  { fromMs, toMs }: Pick<Silence, 'fromMs' | 'toMs'>,
): boolean {
  const longStallMs = Math.min((toMs - fromMs) / 2, Number(configuration['operationTimeoutMs'] ?? Infinity));
  return (instrument.generators ?? []).some(({ moments, eventLoopDelay }) => {
    const within = moments
      .map((moment, at) => ({
        moment,
        sharedMs: Math.min(toMs, moments[at + 1]?.atMs ?? durationMs) - Math.max(fromMs, moment.atMs),
      }))
      .filter(({ sharedMs }) => sharedMs > 0);
    // A moment misses a stall that begins with it. Its busy time shows that stall, and the generator's own maximum has it too.
    const stalls = within.map(({ moment, sharedMs }) =>
      Math.max(moment.eventLoopDelay.max, moment.lagMax ?? 0, Math.min(eventLoopDelay.max, (moment.utilization ?? 0) * sharedMs)),
    );
    const stallMs = Math.max(0, ...stalls);
    const busyMs = sum(within, ({ moment, sharedMs }) => (moment.utilization ?? 0) * sharedMs);
    return stallMs >= BLOCKED.stallMs && (stallMs >= longStallMs || busyMs >= BLOCKED.utilization * (toMs - fromMs));
  });
}

/** Whether a threshold is about a time or a rate. */
export function dependsOnTiming({ metric, threshold, passed, script }: ThresholdResult): boolean {
  if (script !== undefined) return script.type === 'trend' || (script.type === 'counter' && /^\s*rate\b/.test(threshold));
  const name = metricNameOf(metric);
  if (isTime(name) || RATES.has(name)) return true;
  if (hasShare(name)) return false;
  if (name === 'dropped_iterations') return !passed;
  const selector = parseMetric(metric);
  if (parseExpression(threshold, selector.name).aggregation.kind === 'rate') return true;
  return !passed && AMOUNTS.has(name) && (selector.tags.outcome ?? 'ok') === 'ok';
}

export interface LatenessInput {
  /** Sentences that say how the generators were late. The first has the remedy. Empty if all were on time. */
  readonly problems: readonly string[];
  /** The result of `findSpoiled`. */
  readonly spoiled: readonly ThresholdResult[];
  /** Whether arrivals were never sent, although the scenario does not allow that. */
  readonly hasUnsent: boolean;
  /** Whether the scenario searches for the highest rate that the system sustains. */
  readonly seeksKnee: boolean;
}

/** Returns the fields `lateness` and `invalid` that late generators add to a result. `invalid` gets at most one sentence. */
export function judgeGenerators({ problems, spoiled, hasUnsent, seeksKnee }: LatenessInput): {
  readonly lateness: string[];
  readonly invalid: string[];
} {
  const [first, ...others] = problems;
  if (first === undefined) return { lateness: [], invalid: [] };
  const loss = describeLoss(spoiled, hasUnsent, seeksKnee);
  if (loss === undefined) return { lateness: [...problems], invalid: [] };
  const reason = `${loss}, because ${first}`;
  return { lateness: [reason, ...others], invalid: [reason] };
}

/**
 * Like `judgeGenerators`, for a k6 script whose thresholds alone decide. A late generator makes times longer and rates lower, so
 * a threshold that has held stands, with a warning. One that has failed must not be blamed on the system.
 */
export function judgeGeneratorsOfScript(
  problems: readonly string[],
  spoiled: readonly ThresholdResult[],
): ReturnType<typeof judgeGenerators> {
  const missed = spoiled.filter(({ script, passed }) => script !== undefined && !passed);
  return judgeGenerators({ problems, spoiled: missed, hasUnsent: false, seeksKnee: false });
}

function describeLoss(spoiled: readonly ThresholdResult[], hasUnsent: boolean, seeksKnee: boolean): string | undefined {
  const [first, ...others] = spoiled;
  if (first !== undefined) {
    const name = `${first.metric} ${first.threshold}`;
    return `${others.length === 0 ? `the threshold ${name} is` : `the thresholds ${name} and ${others.length} more are`} undecided`;
  }
  if (seeksKnee) return 'the highest sustained rate is undecided';
  return hasUnsent ? 'the load was not sent in full' : undefined;
}

/** Whether a reason says that a late generator made the scenario invalid. */
export function isLateness(reason: Reason, scenario: ScenarioResult): boolean {
  return reason.kind === 'invalid' && scenario.invalidKinds[reason.invalid] === 'lateness';
}
