// The meaning that k6 gives to thresholds. A figure covers the whole test, with `setup` and `teardown`, and with the requests that
// failed.

import { plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { isTime, metricNameOf } from '../../../result/metric-names.ts';
import { CUT_OFF } from '../../../result/parts/subjects.ts';
import type { ThresholdResult } from '../../../result/schema.ts';
import { BUILT_IN_METRICS } from '../../../k6/series.ts';
import { OUTSIDE_LOADS, SAMPLE_PREFIX, type ScriptThreshold, type Series } from '../../../k6/valid-script.ts';
import { type Aggregation, holds } from '../../../options/threshold-expression.ts';
import { aggregate } from '../distributions/aggregate.ts';
import { asRequests } from '../figures/flow-figures.ts';
import type { Measurements, Observation } from '../figures/operation-figures.ts';
import { perSecond } from '../rates.ts';
import { type SampleCell, totalOf, valuesOf } from '../requests/sample-recorder.ts';

export interface ScriptTest {
  /** The time by which the rate of a counter is divided. */
  readonly durationMs: number;
  /** Whether some thresholds may pass without any sample. Default false. */
  readonly isAlone?: boolean | undefined;
}

export function cellsOfSeries({ name }: Series, measurements: Measurements): SampleCell[] {
  return measurements.samples?.cells().filter((cell) => cell.kind === 'script' && cell.name === name) ?? [];
}

/** Returns a statistic of a series, or undefined if the series has no sample. */
export function observeSeries(
  series: Series,
  aggregation: Aggregation,
  measurements: Measurements,
  test: ScriptTest | undefined,
): Observation | undefined {
  const cells = cellsOfSeries(series, measurements);
  if (cells.length === 0) return undefined;
  const [count, total] = [totalOf(cells, 'count'), totalOf(cells, 'sum')];
  if (series.type === 'counter')
    return { observed: aggregation.kind === 'count' ? total : perSecond(total, test?.durationMs ?? 0) };
  if (series.type === 'rate') return { observed: total / count };
  if (aggregation.kind === 'count') return { observed: count };
  if (aggregation.kind === 'value')
    return { observed: cells.reduce((newest, cell) => (cell.lastAtMs >= newest.lastAtMs ? cell : newest)).last };
  const values = valuesOf(cells);
  const figure = aggregate(values, aggregation, 1);
  const percentile = percentileOf(aggregation);
  return percentile === undefined ? figure : { ...figure, observed: values.interpolated(percentile) };
}

function percentileOf(aggregation: Aggregation): number | undefined {
  if (aggregation.kind === 'med') return 50;
  return aggregation.kind === 'percentile' ? aggregation.percentile : undefined;
}

export function applyScriptPolicy(
  result: ThresholdResult,
  { series, expression }: ScriptThreshold,
  measurements: Measurements,
  test: ScriptTest | undefined,
): ThresholdResult {
  const { type, contains } = series;
  const base = { ...result, script: { type, contains } };
  if (result.observed !== undefined) {
    const note = describeDifferences(series, expression.aggregation, measurements);
    // A threshold that has ended the run stays failed, whatever the last requests have added.
    return { ...base, ...(note !== undefined && { note }), passed: result.passed && !result.aborted };
  }
  const meant = findMeantTag(series, measurements);
  if (meant !== undefined)
    return { ...base, note: `no sample has these tags; did you mean ${meant}?`, undecided: true, passed: false };
  if (type === 'counter') return { ...base, observed: 0, unsampled: true, passed: holds(0, expression) };
  if (test?.isAlone === true && mayBeEmpty(series, expression)) return { ...base, unsampled: true, passed: true };
  // k6 judges an empty trend or gauge as 0, and skips an empty rate.
  const passesInK6 = type === 'rate' || holds(0, expression);
  return { ...base, note: 'no sample has this metric and these tags', ...(passesInK6 && { undecided: true }), passed: false };
}

/**
 * Whether a sound run may leave the series empty. Scripts add to a rate of their own only when something fails, and write limits
 * such as max>=0 only to get a line in the summary.
 */
function mayBeEmpty({ type, metric }: Series, expression: ScriptThreshold['expression']): boolean {
  if (!holds(0, expression)) return false;
  return (type === 'rate' && !BUILT_IN_METRICS.has(metric)) || holds(type === 'rate' ? 1 : Infinity, expression);
}

function findMeantTag({ name }: Series, { samples }: Measurements): string | undefined {
  const prefix = `${SAMPLE_PREFIX.meant}${name}\n`;
  return samples
    ?.cells()
    .find((cell) => cell.kind === 'script' && cell.name.startsWith(prefix))
    ?.name.slice(prefix.length);
}

/** Says why a series differs from the tables of the same run. */
function describeDifferences(series: Series, aggregation: Aggregation, measurements: Measurements): string | undefined {
  const { metric, type, tags } = series;
  const outside =
    type === 'gauge'
      ? 0
      : totalOf(
          cellsOfSeries(series, measurements).filter(({ load }) => load === OUTSIDE_LOADS),
          'count',
        );
  const failures = /^(http|grpc)_req/.test(metric) && tags.length === 0 ? asRequests(measurements).failures() : [];
  const cutOff = sum(failures, ({ code, count }) => (code === CUT_OFF ? count : 0));
  const failed = type === 'trend' ? sum(failures, ({ count }) => count) - cutOff : 0;
  const parts = [
    ...(failed > 0 ? ['including the times of failed requests'] : []),
    ...(outside > 0 ? [`with ${plural(outside, 'sample')} of setup or teardown`] : []),
    ...(cutOff > 0 ? [`without ${plural(cutOff, 'unfinished request')}`] : []),
    ...(isInterpolated(series, aggregation, measurements) ? ['interpolated between two samples'] : []),
  ];
  return parts.length === 0 ? undefined : `as in k6, ${parts.join(', ')}`;
}

/** Whether interpolation moves a percentile by more than 5 % from the nearest rank, which the tables show. */
function isInterpolated(series: Series, aggregation: Aggregation, measurements: Measurements): boolean {
  const percentile = percentileOf(aggregation);
  if (percentile === undefined) return false;
  const values = valuesOf(cellsOfSeries(series, measurements));
  return Math.abs(values.interpolated(percentile) / values.nearestRank(percentile) - 1) > 0.05;
}

/** Says whose each threshold is, if a script and its scenario both have one on the same metric. */
export function explainNamesakes(results: readonly ThresholdResult[]): ThresholdResult[] {
  return results.map((result) => {
    const name = metricNameOf(result.metric);
    const isNamesake = (other: ThresholdResult): boolean =>
      !other.script !== !result.script && metricNameOf(other.metric) === name && other.observed !== result.observed;
    if (!results.some(isNamesake)) return result;
    const whose = result.script
      ? `the script's, over the whole test${name === 'response_time' ? ', with sleep' : ''}`
      : `the scenario's, over ${isTime(name) && !result.metric.includes('outcome') ? 'the successes of ' : ''}the loads`;
    return { ...result, note: result.note === undefined ? whose : `${whose}; ${result.note}` };
  });
}
