// Thresholds in k6's grammar: `response_time{phase:recovery}` is a metric, `p(99)<500` its limit.

import { ConfigurationError } from '../../runtime/exit-code.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { perSecondOf, readRate } from '../../runtime/amount.ts';
import { attempt } from '../../runtime/attempt.ts';
import { parseDuration } from '../../runtime/duration.ts';
import type { Aggregation, ThresholdExpression, ThresholdOperator } from '../options/threshold-expression.ts';
import { hasShare, isBytes, isTime, K6_METRICS } from '../result/metric-names.ts';
import { PHASE_NAMES } from './phases.ts';
import type { PhaseName } from './phases.ts';
import { isResourceMetric } from './resource-metrics.ts';

/** A threshold is invalid, or does not fit its metric. The message quotes the threshold. */
export class ThresholdError extends ConfigurationError {
  override readonly name = 'ThresholdError';
  readonly code = 'invalid-threshold';
}

const TAG_VALUES = {
  phase: PHASE_NAMES,
  outcome: ['ok', 'fail', 'info'],
  /** `thresholdProblems` checks these values against the scenario. */
  operation: undefined,
  load: undefined,
  fault: undefined,
  code: undefined,
  name: undefined,
  member: undefined,
} as const;
type Tag = keyof typeof TAG_VALUES;

/** The tag filter of a threshold. All tags must match. Without `phase`, times and rates per second leave out the warm-up. */
export interface ThresholdTags {
  /** The phase in which an operation was due (for a rate: ended), or a member's metric was read. */
  readonly phase?: PhaseName;
  /** Excludes the warm-up from counts, as well as from times and rates. Only default thresholds have this tag. */
  readonly afterWarmup?: true;
  /** Name of an operation, such as `read` or `GET`, or of a step of a user flow. */
  readonly operation?: string;
  /** Whether the operation happened (`ok`), did not (`fail`), or may have (`info`). */
  readonly outcome?: (typeof TAG_VALUES.outcome)[number];
  /** Name of a load, as in `loads`. */
  readonly load?: string;
  /** Kind or name of a fault. Selects the time in which it lasts, or with `phase:recovery` the recovery from it. */
  readonly fault?: string;
  /** Error code, or a class of HTTP statuses such as `5xx`. */
  readonly code?: string;
  /** Name of a metric that members of the system report, or of a check or metric of a flow. */
  readonly name?: string;
  /** Name of the member that reports the metric, such as `api-1`. For resource metrics, a service name is allowed too. */
  readonly member?: string;
  /** Labels that a metric reported by a member must have. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Tags of the user's, which a load, request, check or metric must have. */
  readonly userTags?: Readonly<Record<string, string>>;
}

/** Aggregations and tags of the fault metrics. Each fault gives one value, and the aggregation runs over all faults. */
const OF_FAULTS = { aggregations: ['max', 'min', 'avg', 'med'], tags: ['fault'] } as const;

const OF_REQUESTS = { aggregations: ['p', 'avg', 'min', 'max', 'med'], tags: ['phase', 'fault', 'operation', 'load'] } as const;

const OF_RESOURCES = { aggregations: ['max', 'min', 'avg', 'med'], tags: ['member', 'phase', 'fault'] } as const;
/** Aggregations and tags of the metrics for resources that can leak. `rate` is the growth per second. */
const OF_HOLDINGS = { aggregations: ['max', 'min', 'avg', 'med', 'rate'], tags: ['member', 'phase', 'fault'] } as const;

/** Aggregations and tags of each metric. */
export const METRICS = {
  /** Milliseconds from the due time to the response. Successes only, unless `outcome` is given. */
  response_time: { aggregations: ['p', 'avg', 'min', 'max', 'med'], tags: ['phase', 'fault', 'operation', 'load', 'outcome'] },
  /** Milliseconds from sending to the response. Successes only, unless `outcome` is given. */
  service_time: { aggregations: ['p', 'avg', 'min', 'max', 'med'], tags: ['phase', 'fault', 'operation', 'load', 'outcome'] },
  /** Operations that ended: their number, and their rate per second while their load ran. */
  operations: { aggregations: ['count', 'rate'], tags: ['phase', 'fault', 'operation', 'load', 'outcome'] },
  /** Operations that failed: their number, and their share of those that ended (0 to 1). */
  operations_failed: { aggregations: ['count', 'rate'], tags: ['phase', 'fault', 'operation', 'load'] },
  /** Like `service_time`, but each `http` or `grpc` request of a flow counts separately. */
  request_time: OF_REQUESTS,
  /** Like `operations`, but each request of a flow counts separately. */
  requests: { aggregations: ['count', 'rate'], tags: ['phase', 'fault', 'operation', 'load', 'outcome'] },
  /** Like `operations_failed`, but each request of a flow counts separately, even if the flow caught the error. */
  requests_failed: { aggregations: ['count', 'rate'], tags: ['phase', 'fault', 'operation', 'load'] },
  /** Milliseconds from sending a request to the first byte of its response. Successes only. */
  first_byte: OF_REQUESTS,
  /** Milliseconds from a request to the first event of its streamed response. */
  first_event: OF_REQUESTS,
  /** Milliseconds between two events of a streamed response. */
  event_gap: OF_REQUESTS,
  /** Events per second within one streamed response, from its first event to its last. */
  event_rate: OF_REQUESTS,
  /** Events of all streamed responses: their number, and their rate per second. */
  events: { aggregations: ['count', 'rate'], tags: ['phase', 'fault', 'operation', 'load'] },
  /** Named checks of flows: the share that passed (0 to 1), and how many were made. */
  checks: { aggregations: ['rate', 'count'], tags: ['name', 'phase', 'fault', 'load'] },
  /** A counter of a flow, by `name`: its sum, and its sum per second. */
  counter: { aggregations: ['count', 'rate'], tags: ['name', 'phase', 'fault', 'load'] },
  /** A rate of a flow, by `name`: the share of true values (0 to 1), and the number of values. */
  rate: { aggregations: ['rate', 'count'], tags: ['name', 'phase', 'fault', 'load'] },
  /** A trend of a flow, by `name`, in the unit of its values. */
  trend: { aggregations: ['p', 'avg', 'min', 'max', 'med'], tags: ['name', 'phase', 'fault', 'load'] },
  /** Arrivals without a free virtual user: their number, and their rate per second. */
  dropped_iterations: { aggregations: ['count', 'rate'], tags: ['phase', 'load'] },
  /** The highest sustained rate per second. Requires `saturation`. It has no aggregation: `>=500`. */
  knee: { aggregations: ['value'], tags: [] },
  /** Operations that ended in an error: their number, and their share of all that ended. */
  errors: { aggregations: ['count', 'rate'], tags: ['phase', 'fault', 'operation', 'load', 'outcome', 'code'] },
  /** Milliseconds from a fault's start to the first new leader, for faults that remove a leader. */
  election: OF_FAULTS,
  /** Milliseconds from a fault's start to the first write that was sent and succeeded after it. */
  first_write: OF_FAULTS,
  /** Longest time in milliseconds without a successful write, until the end of recovery. */
  write_gap: OF_FAULTS,
  /** Total milliseconds of long periods in which no due operation succeeded, counted until the end of recovery. */
  unavailable: OF_FAULTS,
  /** Milliseconds from a fault's end until p99 was within 20 % of the baseline again. */
  recovered: OF_FAULTS,
  /**
   * Metrics that members report, by `name` and labels.
   * @remarks `max`, `min`, `avg` and `med` cover all samples. `count` and `rate` are the growth of a counter, in total and per
   * second.
   */
  metric: { aggregations: ['max', 'min', 'avg', 'med', 'count', 'rate'], tags: ['name', 'member', 'phase', 'fault'] },
  /**
   * Queries and calls between services for one request, without BEGIN, COMMIT and the like. `member` is the called service. See
   * docs/reference/survey.md.
   * @remarks A count that is only known as a range is judged only if the whole range is on one side of the limit.
   */
  calls: { aggregations: ['max', 'min', 'avg', 'med'], tags: ['operation', 'load', 'member'] },
  /** Milliseconds from the end of the load until its background work was done. See docs/reference/background-work.md. */
  drain_time: { aggregations: ['max'], tags: [] },
  /** Cores that a member uses in each second. */
  cpu: OF_RESOURCES,
  /** Bytes of a member's resident memory, and their growth per second. */
  memory: OF_HOLDINGS,
  /** Number of a member's threads, and its growth per second. */
  threads: OF_HOLDINGS,
  /** Number of a member's open file descriptors, and its growth per second. */
  open_files: OF_HOLDINGS,
  /** Bytes per second that a member reads from storage. */
  disk_read: OF_RESOURCES,
  /** Bytes per second that a member writes for storage. */
  disk_written: OF_RESOURCES,
  /** Bytes of a member's used heap, and their growth per second. Needs its runtime's metrics. */
  heap: OF_HOLDINGS,
  /** Milliseconds per second in garbage collections. Needs the runtime's metrics. */
  gc_time: OF_RESOURCES,
  /** Milliseconds by which a member's event loop is late, at p99. Needs its runtime's metrics. */
  event_loop_delay: OF_RESOURCES,
  /** Acknowledged operations that were lost, according to the checkers. */
  operations_lost: { aggregations: ['count'], tags: [] },
} as const satisfies Record<string, { aggregations: readonly string[]; tags: readonly Tag[] }>;
export type MetricName = keyof typeof METRICS;

/** Names of the metrics that have one value for each fault, such as `election`. */
export type FaultMetric = { [K in MetricName]: (typeof METRICS)[K] extends typeof OF_FAULTS ? K : never }[MetricName];

export function isFaultMetric(metric: MetricName): metric is FaultMetric {
  return METRICS[metric] === OF_FAULTS;
}

const METRIC_NAMES = Object.keys(METRICS) as MetricName[];
const AGGREGATIONS = ['p', 'avg', 'min', 'max', 'med', 'count', 'rate', 'value'] as const;

export interface MetricSelector {
  readonly name: MetricName;
  readonly tags: ThresholdTags;
}

export interface Threshold {
  /** The metric as the user wrote it, such as `response_time{phase:recovery}`. */
  readonly metric: string;
  /** The expression as the user wrote it, such as `p(99)<500`. */
  readonly threshold: string;
  readonly selector: MetricSelector;
  readonly expression: ThresholdExpression;
  readonly abortOnFail: boolean;
  readonly delayAbortEvalMs: number;
}

/** Reads a metric such as `response_time{phase:recovery}`. Throws ThresholdError. */
export function parseMetric(text: string): MetricSelector {
  const match = /^\s*([^\s{}]+)\s*(?:\{([^{}]*)\})?\s*$/.exec(text);
  if (match === null)
    throw new ThresholdError(`cannot read the metric '${text}'; write for example 'response_time{phase:recovery}'`);
  const given = match[1] as string;
  const name = K6_METRICS.get(given) ?? given;
  if (!isOneOf(name, METRIC_NAMES))
    throw new ThresholdError(
      `no metric is called '${name}'${didYouMean(name, [...METRIC_NAMES, ...K6_METRICS.keys()]) || `; there are ${list(METRIC_NAMES)}; one of your own is written counter{name:${name}}, rate{...} or trend{...}`}`,
    );
  const tags = match[2] === undefined ? {} : parseTags(match[2], text, name);
  if (name === 'metric' && tags.name === undefined)
    throw new ThresholdError(
      `'${text}' needs the tag 'name' to select a metric: write for example 'metric{name:pg_pool_waiting}'`,
    );
  if ((name === 'counter' || name === 'rate' || name === 'trend') && tags.name === undefined)
    throw new ThresholdError(`'${text}' needs the tag 'name' to select a ${name}: write for example '${name}{name:orders}'`);
  if (name === 'errors' && tags.outcome === 'ok')
    throw new ThresholdError(
      `'${text}' can never match: the tag 'outcome' of an error is always 'fail' or 'info'. Use one of these, or remove the tag`,
    );
  if (tags.fault === undefined || isFaultMetric(name)) return { name, tags };
  const { phase = 'fault' } = tags;
  if (phase !== 'fault' && phase !== 'recovery')
    throw new ThresholdError(`'${text}' can never match: a fault has only the phases 'fault' and 'recovery'`);
  return { name, tags: { ...tags, phase } };
}

const K6_TAGS: ReadonlyMap<string, Tag> = new Map([
  ['scenario', 'load'],
  ['name', 'operation'],
  ['method', 'operation'],
  ['check', 'name'],
]);

/** Tags that thresholds interpret themselves, so that they never select a tag of the user's. */
export const BUILT_IN_TAGS: readonly string[] = [...Object.keys(TAG_VALUES), ...K6_TAGS.keys(), 'status', 'expected_response'];

function parseTags(body: string, metric: string, name: MetricName): ThresholdTags {
  const allowed: readonly Tag[] = METRICS[name].tags;
  const tags: Partial<Record<Tag, string>> = {};
  const labels: Record<string, string> = {};
  const userTags = new Map<string, string>();
  for (const part of body.split(',')) {
    const colon = part.indexOf(':');
    const [written, value] = [part.slice(0, colon).trim(), part.slice(colon + 1).trim()];
    // This k6 tag can be ignored, because time metrics cover only successes by default.
    if (written === 'expected_response' && value === 'true' && isTime(name)) continue;
    const ours = name === 'metric' || isOneOf(written, allowed) ? undefined : K6_TAGS.get(written);
    const tag = ours !== undefined && allowed.includes(ours) ? ours : written;
    if (colon < 0 || tag === '' || value === '')
      throw new ThresholdError(`cannot read '${part}' in '${metric}' as a tag; write for example 'phase:recovery'`);
    if (name === 'metric' && !isOneOf(tag, allowed)) {
      labels[tag] = value;
      continue;
    }
    if (Object.hasOwn(tags, tag) || userTags.has(tag))
      throw new ThresholdError(`the metric '${metric}' has the tag '${tag}' twice: remove one`);
    if (allowed.includes('load') && name !== 'calls' && !BUILT_IN_TAGS.includes(tag)) {
      userTags.set(tag, value);
      continue;
    }
    if (!isOneOf(tag, allowed) && (tag === 'status' || tag === 'code'))
      throw new ThresholdError(
        `'${metric}' cannot be filtered by '${tag}'; 'errors{code:${value}}' counts errors by their status`,
      );
    if (!isOneOf(tag, allowed))
      throw new ThresholdError(
        `'${metric}' cannot be filtered by '${tag}'${didYouMean(tag, allowed) || `; it has ${list(allowed) || 'no tags'}`}`,
      );
    const values: readonly string[] | undefined = TAG_VALUES[tag];
    if (values !== undefined && !values.includes(value))
      throw new ThresholdError(
        `'${metric}': no ${tag} is called '${value}'${didYouMean(value, values) || `; there are ${list(values)}`}`,
      );
    tags[tag] = value;
  }
  // The cast is safe, because the loop above checked each value against TAG_VALUES.
  return {
    ...(tags as ThresholdTags),
    ...(Object.keys(labels).length > 0 && { labels }),
    ...(userTags.size > 0 && { userTags: Object.fromEntries(userTags) }),
  };
}

/** Reads an expression such as `p(99.9) <= 1` or `p95<500ms` for a metric. Throws ThresholdError. */
export function parseExpression(text: string, metric: MetricName): ThresholdExpression {
  const match = /^\s*(?:([a-z]+)\s*(?:\(\s*([^()]*?)\s*\))?)?\s*(<=|>=|===?|!=|<|>)\s*(\S+(?: ?[a-z%]+)?)\s*$/.exec(
    text.replace(/^\s*p(\d[\d.]*)/i, 'p($1)'),
  );
  const isGauge = (METRICS[metric].aggregations as readonly string[]).includes('value');
  if (match === null || (match[1] === undefined && !isGauge))
    throw new ThresholdError(`cannot read '${text}' as a threshold; write for example 'p(99)<500', 'rate<0.01' or 'count>100'`);
  const [, name = 'value', argument, operator, limit] = match as unknown as [string, string?, string?, ...[string, string]];
  const aggregation = parseAggregation(name, argument, text, metric);
  const expression: ThresholdExpression = {
    aggregation,
    // k6 allows `===` for `==`.
    operator: operator === '===' ? '==' : (operator as ThresholdOperator),
    limit: parseLimit(limit.replace(' ', ''), text, unitOf(metric, aggregation)),
  };
  const problem = metric === 'metric' || metric === 'trend' ? undefined : limitProblem(expression, metric);
  if (problem !== undefined) throw new ThresholdError(`'${text}': ${problem}`);
  return expression;
}

/** Reports expressions whose result does not depend on measurements, such as a share above 1. */
function limitProblem({ aggregation, operator, limit }: ThresholdExpression, metric: MetricName): string | undefined {
  if (aggregation.kind === 'rate' && hasShare(metric) && limit > 1)
    return `the rate of ${metric} is a share from 0 to 1: write ${limit}% or ${limit / 100}`;
  if (limit < 0 || (limit === 0 && operator === '<')) return `no value is below 0; write '==0' where there must be none`;
  return undefined;
}

/** Warns of a percentile such as `p(0.95)`, which nearly every run meets, and which was probably meant as `p(95)`. */
export function percentileWarning({ aggregation }: ThresholdExpression): string | undefined {
  if (aggregation.kind !== 'percentile' || !(aggregation.percentile >= 0.5 && aggregation.percentile < 1)) return undefined;
  const { percentile } = aggregation;
  return `p(${percentile}) judges only the lowest ${percentile}% of the values; did you mean p(${Number(`${percentile}e2`)})?`;
}

/** Returns a reason if a threshold cannot have `abortOnFail` because it can be evaluated only after the run. */
export function liveProblem({ name }: MetricSelector, { aggregation, operator }: ThresholdExpression): string | undefined {
  if (name === 'operations_lost') return 'lost writes are known only when the run is over. Remove abortOnFail';
  if (name === 'drain_time') return 'the time to finish background work is known only after the load. Remove abortOnFail';
  if (name === 'calls') return 'the calls of a request are counted only after the run. Remove abortOnFail';
  if (name === 'metric' || isResourceMetric(name))
    return 'the metrics of services are judged only after the run. Remove abortOnFail';
  if (!isFaultMetric(name) || (aggregation.kind === 'max' && (operator === '<' || operator === '<='))) return undefined;
  return `for fault metrics, only an upper limit on the maximum, such as 'max<3000', can be judged during the run. Use such a limit, or remove abortOnFail`;
}

function parseAggregation(name: string, argument: string | undefined, text: string, metric: MetricName): Aggregation {
  if (!isOneOf(name, AGGREGATIONS))
    throw new ThresholdError(
      `'${text}': no aggregation is called '${name}'${didYouMean(name, AGGREGATIONS) || `; there are ${list(AGGREGATIONS)}`}`,
    );
  const allowed: readonly string[] = METRICS[metric].aggregations;
  if (!allowed.includes(name))
    throw new ThresholdError(`'${text}': ${metric} has no ${written(name)}; it has ${list(allowed.map(written))}`);
  if (name === 'p') {
    const percentile = argument === undefined || argument === '' ? Number.NaN : Number(argument);
    if (!(percentile >= 0 && percentile <= 100))
      throw new ThresholdError(`'${text}': a percentile is a number from 0 to 100, as in p(99.9), not '${argument ?? ''}'`);
    return { kind: 'percentile', percentile };
  }
  if (argument !== undefined)
    throw new ThresholdError(`'${text}': the aggregation ${name} takes no argument; write it without parentheses`);
  return { kind: name };
}

const UNITS = {
  time: "a time such as 500 (milliseconds), '500ms' or '1.5s'",
  share: "a share such as 0.01 or '1%'",
  perSecond: "a rate such as 100 (a second), '1k' or '100/min'",
  bytes: "a number of bytes such as '500MB' or '2GiB'",
  plain: "a number such as 100 or '10k'",
} as const;

function unitOf(metric: MetricName, { kind }: Aggregation): keyof typeof UNITS {
  if (isTime(metric)) return 'time';
  if (isBytes(metric)) return 'bytes';
  if (kind === 'rate') return hasShare(metric) ? 'share' : 'perSecond';
  return metric === 'knee' || metric === 'event_rate' ? 'perSecond' : 'plain';
}

function parseLimit(limit: string, text: string, unit: keyof typeof UNITS): number {
  const value = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(limit) ? Number(limit) : withUnit(limit, unit);
  if (value === undefined) throw new ThresholdError(`'${text}': '${limit}' is not ${UNITS[unit]}`);
  return value;
}

function withUnit(limit: string, unit: keyof typeof UNITS): number | undefined {
  if (unit === 'time') return attempt(() => parseDuration(limit));
  if (unit === 'bytes') {
    const [, digits, prefix = '', binary] = /^(\d+\.?\d*|\.\d+)(?:([kmgt])(i)?)?b(?:\/s)?$/i.exec(limit) ?? [];
    return digits === undefined ? undefined : Number(digits) * (binary ? 1_024 : 1_000) ** ' kmgt'.indexOf(prefix.toLowerCase());
  }
  // Parse a percentage with an exponent. Dividing by 100 would make 0.7% a little less than 0.007.
  if (unit === 'share') return /^(\d+\.?\d*|\.\d+)%$/.test(limit) ? Number(limit.replace('%', 'e-2')) : undefined;
  const rate = readRate(limit);
  return rate !== undefined && (unit === 'perSecond' || rate.per === undefined) ? perSecondOf(rate) : undefined;
}

function written(aggregation: string): string {
  return aggregation === 'p' ? 'p()' : aggregation;
}

function list(names: readonly string[]): string {
  return names.join(', ');
}

function isOneOf<T extends string>(word: string, words: readonly T[]): word is T {
  return (words as readonly string[]).includes(word);
}
