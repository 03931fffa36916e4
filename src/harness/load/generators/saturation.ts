// Finds the knee of a load that rises in steps: the highest rate that the system sustains. Also tells whether the system or the
// generator was the limit.

import { highMedianOf } from '../../../runtime/median.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { type InstrumentLimits, MIN_LATENESS_MS } from '../users/instrument.ts';
import { perSecond } from '../statistics/rates.ts';
import { percentilesMs } from '../../result/parts/latency.ts';
import type { MeasuredStep } from '../statistics/arrivals/step-recorder.ts';
import { formatShare } from '../../../runtime/numbers.ts';
import type { GeneratorInstrument, Saturation, ThresholdResult } from '../../result/schema.ts';
import type { ValidSaturation } from '../../scenario/valid-scenario.ts';

/**
 * A step of the rising load counts as sustained only if this share of its due operations completes during the step. The margin
 * allows for step boundaries and Poisson arrivals.
 */
export const KEEPS_UP = 0.95;
/**
 * Largest share of failed operations in a step that counts as sustained. Failures have no response time, so the limit on response
 * times would not catch them.
 */
export const MAX_ERRORS = 0.01;

/** A generator whose delay is this share of the slow response times may have decided whether a rate held. */
const DECISIVE_DELAY_SHARE = 0.25;

type SaturationStep = Saturation['steps'][number];

/**
 * Finds the knee, the highest rate that the system sustained.
 * @param generators their time series show whether they kept up in each step
 * @param describeMachineLimit says why this machine left the system too little CPU in a step, if it did
 */
export function saturationOf(
  { load, operation, p99Ms }: ValidSaturation,
  measured: readonly MeasuredStep[],
  generators: readonly GeneratorInstrument[],
  limits: InstrumentLimits,
  describeMachineLimit: (step: MeasuredStep) => string | undefined = () => undefined,
): Saturation {
  const steps = measured.map((step): SaturationStep => {
    const own = judged(step, p99Ms);
    const lagMs = inMs(step.lag.percentile(99) ?? step.lag.percentile(50)) ?? 0;
    const period = { startMs: step.startMs, endMs: step.endMs, lagMs, slowMs: own.held ? undefined : own.p99 };
    const late = findGeneratorTrouble(period, generators, limits);
    const machine = own.held ? undefined : describeMachineLimit(step);
    return { ...own, ...(late !== undefined && { generator: late }), ...(machine !== undefined && { machine }) };
  });
  const held = steps.filter((step) => step.held).map(({ rate }) => rate);
  const knee = held.length === 0 ? undefined : Math.max(...held);
  return {
    load,
    ...(operation !== undefined && { operation }),
    limitMs: p99Ms,
    outcome: outcomeOf(steps, knee),
    ...(knee !== undefined && { knee }),
    steps,
  };
}

/**
 * Classifies the result of the saturation test. A late generator does not invalidate a sustained step, because response times
 * include the generator's delays. A step that was not sustained says nothing about the system if the generator was late.
 */
function outcomeOf(steps: readonly SaturationStep[], knee: number | undefined): Saturation['outcome'] {
  if (steps.length === 0) return 'not-measured';
  const above = steps.filter(({ rate }) => knee === undefined || rate > knee).sort((a, b) => a.rate - b.rate);
  const [next] = above;
  if (next === undefined) return 'not-reached';
  if (next.machine !== undefined) return 'machine-limited';
  if (next.generator !== undefined) return 'generator-limited';
  return knee === undefined ? 'below-first-step' : 'found';
}

function judged(step: MeasuredStep, limitMs: number): Omit<SaturationStep, 'generator' | 'machine'> {
  const lengthMs = step.endMs - step.startMs;
  const { responseTime } = step;
  const { p50, p99 } = percentilesMs(responseTime, 'p50', 'p99');
  const max = responseTime.count === 0 ? undefined : responseTime.max / 1_000;
  const reasons: string[] = [];
  if (p99 === undefined) reasons.push('no operation succeeded');
  else if (p99 >= limitMs) reasons.push(`p99 ${formatDuration(p99)}`);
  if (step.answered < step.due * KEEPS_UP) reasons.push(`${Math.floor((step.answered * 100) / step.due)}% done in time`);
  if (step.errors > step.due * MAX_ERRORS) reasons.push(`${formatShare(step.errors / step.due)} failed`);
  if (step.dropped > 0) reasons.push(`${step.dropped.toLocaleString('en')} dropped`);
  return {
    rate: step.rate,
    startMs: step.startMs,
    endMs: step.endMs,
    offered: perSecond(step.due, lengthMs),
    achieved: perSecond(step.answered, lengthMs),
    ...(p50 !== undefined && { p50 }),
    ...(p99 !== undefined && { p99 }),
    ...(max !== undefined && { max }),
    timed: responseTime.count,
    errors: step.errors,
    dropped: step.dropped,
    held: reasons.length === 0,
    reasons,
  };
}

/** A time of constant rate. */
export interface RatePeriod {
  readonly startMs: number;
  readonly endMs: number;
  /** p99 of the time by which operations began late. */
  readonly lagMs: number;
  /** p99 of the response times, if the rate did not hold. */
  readonly slowMs: number | undefined;
}

/** Returns evidence that the generator may have caused a rate to fail, if there is any. */
export function findGeneratorTrouble(
  { startMs, endMs, lagMs, slowMs = Infinity }: RatePeriod,
  generators: readonly GeneratorInstrument[],
  { latenessMs: usualLimitMs, cpu: cpuLimit }: InstrumentLimits,
): string | undefined {
  const latenessMs = Math.min(usualLimitMs, Math.max(MIN_LATENESS_MS, DECISIVE_DELAY_SHARE * slowMs));
  if (lagMs > latenessMs) return `started late by ${formatDuration(lagMs)}`;
  for (const { moments } of generators) {
    const inside = moments.filter(({ atMs }) => atMs >= startMs && atMs < endMs);
    // Use the median of the event loop delays. A single long pause is ignored here, because a pause that delayed operations
    // already shows in the schedule lag.
    const delayMs = highMedianOf(inside.map(({ eventLoopDelay }) => eventLoopDelay.p99));
    if (delayMs > latenessMs) return `event loop late by ${formatDuration(delayMs)}`;
    const cpu = highMedianOf(inside.map((moment) => moment.cpu));
    if (cpu > cpuLimit) return `${cpu.toFixed(2)} of a core`;
  }
  return undefined;
}

/**
 * Returns why the run is invalid, if the generator or its machine reached its limit before the system reached its own. Then only a lower bound
 * for the knee (the highest sustained rate) is known. The run stays valid if that bound satisfies the thresholds.
 */
export function saturationProblems({ outcome, knee, steps }: Saturation, thresholds: readonly ThresholdResult[]): string[] {
  if (outcome !== 'generator-limited' && outcome !== 'machine-limited') return [];
  const undecided = thresholds.some(({ metric, passed }) => metric.trim() === 'knee' && !passed);
  if (knee !== undefined && !undecided) return [];
  const next = steps.find(({ rate, generator }) => generator !== undefined && (knee === undefined || rate > knee));
  const known =
    knee === undefined
      ? 'the highest sustainable rate is unknown'
      : `the highest sustainable rate is only known to be at least ${knee}/s`;
  const crowded = steps.find(({ rate, machine }) => machine !== undefined && (knee === undefined || rate > knee));
  if (outcome === 'machine-limited' && crowded !== undefined)
    return [
      `this machine, not the system, was the limit at ${crowded.rate}/s (${crowded.machine}): ${known}; use an idle or a larger machine`,
    ];
  return [
    `the load generator, not the system, was the limit at ${next?.rate ?? 0}/s (${next?.generator ?? 'late'}): ${known}; use more generators or a faster machine`,
  ];
}

function inMs(us: number | undefined): number | undefined {
  return us === undefined ? undefined : us / 1_000;
}
