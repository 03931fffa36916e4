// Judges measurements by the thresholds of a scenario and of its k6 script, at the end and during the run.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { ThresholdResult } from '../../../result/schema.ts';
import type { ScriptThreshold } from '../../../k6/valid-script.ts';
import { type FaultMetric, isFaultMetric, type Threshold, type ThresholdTags } from '../../../scenario/thresholds.ts';
import { type Aggregation, holds, type ThresholdExpression } from '../../../options/threshold-expression.ts';
import { isResourceMetric, type ResourceMetric } from '../../../scenario/resource-metrics.ts';
import type { PhaseInterval } from '../../../scenario/phases.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { aggregate } from '../distributions/aggregate.ts';
import type { FaultFigures } from '../faults/fault-figures.ts';
import { isFaultCalled } from '../faults/fault-spans.ts';
import {
  asRequests,
  missingSample,
  samplesFor,
  shareFigure,
  streamsWithoutEvent,
  sumFigure,
  uncountedRequests,
} from '../figures/flow-figures.ts';
import { lengthOf } from '../rates.ts';
import { afterWarmup, valuesOf } from '../requests/sample-recorder.ts';
import { applyScriptPolicy, explainNamesakes, observeSeries, type ScriptTest } from './script-policy.ts';
import { coveredBy, listFaultPeriods, missingTags, OF_REQUESTS, selectTagged } from './tagged-thresholds.ts';
import type { RunningTime } from '../load-times.ts';
import {
  droppedFigure,
  droppedFor,
  failuresFigure,
  type Measurements,
  missingOperation,
  type Observation,
  operationsCount,
  operationsRate,
  stretchOf,
  timedTags,
  timesOf,
  untimedOperations,
} from '../figures/operation-figures.ts';
import { NO_SUCH_FAULT, observeFaults } from './fault-threshold.ts';

export type { Observation };

export type AnyThreshold = Threshold | ScriptThreshold;

export function allThresholds({ script, thresholds }: Pick<ValidScenario, 'script' | 'thresholds'>): AnyThreshold[] {
  return [...(script?.thresholds ?? []), ...thresholds];
}

export interface Findings {
  /** The test of a k6 script. Only its thresholds need it. */
  readonly test?: ScriptTest | undefined;
  readonly faults: readonly FaultFigures[];
  /** The phases of the run. Undefined before the end. */
  readonly phases?: readonly PhaseInterval[] | undefined;
  /** Number of lost operations. Undefined before the checkers have run, and if they could not tell. */
  readonly operationsLost?: number | undefined;
  /** Metrics of members; undefined if there are none, and before the end. */
  readonly members?: MemberFigures | undefined;
  /** The calls of single requests. Undefined before the end. */
  readonly calls?: ((tags: ThresholdTags, aggregation: Aggregation, expression: ThresholdExpression) => Observation) | undefined;
  /** The time that background work needed after the load. Undefined before the end. */
  readonly drainTime?: ((expression: ThresholdExpression) => Observation) | undefined;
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

interface Evidence {
  readonly measurements: Measurements;
  readonly runningTime: RunningTime;
  readonly findings: Findings;
  readonly maxLagMs?: number;
  /**
   * `final` gives the result. `whole` includes the warm-up, to tell whether the result depends on leaving it out. `live` decides
   * whether to end the run, so it never rests on the warm-up's times or on a few slow operations.
   */
  readonly view: 'final' | 'whole' | 'live';
}

/**
 * Evaluates the thresholds in order. A threshold on times judges only successes, unless it names an outcome. Without any
 * measurement, it is undecided and `observed` is absent. script-policy.ts has what differs for the thresholds of a k6 script.
 * @param aborted thresholds that ended the run, from LiveThresholds
 */
export function evaluateThresholds(
  thresholds: readonly AnyThreshold[],
  measurements: Measurements,
  runningTime: RunningTime,
  findings: Findings = { faults: [] },
  aborted: ReadonlySet<AnyThreshold> = new Set(),
): ThresholdResult[] {
  const ofScenario = thresholds.filter((each) => 'selector' in each);
  const results = thresholds.map((threshold): ThresholdResult => {
    const observation = observe(threshold, { measurements, runningTime, findings, view: 'final' });
    const passed = judge(observation, threshold.expression) === true;
    const result = {
      metric: threshold.metric,
      threshold: threshold.threshold,
      ...observation,
      passed,
      aborted: aborted.has(threshold),
    };
    if ('series' in threshold) return applyScriptPolicy(result, threshold, measurements, findings.test);
    const whole =
      passed && leavesOutWarmup(threshold)
        ? observe(threshold, { measurements, runningTime, findings, view: 'whole' })
        : undefined;
    // If every selected operation failed, the system is to blame for the missing times.
    const isUnmeasured = result.observed === undefined && result.untimed === undefined && !result.aborted;
    return {
      ...result,
      ...(isUnmeasured && { undecided: true }),
      ...(whole?.observed !== undefined && !holds(whole.observed, threshold.expression) && { withWarmUp: whole.observed }),
      ...coveredBy(threshold, ofScenario, measurements),
      ...listFaultPeriods(threshold, measurements, findings.phases),
    };
  });
  return explainNamesakes(results);
}

/** Decides during the run whether a threshold with `abortOnFail` ends it. */
export class LiveThresholds {
  readonly #thresholds: readonly AnyThreshold[];
  readonly #measurements: Measurements;
  readonly #aborted = new Set<AnyThreshold>();

  constructor(thresholds: readonly AnyThreshold[], measurements: Measurements) {
    this.#thresholds = thresholds.filter((threshold) => threshold.abortOnFail);
    this.#measurements = measurements;
  }

  /**
   * Returns the thresholds that abort the run now: those that are crossed, are past their delay, and have a measurement. It
   * merges histograms, so call it once a second, not for every operation.
   * @param faults returns the impact of each fault so far
   */
  crossed(atMs: number, runningTime: RunningTime, faults: () => readonly FaultFigures[] = () => []): readonly AnyThreshold[] {
    const crossed = this.#thresholds.filter((threshold) => {
      if (atMs < threshold.delayAbortEvalMs) return false;
      const selector = 'selector' in threshold ? threshold.selector : undefined;
      if (selector !== undefined && isFaultMetric(selector.name)) {
        const largestMs = largestSoFar(selector.name, selector.tags, faults());
        return largestMs !== undefined && !holds(largestMs, threshold.expression);
      }
      const observation = observe(threshold, {
        measurements: this.#measurements,
        runningTime,
        findings: { faults: [], test: { durationMs: atMs } },
        view: 'live',
      });
      return judge(observation, threshold.expression) === false;
    });
    for (const threshold of crossed) this.#aborted.add(threshold);
    return crossed;
  }

  get aborted(): ReadonlySet<AnyThreshold> {
    return this.#aborted;
  }
}

/** Whether the expression holds. Undefined if it is undecided, or nothing was measured. */
function judge(observation: Observation | undefined, expression: ThresholdExpression): boolean | undefined {
  if (observation?.observed === undefined || observation.undecided === true) return undefined;
  return holds(observation.observed, expression);
}

export const TIMES = {
  response_time: 'responseTime',
  service_time: 'serviceTime',
  request_time: 'serviceTime',
  first_byte: 'firstByte',
} as const;

export const TRENDS: ReadonlySet<string> = new Set(['trend', 'first_event', 'event_gap', 'event_rate']);

/** Whether a threshold is about speed and names no phase, so that the warm-up is left out. */
function leavesOutWarmup({ selector: { name, tags }, expression }: Threshold): boolean {
  if (tags.phase !== undefined) return false;
  if (name === 'operations' || name === 'requests')
    return expression.aggregation.kind === 'rate' && (tags.outcome ?? 'ok') === 'ok';
  return name in TIMES || TRENDS.has(name);
}

const ONLY_IN_WARMUP = 'measured in the warm-up, because there were no later samples';

function withNote(observation: Observation | undefined, note: string | undefined): Observation | undefined {
  return observation === undefined || note === undefined ? observation : { ...observation, note: notes(observation.note, note) };
}

function notes(first: string | undefined, second: string): string {
  return first === undefined ? second : `${first}; ${second}`;
}

const OF_STREAMS: ReadonlySet<string> = new Set(['first_event', 'event_gap', 'event_rate', 'events']);

/** Returns the observed value of a threshold. Undefined if nothing was measured. */
function observe(threshold: AnyThreshold, evidence: Evidence): Observation | undefined {
  if ('series' in threshold)
    return observeSeries(threshold.series, threshold.expression.aggregation, evidence.measurements, evidence.findings.test);
  const { name, tags } = threshold.selector;
  const ofFault = tags.fault === undefined ? undefined : evidence.measurements.byFault?.find(tags.fault);
  if (ofFault?.faults.length === 0) return { note: NO_SUCH_FAULT };
  const note = missingTags(evidence.measurements, threshold.selector);
  if (note !== undefined) {
    // As without tags, a counter that was never increased is 0.
    const isZero = name === 'counter' && evidence.measurements.tagged?.seen.isMisspelt(tags.userTags ?? {}) !== true;
    return isZero ? { observed: 0, unsampled: true, note } : { note };
  }
  const measurements = selectTagged(evidence.measurements, threshold.selector);
  const seen = OF_REQUESTS.has(name) ? asRequests(measurements, tags.load) : measurements;
  // Do not report the operation as missing if it has stream samples. An endless stream has events, but its request never ends.
  const missing =
    samplesFor(measurements, () => OF_STREAMS.has(name), tags).length > 0 ? undefined : missingOperation(seen, tags);
  const maxLagMs = (evidence.measurements.lag?.max ?? 0) / 1_000;
  const among = ofFault?.phases();
  const runningTime: RunningTime = (selected) => evidence.runningTime({ ...selected, among });
  const figure = missing ?? figureOf(threshold, { ...evidence, measurements: seen, runningTime, maxLagMs });
  const observation = typeof figure === 'number' ? { observed: figure } : figure;
  const isOfRequests = OF_REQUESTS.has(name) && observation?.observed !== undefined;
  return withNote(observation, isOfRequests ? uncountedRequests(measurements, seen, tags) : undefined);
}

function observeTimes(
  metric: keyof typeof TIMES,
  threshold: Threshold,
  { measurements, view }: Evidence,
): Observation | undefined {
  const asked = threshold.selector.tags;
  const tags = view === 'whole' ? asked : timedTags(measurements, asked);
  const isOnlyInWarmup = tags.phase !== asked.phase;
  if (isOnlyInWarmup && view === 'live') return undefined;
  const { expression } = threshold;
  const figure = aggregate(
    timesOf(measurements, tags, TIMES[metric]),
    expression.aggregation,
    1_000,
    view === 'live' ? expression : undefined,
  );
  const bounded = metric === 'first_byte' ? figure : withDrops(figure, droppedFor(measurements, tags));
  return withNote(withUntimed(bounded, untimedOperations(measurements, tags)), isOnlyInWarmup ? ONLY_IN_WARMUP : undefined);
}

/**
 * A response time includes the generator's schedule lag. A few stalls can make it miss a limit without making the generator count
 * as late. So the threshold is undecided if the same operations meet it from the moment at which they were sent.
 */
function observeResponseTime(threshold: Threshold, evidence: Evidence): Observation | undefined {
  const { expression } = threshold;
  const withLag = observeTimes('response_time', threshold, evidence);
  if (judge(withLag, expression) !== false) return withLag;
  // The service time also leaves out the wait for a connection, which a slow system causes.
  if (!holds((withLag?.observed ?? Infinity) - (evidence.maxLagMs ?? 0), expression)) return withLag;
  const { observed: serviceMs, bound } = observeTimes('service_time', threshold, evidence) ?? {};
  if (serviceMs === undefined || bound === 'at least' || !holds(serviceMs, expression)) return withLag;
  return withNote(
    { ...withLag, undecided: true },
    `the load generator started operations late, and without that lag the time is ${formatDuration(serviceMs)}. Stop other work on its machine, or lower the rate`,
  );
}

function observeRate(threshold: Threshold, { measurements, runningTime, view }: Evidence): Observation | undefined {
  const { tags } = threshold.selector;
  const isOnlyInWarmup = leavesOutWarmup(threshold) && lengthOf({ ...stretchOf(tags), afterWarmup: true }, runningTime) === 0;
  if (isOnlyInWarmup && view === 'live') return undefined;
  const observed = operationsRate(measurements, tags, runningTime, view === 'whole');
  return observed === undefined ? undefined : withNote({ observed }, isOnlyInWarmup ? ONLY_IN_WARMUP : undefined);
}

function figureOf(threshold: Threshold, evidence: Evidence): Observation | number | undefined {
  const { selector, expression } = threshold;
  const { tags } = selector;
  const { measurements, runningTime, findings, view } = evidence;
  if (isResourceMetric(selector.name)) return findings.resources?.(selector.name, tags, expression);
  if (isFaultMetric(selector.name))
    return observeFaults(
      selector.name,
      findings.faults.filter((fault) => concerns(fault, tags)),
      expression,
    );
  switch (selector.name) {
    case 'response_time':
      return observeResponseTime(threshold, evidence);
    case 'request_time':
    case 'service_time':
    case 'first_byte':
      return observeTimes(selector.name, threshold, evidence);
    case 'trend':
    case 'first_event':
    case 'event_gap':
    case 'event_rate': {
      const cells = samplesFor(measurements, ({ kind }) => kind === selector.name, tags);
      const values = valuesOf(view === 'whole' ? cells : afterWarmup(cells));
      const figure =
        missingSample(measurements, selector.name, tags) ??
        aggregate(values, expression.aggregation, 1, view === 'live' ? expression : undefined);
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
      return expression.aggregation.kind === 'count'
        ? operationsCount(measurements, tags, runningTime)
        : observeRate(threshold, evidence);
    case 'requests_failed':
    case 'operations_failed':
    case 'errors':
      return failuresFigure(measurements, tags, expression.aggregation);
    case 'dropped_iterations':
      return droppedFigure(measurements, tags, expression.aggregation, runningTime);
    case 'metric':
      return findings.members?.(tags, expression.aggregation, expression);
    case 'calls':
      return findings.calls?.(tags, expression.aggregation, expression);
    case 'drain_time':
      return findings.drainTime?.(expression);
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

/** Returns the largest figure of any fault so far. A figure that is not final counts too, because it can only grow. */
function largestSoFar(metric: FaultMetric, tags: ThresholdTags, faults: readonly FaultFigures[]): number | undefined {
  const figures = faults.filter((fault) => concerns(fault, tags)).flatMap((fault) => fault.figures[metric] ?? []);
  return figures.length === 0 ? undefined : Math.max(...figures.map(({ ms }) => ms));
}

function concerns({ span }: FaultFigures, { fault }: ThresholdTags): boolean {
  return fault === undefined || isFaultCalled(span, fault);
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
  return withNote({ ...observation, bound: 'at least' }, `${dropped} arrivals were never sent`);
}
