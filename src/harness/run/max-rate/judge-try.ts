// Decides from the result of a try whether its rate held.

import { medianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';
import { KEEPS_UP, MAX_ERRORS } from '../../load/generators/saturation.ts';
import { holds } from '../../options/threshold-expression.ts';
import { parseExpression } from '../../scenario/thresholds.ts';
import { isAboutFailures } from '../../result/evidence.ts';
import { metricNameOf } from '../../result/metric-names.ts';
import type { MaxRate, RateBreach, RateTry } from '../../result/parts/max-rate.ts';
import type { ScenarioResult, Second, ThresholdResult } from '../../result/schema.ts';
import { blamesSystem } from '../../verdict/blame.ts';
import { reasonsFor } from '../../verdict/decide.ts';
import type { TrySize } from './try-scenario.ts';

/** An overload of 1 % adds 10 ms to the response times in each second. A smaller one is lost in the noise of a short try. */
const MIN_RISE_PER_SECOND_MS = 10;
/** The later medians must also be this many times the earlier ones, so that slow iterations may vary. */
const MIN_RISE_FACTOR = 1.25;
/** Metrics that count what was sent. A lower limit on one of them fails at low rates, and holds at high ones. */
const AMOUNTS: ReadonlySet<string> = new Set(['operations', 'requests', 'events', 'counter']);

export interface TryPlan extends TrySize {
  readonly isConfirmation: boolean;
  readonly loads: MaxRate['loads'];
}

/** Returns the try without its limiting resource. */
export function judgeTry(result: ScenarioResult, plan: TryPlan): RateTry {
  const baseline = result.headline.filter(({ phase }) => phase === 'baseline');
  const ofAll = baseline.find(({ load }) => load === undefined);
  const searched = baseline.filter(({ load }) => plan.loads.some((each) => each.load === load));
  const { p50, p95, p99, max } = ofAll ?? {};
  const breach = findBreach(result, plan);
  return {
    rate: plan.rate,
    achieved: searched.length > 0 ? sum(searched, ({ okPerSecond }) => okPerSecond) : (ofAll?.okPerSecond ?? 0),
    durationMs: Math.max(0, Math.min(plan.measuredMs, result.durationMs - plan.warmupMs)),
    isConfirmation: plan.isConfirmation,
    ...(p50 !== undefined && { p50 }),
    ...(p95 !== undefined && { p95 }),
    ...(p99 !== undefined && { p99 }),
    ...(max !== undefined && { max }),
    errors: result.totals.fail + result.totals.info,
    dropped: result.totals.dropped,
    held: breach === undefined,
    ...(breach && { breach }),
  };
}

/** Whether no other rate can mend what this result shows, so that it must become the result of the search. */
export function endsSearch(result: ScenarioResult, { held }: Pick<RateTry, 'held'>): boolean {
  if (result.status === 'failed' || result.status === 'interrupted') return true;
  if (reasonsFor(result).some(({ kind }) => kind === 'violation' || kind === 'script-stopped')) return true;
  return held && result.invalidKinds.includes('other');
}

function findBreach(result: ScenarioResult, plan: TryPlan): RateBreach | undefined {
  const reasons = reasonsFor(result).filter(blamesSystem);
  if (reasons.some(({ kind }) => kind === 'violation')) return { kind: 'violation' };
  if (reasons.some(({ kind }) => kind === 'casualty')) return { kind: 'crash' };
  const broken = result.thresholds.find((each) => (isBroken(each) || isBrokenByLag(each)) && limitsRate(each));
  if (broken !== undefined) {
    const { metric, threshold, observed } = broken;
    return { kind: 'threshold', metric, threshold, ...(observed !== undefined && { observed }) };
  }
  if (reasons.some(({ kind }) => kind !== 'threshold') || hasUnjudgedFailures(result)) return { kind: 'failures' };
  if (hasFallenBehind(result.timeline, plan)) return { kind: 'fell-behind' };
  const judgesDrops = result.thresholds.some(({ metric }) => metricNameOf(metric) === 'dropped_iterations');
  if (result.totals.dropped > 0 && !judgesDrops) return { kind: 'dropped' };
  return undefined;
}

function isBroken({ passed, undecided }: ThresholdResult): boolean {
  return !passed && undecided !== true;
}

/** Whether a threshold is undecided because it would have held without the generator's lag. The rate has not been shown to hold. */
export function isBrokenByLag({ metric, threshold, observed, undecided, script }: ThresholdResult): boolean {
  if (undecided !== true || observed === undefined || script !== undefined || metricNameOf(metric) !== 'response_time')
    return false;
  return !holds(observed, parseExpression(threshold, 'response_time'));
}

/** Whether a lower rate could make this threshold hold. The others are judged only at the rate that was found. */
function limitsRate({ metric, threshold, script }: ThresholdResult): boolean {
  const isAmount = script === undefined ? AMOUNTS.has(metricNameOf(metric)) : script.type === 'counter';
  if (isAmount) return !threshold.includes('>');
  return script !== undefined || metricNameOf(metric) !== 'calls';
}

/** The iterations of a k6 script succeed although their requests fail, so a server that rejects its overload would have no limit. */
function hasUnjudgedFailures({ script, thresholds, requests: [total] }: ScenarioResult): boolean {
  if (script === undefined || total === undefined) return false;
  const isJudged = thresholds.some(
    (each) => each.isDefault !== true && isAboutFailures(each) && !/^\s*checks\b/.test(each.metric),
  );
  return !isJudged && total.failed > MAX_ERRORS * total.count;
}

/** Whether a queue grew during the measured seconds of a try. */
export function hasFallenBehind(timeline: readonly Second[], { warmupMs, measuredMs }: TrySize): boolean {
  const seconds = timeline.filter(({ atMs }) => atMs >= warmupMs && atMs < warmupMs + measuredMs);
  const countUnfinished = ({ scheduled, dropped, ok, fail, info }: Second): number => scheduled - dropped - ok - fail - info;
  const inFlightBefore = sum(
    timeline.filter(({ atMs }) => atMs < warmupMs),
    countUnfinished,
  );
  const growth = sum(seconds, countUnfinished);
  // The number of iterations in flight varies like a Poisson count. This allows three standard deviations of a difference of two.
  const noise = 3 * Math.sqrt(2 * Math.max(1, inFlightBefore));
  if (growth > noise && growth > (1 - KEEPS_UP) * sum(seconds, ({ scheduled }) => scheduled)) return true;
  return keepsRising(seconds.flatMap(({ p50 }) => p50 ?? []));
}

function keepsRising(mediansMs: readonly number[]): boolean {
  const half = Math.floor(mediansMs.length / 2);
  if (half < 2) return false;
  const earlier = mediansMs.slice(0, half);
  const later = mediansMs.slice(-half);
  if (Math.min(...later) <= Math.max(...earlier)) return false;
  const earlierMs = medianOf(earlier);
  const laterMs = medianOf(later);
  return laterMs - earlierMs >= MIN_RISE_PER_SECOND_MS * (mediansMs.length - half) && laterMs >= MIN_RISE_FACTOR * earlierMs;
}
