// Judges measurements by a scenario's thresholds, at the end and during the run.

import { sum } from '../../../runtime/sum.ts';
import { plural } from '../../../runtime/numbers.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import type { ThresholdResult } from '../../result/schema.ts';
import {
  type Aggregation,
  type FaultMetric,
  holds,
  isFaultMetric,
  type Threshold,
  type ThresholdExpression,
  type ThresholdTags,
} from '../../scenario/thresholds.ts';
import { isResourceMetric, type ResourceMetric } from '../../scenario/resource-metrics.ts';
import type { FaultFigures } from './fault-figures.ts';
import {
  asRequests,
  missingSample,
  samplesFor,
  shareFigure,
  streamsWithoutEvent,
  sumFigure,
  uncountedRequests,
} from './flow-figures.ts';
import { valuesOf } from './sample-recorder.ts';
import type { RunningTime } from './load-times.ts';
import {
  cellsFor,
  droppedFigure,
  droppedFor,
  failuresFigure,
  isOnlyInWarmup,
  type Measurements,
  missingOperation,
  type Observation,
  operationsFigure,
  untimedOperations,
  withoutWarmup,
} from './operation-figures.ts';

export type { Observation };

export interface Findings {
  readonly faults: readonly FaultFigures[];
  /** Number of lost operations. Undefined before the checkers have run, and if they could not tell. */
  readonly operationsLost?: number | undefined;
  /** Metrics of members; undefined if there are none, and before the end. */
  readonly members?: MemberFigures | undefined;
  /** The members' use of resources. Undefined before the end. */
  readonly resources?: ResourceFigures | undefined;
  /**
   * The highest rate that the system sustained in a saturation test. Absent before the load's end, and if no step was measured.
   */
  readonly knee?: Knee | undefined;
}

/** Computes a threshold's value from the members' metrics. Returns undefined if no member has the metric. */
export type MemberFigures = (
  tags: ThresholdTags,
  aggregation: Aggregation,
  expression?: ThresholdExpression,
) => Observation | number | undefined;

export type ResourceFigures = (metric: ResourceMetric, tags: ThresholdTags, expression: ThresholdExpression) => Observation;

export interface Knee {
  /** Highest rate that the system sustained, per second. 0 if it sustained no step. */
  readonly rate: number;
  /** False if the true rate may be higher. */
  readonly exact: boolean;
}

/**
 * Evaluates the thresholds in order. A threshold on times judges only successes, unless it names an outcome. Without any
 * measurement, a threshold fails and `observed` is absent. With too little evidence, it is undecided.
 * @param aborted thresholds that ended the run, from LiveThresholds
 */
export function evaluateThresholds(
  thresholds: readonly Threshold[],
  measurements: Measurements,
  runningTime: RunningTime,
  findings: Findings = { faults: [] },
  aborted: ReadonlySet<Threshold> = new Set(),
): ThresholdResult[] {
  return thresholds.map((threshold) => {
    const observation = observeAtEnd(threshold, measurements, runningTime, findings);
    return {
      metric: threshold.metric,
      threshold: threshold.threshold,
      ...observation,
      passed: judge(observation, threshold.expression) === true,
      aborted: aborted.has(threshold),
    };
  });
}

/** Decides during the run whether a threshold with `abortOnFail` ends it. */
export class LiveThresholds {
  readonly #thresholds: readonly Threshold[];
  readonly #measurements: Measurements;
  readonly #aborted = new Set<Threshold>();

  constructor(thresholds: readonly Threshold[], measurements: Measurements) {
    this.#thresholds = thresholds.filter((threshold) => threshold.abortOnFail);
    this.#measurements = measurements;
  }

  /**
   * Returns the thresholds that abort the run now: those that are crossed, are past their delay, and have a measurement. It
   * merges histograms, so call it once a second, not for every operation.
   * @param faults returns the impact of each fault so far
   */
  crossed(atMs: number, runningTime: RunningTime, faults: () => readonly FaultFigures[] = () => []): readonly Threshold[] {
    const crossed = this.#thresholds.filter((threshold) => {
      if (atMs < threshold.delayAbortEvalMs) return false;
      const { selector } = threshold;
      if (isFaultMetric(selector.name)) {
        const largestMs = largestSoFar(selector.name, selector.tags, faults());
        return largestMs !== undefined && !holds(largestMs, threshold.expression);
      }
      const observation = observe(threshold, this.#measurements, runningTime, { faults: [] });
      return judge(observation, threshold.expression) === false;
    });
    for (const threshold of crossed) this.#aborted.add(threshold);
    return crossed;
  }

  get aborted(): ReadonlySet<Threshold> {
    return this.#aborted;
  }
}

/** Whether the expression holds. Undefined if it is undecided, or nothing was measured. */
function judge(observation: Observation | undefined, expression: ThresholdExpression): boolean | undefined {
  if (observation?.observed === undefined || observation.undecided === true) return undefined;
  return holds(observation.observed, expression);
}

/** Whether a threshold is about speed, so that the warm-up is left out. */
function isTimed({ selector: { name, tags }, expression }: Threshold): boolean {
  if (name === 'operations' || name === 'requests')
    return expression.aggregation.kind === 'rate' && (tags.outcome ?? 'ok') === 'ok';
  return name === 'response_time' || name === 'service_time' || name === 'request_time' || name === 'first_byte';
}

/** Observes a threshold at the end of the run. If all its operations were in the warm-up, it is judged on the warm-up. */
function observeAtEnd(
  threshold: Threshold,
  measurements: Measurements,
  runningTime: RunningTime,
  findings: Findings,
): Observation | undefined {
  const { name, tags } = threshold.selector;
  if (!isTimed(threshold) || !isOnlyInWarmup(measurements, tags)) return observe(threshold, measurements, runningTime, findings);
  // If the load still ran after the warm-up, its rate after the warm-up is really 0, so do not fall back to the warm-up.
  if ((name === 'operations' || name === 'requests') && runningTime(tags) > 0)
    return observe(threshold, measurements, runningTime, findings);
  const ofWarmup = { ...threshold, selector: { name, tags: { ...tags, phase: 'warmup' } } } as const;
  const observation = observe(ofWarmup, measurements, runningTime, findings);
  return observation && { ...observation, note: notes(observation.note, 'measured in the warm-up, which had all of them') };
}

function notes(first: string | undefined, second: string): string {
  return first === undefined ? second : `${first}; ${second}`;
}

const OF_REQUESTS: ReadonlySet<string> = new Set(['request_time', 'requests', 'requests_failed', 'first_byte']);
const OF_STREAMS: ReadonlySet<string> = new Set(['first_event', 'event_gap', 'event_rate', 'events']);

/** Returns the observed value of a threshold. Undefined if nothing was measured. */
function observe(
  threshold: Threshold,
  measurements: Measurements,
  runningTime: RunningTime,
  findings: Findings,
): Observation | undefined {
  const { name, tags } = threshold.selector;
  const seen = OF_REQUESTS.has(name) ? asRequests(measurements) : measurements;
  // Do not report the operation as missing if it has stream samples. An endless stream has events, but its request never ends.
  const missing =
    samplesFor(measurements, () => OF_STREAMS.has(name), tags).length > 0 ? undefined : missingOperation(seen, tags);
  const figure = missing ?? figureOf(threshold, seen, runningTime, findings);
  const observation = typeof figure === 'number' ? { observed: figure } : figure;
  const doubt = OF_REQUESTS.has(name) && observation?.observed !== undefined ? uncountedRequests(seen, tags) : undefined;
  return doubt === undefined ? observation : { ...observation, note: notes(observation?.note, doubt) };
}

function figureOf(
  threshold: Threshold,
  measurements: Measurements,
  runningTime: RunningTime,
  findings: Findings,
): Observation | number | undefined {
  const { selector, expression } = threshold;
  const tags = isTimed(threshold) ? withoutWarmup(selector.tags) : selector.tags;
  if (isResourceMetric(selector.name)) return findings.resources?.(selector.name, tags, expression);
  if (isFaultMetric(selector.name)) return ofFaults(selector.name, tags, findings.faults, expression.aggregation);
  switch (selector.name) {
    case 'response_time':
    case 'request_time':
    case 'service_time': {
      const time = selector.name === 'response_time' ? 'responseTime' : 'serviceTime';
      const times = cellsFor(measurements, { outcome: 'ok', ...tags }).map((cell) => cell[time]);
      return withUntimed(
        withDrops(trend(times, expression), droppedFor(measurements, tags)),
        untimedOperations(measurements, tags),
      );
    }
    case 'first_byte': {
      const times = cellsFor(measurements, { outcome: 'ok', ...tags }).flatMap((cell) => cell.firstByte ?? []);
      return withUntimed(trend(times, expression), untimedOperations(measurements, tags));
    }
    case 'trend':
    case 'first_event':
    case 'event_gap':
    case 'event_rate': {
      const values = valuesOf(samplesFor(measurements, ({ kind }) => kind === selector.name, tags));
      const figure =
        missingSample(measurements, selector.name, tags) ?? figureOfTrend(values, expression, { per: 1, what: 'value' });
      return selector.name === 'first_event' ? withUntimed(figure, streamsWithoutEvent(measurements, tags)) : figure;
    }
    case 'checks':
    case 'rate':
      return shareFigure(measurements, selector.name === 'checks' ? 'check' : 'rate', tags, expression.aggregation);
    case 'counter':
    case 'events':
      return sumFigure(measurements, selector.name, tags, expression.aggregation, runningTime);
    case 'requests':
    case 'operations':
      return operationsFigure(measurements, tags, expression.aggregation, runningTime);
    case 'requests_failed':
    case 'operations_failed':
    case 'errors':
      return failuresFigure(measurements, tags, expression.aggregation);
    case 'dropped_iterations':
      return droppedFigure(measurements, tags, expression.aggregation, runningTime);
    case 'metric':
      return findings.members?.(tags, expression.aggregation, expression);
    case 'operations_lost':
      return findings.operationsLost;
    case 'knee':
      return kneeFor(findings.knee, expression);
    default:
      return undefined;
  }
}

/** Returns the highest sustained rate. If only a lower bound is known, it is returned only for the operators > and >=. */
function kneeFor(knee: Knee | undefined, { operator }: ThresholdExpression): number | undefined {
  if (knee === undefined) return undefined;
  return knee.exact || operator === '>' || operator === '>=' ? knee.rate : undefined;
}

/** Aggregates a figure over the faults. Undefined if any fault lacks a final figure, so that the threshold fails. */
function ofFaults(
  metric: FaultMetric,
  tags: ThresholdTags,
  faults: readonly FaultFigures[],
  aggregation: Aggregation,
): number | undefined {
  const figures = faults.filter((fault) => concerns(fault, tags)).map((fault) => fault.figures[metric]);
  // For `election`, skip faults without a value. Most faults cause no election, which is not a missing measurement.
  const wanted = metric === 'election' ? figures.filter((figure) => figure !== undefined) : figures;
  const values = wanted.flatMap((figure) => (figure?.isFinal === true ? [figure.ms] : [])).sort((a, b) => a - b);
  if (values.length === 0 || values.length < wanted.length) return undefined;
  switch (aggregation.kind) {
    case 'min':
      return values[0];
    case 'avg':
      return sum(values) / values.length;
    case 'med':
      return values[(values.length - 1) >> 1];
    default:
      return values.at(-1);
  }
}

/** Returns the largest figure of any fault so far. A figure that is not final counts too, because it can only grow. */
function largestSoFar(metric: FaultMetric, tags: ThresholdTags, faults: readonly FaultFigures[]): number | undefined {
  const figures = faults.filter((fault) => concerns(fault, tags)).flatMap((fault) => fault.figures[metric] ?? []);
  return figures.length === 0 ? undefined : Math.max(...figures.map(({ ms }) => ms));
}

function concerns({ span }: FaultFigures, { fault }: ThresholdTags): boolean {
  return fault === undefined || span.kind === fault;
}

function trend(histograms: readonly LatencyHistogram[], expression: ThresholdExpression): Observation | undefined {
  const merged = new LatencyHistogram();
  for (const histogram of histograms) merged.merge(histogram);
  return figureOfTrend(merged, expression, { per: 1_000, what: 'operation' });
}

type Ranked = Pick<LatencyHistogram, 'count' | 'min' | 'mean' | 'max' | 'percentile' | 'enclosing95'>;

/** Converts a histogram's units: `per` of them make one unit of the threshold. `what` names the counted things in notes. */
interface Scale {
  readonly per: number;
  readonly what: string;
}

function figureOfTrend(merged: Ranked, expression: ThresholdExpression, scale: Scale): Observation | undefined {
  const { aggregation } = expression;
  if (merged.count === 0) return undefined;
  switch (aggregation.kind) {
    case 'avg':
    case 'min':
    case 'max':
      return { observed: merged[aggregation.kind === 'avg' ? 'mean' : aggregation.kind] / scale.per };
    case 'med':
      return percentileOrBound(merged, 50, expression, scale);
    case 'percentile':
      return percentileOrBound(merged, aggregation.percentile, expression, scale);
    case 'count':
    case 'rate':
    case 'value':
      return undefined;
  }
}

/**
 * Returns a percentile, or a bound for it. A percentile with fewer than 10 samples above it is too noisy, so the threshold is
 * then judged by bounds. The threshold holds if every sample meets it. The threshold fails if so many samples break it that the
 * true percentile breaks it too, with 97.5 % confidence. Otherwise the threshold is undecided.
 */
function percentileOrBound(
  histogram: Ranked,
  percentile: number,
  expression: ThresholdExpression,
  { per, what }: Scale,
): Observation | undefined {
  if (percentile === 0 || percentile === 100) return { observed: (percentile === 0 ? histogram.min : histogram.max) / per };
  const us = histogram.percentile(percentile);
  if (us !== undefined) return { observed: us / per };
  const isUpperLimit = expression.operator === '<' || expression.operator === '<=';
  if (!isUpperLimit && expression.operator !== '>' && expression.operator !== '>=') return undefined;
  const [lowUs, highUs] = histogram.enclosing95(percentile);
  const [provingUs, refutingUs] = isUpperLimit ? [histogram.max, lowUs] : [histogram.min, highUs];
  const needed = LatencyHistogram.samplesFor(percentile);
  const of = `of ${plural(histogram.count, what)}`;
  if (!holds(refutingUs / per, expression))
    return {
      observed: refutingUs / per,
      bound: isUpperLimit ? 'at least' : 'at most',
      note: `p${percentile} ${of}, nearly certainly`,
    };
  const proving = {
    observed: provingUs / per,
    bound: isUpperLimit ? 'at most' : 'at least',
    note: `${isUpperLimit ? 'maximum' : 'minimum'} ${of}; p${percentile} needs ${needed}`,
  } as const;
  if (holds(proving.observed, expression)) return proving;
  const times = Math.ceil((10 * needed) / histogram.count) / 10;
  return { ...proving, undecided: true, note: `${proving.note}: a run ${times} times as long decides it` };
}

function withUntimed(observation: Observation | undefined, untimed: number): Observation | undefined {
  return untimed === 0 ? observation : { ...observation, untimed };
}

/**
 * Marks a percentile as a lower bound if arrivals were dropped, because the dropped arrivals would have waited at least as long
 * as the measured operations.
 */
function withDrops(observation: Observation | undefined, dropped: number): Observation | undefined {
  if (observation === undefined || dropped === 0) return observation;
  const { bound, note, ...rest } = observation;
  return { ...rest, ...(bound !== 'at most' && { bound: 'at least' }), note: notes(note, `${dropped} arrivals were never sent`) };
}
