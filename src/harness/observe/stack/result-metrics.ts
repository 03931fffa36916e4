// Turns a scenario's result into metrics. Dashboards then show the verdict and the figures of run.json instead of estimates from
// buckets, and the kept traces as exemplars.

import { safeLine } from '../../../runtime/plain-text.ts';
import type { LabelsOf } from '../../../telemetry/catalogue.ts';
import { HARNESS_METRICS, MAX_RESULT_ROWS, type RESULT_METRICS } from '../../../telemetry/harness-metrics.ts';
import { COST_FIGURES, COST_WORDS, type CostUnit, nameAccount } from '../../result/parts/costs.ts';
import { hasExportedAll, type KeptTrace } from '../../result/parts/traces.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { roundNumber } from '../../result/storage/layout.ts';
import { type Family, labelsText } from '../metrics/exposition.ts';
import { numberOf, parseLabels, type Sample } from '../metrics/sample-line.ts';

/** The verdict of a scenario, in the words of its report. Each list begins with its most important entry. */
export interface ShownResult {
  readonly exitCode: number;
  readonly verdict: LabelsOf<'distributed_result_exit_code'>;
  readonly reasons: readonly LabelsOf<'distributed_result_reason_rank'>[];
  readonly judgements: readonly LabelsOf<'distributed_result_judgement_rank'>[];
  readonly findings: readonly LabelsOf<'distributed_result_finding_rank'>[];
  readonly faults: readonly (LabelsOf<'distributed_result_fault_start_seconds'> & { readonly startMs: number })[];
  /** Path of the run's HTML page. */
  readonly page: string;
}

export interface PushedResult extends Pick<ScenarioResult, 'name' | 'requests' | 'traces' | 'costs' | 'startedAt'> {
  readonly shown: ShownResult;
}

/** The times of a scenario's first and last metrics, in milliseconds since the Unix epoch. */
export interface MetricsPeriod {
  readonly startMs: number;
  readonly endMs: number;
}

type Labels = Readonly<Record<string, string>>;
type LabelledValue = readonly [labels: Labels, value: number];

const WITH_EXEMPLARS = 'distributed_load_response_time_seconds';
const START = 'distributed_load_start_time_seconds';
/** Longest sentence in a label. Hosted Prometheus services refuse values of more than about 2,000 bytes. */
const MAX_TEXT_LENGTH = 500;
/** Number of the slowest successes that a dashboard lists, and of the slowest failures. */
const LISTED_TRACES = 3;

/** The metric for the costs in each unit, and the number of those units in one of the metric's. */
export const COST_METRICS = {
  bytes: { name: 'distributed_result_cost_bytes', divisor: 1 },
  ms: { name: 'distributed_result_cost_seconds', divisor: 1_000 },
  count: { name: 'distributed_result_cost_events', divisor: 1 },
} as const satisfies Record<CostUnit, { name: keyof typeof RESULT_METRICS; divisor: number }>;

/**
 * Returns the push that follows the harness's last scrape. Exemplars need their histogram, so that is sent again.
 * @param families those of the last scrape. A scenario whose system did not start has none.
 */
export function buildResultPush(families: readonly Family[], result: PushedResult, period: MetricsPeriod): Family[] {
  const hasStart = families.some(({ name }) => name === START);
  return [
    ...families.filter(({ name }) => name === WITH_EXEMPLARS).map((family) => addExemplars(family, result)),
    ...(hasStart ? [] : [gauge(START, [[{}, Date.parse(result.startedAt) / 1_000]])]),
    ...resultFamilies(result, period),
  ];
}

export function resultFamilies(result: PushedResult, { startMs, endMs }: MetricsPeriod): Family[] {
  return [
    gauge('distributed_result_time_seconds', [
      [{ edge: 'start' }, startMs / 1_000],
      [{ edge: 'end' }, endMs / 1_000],
    ]),
    ...buildVerdict(result.shown),
    ...buildFigures(result),
    ...buildCosts(result),
    textGauge('distributed_result_trace_seconds', listTraces(result)),
  ];
}

function buildVerdict({ exitCode, verdict, reasons, judgements, findings, faults }: ShownResult): Family[] {
  const rank = (rows: readonly Labels[]): LabelledValue[] => rows.map((labels, at) => [labels, at + 1]);
  return [
    textGauge('distributed_result_exit_code', [[verdict, exitCode]]),
    textGauge('distributed_result_reason_rank', rank(reasons)),
    textGauge('distributed_result_judgement_rank', rank(judgements)),
    textGauge('distributed_result_finding_rank', rank(findings)),
    textGauge(
      'distributed_result_fault_start_seconds',
      faults.map(({ startMs, ...labels }) => [labels, roundNumber(startMs) / 1_000]),
    ),
  ];
}

/** Returns the figures of each request of each load, and their total, which has neither label. */
function buildFigures({ requests }: PushedResult): Family[] {
  const rows = requests
    .filter(({ load, name }) => (load === undefined) === (name === undefined))
    .map(({ load = '', name, ...figures }) => ({ ...figures, labels: name === undefined ? {} : { load, name } }));
  const figure = (name: keyof typeof RESULT_METRICS, read: (row: (typeof rows)[number]) => LabelledValue[]): Family =>
    gauge(name, rows.flatMap(read));
  return [
    figure('distributed_result_requests', ({ labels, count }) => [[labels, count]]),
    figure('distributed_result_failed_requests', ({ labels, failed }) => [[labels, failed]]),
    figure('distributed_result_request_rate', ({ labels, perSecond }) => [[labels, roundNumber(perSecond)]]),
    figure('distributed_result_response_time_seconds', ({ labels, responseTime }) =>
      Object.entries(responseTime ?? {}).map(([statistic, ms]) => [{ ...labels, statistic }, roundNumber(ms) / 1_000]),
    ),
  ];
}

function buildCosts({ costs }: PushedResult): Family[] {
  // Prometheus refuses a push that has a series twice.
  const byName = new Map(costs?.accounts.map((account) => [safeLine(nameAccount(account), MAX_TEXT_LENGTH), account.figures]));
  const accounts = [...byName].slice(0, MAX_RESULT_ROWS);
  return Object.entries(COST_METRICS).map(([unit, { name, divisor }]) => {
    const rows = COST_FIGURES.filter((figure) => COST_WORDS[figure].unit === unit).flatMap((figure) =>
      accounts.flatMap(([account, { [figure]: cost }]): LabelledValue[] =>
        cost === undefined ? [] : [[{ account, figure }, cost.value / divisor]],
      ),
    );
    return gauge(name, rows);
  });
}

function listTraces({ traces, shown }: PushedResult): LabelledValue[] {
  if (traces === undefined) return [];
  const slowestFirst = traces.list.toSorted((a, b) => b.responseMs - a.responseMs);
  const listed = [
    ...slowestFirst.filter(({ outcome }) => outcome === 'ok').slice(0, LISTED_TRACES),
    ...slowestFirst.filter(({ outcome }) => outcome !== 'ok').slice(0, LISTED_TRACES),
  ];
  return listed.map(({ traceId, load, operation, outcome, code, phase, responseMs }) => {
    const jaeger = hasExportedAll(traces) ? traceId : '';
    const labels = { trace_id: traceId, jaeger, name: `${operation} ${load}`, outcome: code ?? outcome, phase, page: shown.page };
    return [labels, roundNumber(responseMs) / 1_000];
  });
}

function gauge(name: keyof typeof RESULT_METRICS | typeof START, rows: readonly LabelledValue[]): Family {
  const samples = rows.map(([labels, value]) => ({
    name,
    labels: labelsText(labels),
    value: String(value),
    exemplar: undefined,
  }));
  return { name, type: 'gauge', help: HARNESS_METRICS[name].help, samples };
}

/** Like `gauge`, for rows with sentences. Prometheus refuses a push that has a series twice, so only the first of equal rows stays. */
function textGauge(name: keyof typeof RESULT_METRICS, rows: readonly LabelledValue[]): Family {
  const distinct = new Map<string, LabelledValue>();
  for (const [labels, value] of rows) {
    const filled = Object.entries(labels).filter(([, text]) => text !== '');
    const shown = Object.fromEntries(filled.map(([label, text]) => [label, safeLine(text, MAX_TEXT_LENGTH)]));
    if (!distinct.has(labelsText(shown))) distinct.set(labelsText(shown), [shown, value]);
  }
  return gauge(name, [...distinct.values()].slice(0, MAX_RESULT_ROWS));
}

/** Gives each bucket its slowest kept trace. Traces that were not exported are left out, because nobody could open them. */
function addExemplars(family: Family, { traces, startedAt }: PushedResult): Family {
  if (traces === undefined || !hasExportedAll(traces)) return family;
  const unused = new Set<KeptTrace>(
    traces.list.filter(({ outcome }) => outcome === 'ok').sort((a, b) => b.responseMs - a.responseMs),
  );
  // The harness lists the buckets of a series in ascending order.
  const samples = family.samples.map((sample): Sample => {
    const { load, operation, le = 'NaN' } = Object.fromEntries(parseLabels(sample.labels));
    const inBucket = [...unused].filter(
      (trace) =>
        trace.load === load &&
        (trace.operation === operation || operation === 'other') &&
        trace.responseMs / 1_000 <= numberOf(le),
    );
    for (const trace of inBucket) unused.delete(trace);
    if (inBucket[0] === undefined) return sample;
    const { traceId, startMs, responseMs } = inBucket[0];
    const endSeconds = (Date.parse(startedAt) + startMs + responseMs) / 1_000;
    return { ...sample, exemplar: `{trace_id="${traceId}"} ${responseMs / 1_000} ${endSeconds}` };
  });
  return { ...family, samples };
}
