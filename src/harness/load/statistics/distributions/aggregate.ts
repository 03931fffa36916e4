// Computes a statistic of a distribution, such as its mean or a percentile.

import { restsOnFewSamples } from '../../../result/parts/latency.ts';
import type { ThresholdResult } from '../../../result/schema.ts';
import type { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { parseStatistic } from '../../../k6/thresholds.ts';
import { type Aggregation, holds, type ThresholdExpression } from '../../../options/threshold-expression.ts';

export type Ranked = Pick<LatencyHistogram, 'count' | 'min' | 'mean' | 'max' | 'nearestRank' | 'enclosing95'>;

/**
 * @param per how many of the histogram's units make one unit of the result
 * @param live the limit that the result is compared with during the run, if a few samples must not decide
 */
export function aggregate(
  values: Ranked,
  aggregation: Aggregation,
  per: number,
  live?: ThresholdExpression,
): Pick<ThresholdResult, 'observed' | 'fewSamples' | 'undecided'> | undefined {
  if (values.count === 0) return undefined;
  switch (aggregation.kind) {
    case 'avg':
    case 'min':
    case 'max':
      return { observed: values[aggregation.kind === 'avg' ? 'mean' : aggregation.kind] / per };
    case 'med':
    case 'percentile': {
      const percentile = aggregation.kind === 'percentile' ? aggregation.percentile : 50;
      const observed = values.nearestRank(percentile) / per;
      if (!restsOnFewSamples(values.count, percentile)) return { observed };
      // Do not end a run for its first slow operations. Wait until the true percentile breaks the limit with 97.5 % confidence.
      const mayHold = live !== undefined && values.enclosing95(percentile).some((bound) => holds(bound / per, live));
      return { observed, fewSamples: values.count, ...(mayHold && { undecided: true }) };
    }
    case 'count':
    case 'rate':
    case 'value':
      return undefined;
  }
}

/** Returns the field `chosen` of a row: the statistics that a k6 script has named in `summaryTrendStats`. */
export function chosenFigures(
  values: Ranked,
  columns: readonly string[] | undefined,
  per: number,
): { chosen?: Record<string, number> } {
  if (columns === undefined || values.count === 0) return {};
  const figureOf = (column: string): number =>
    aggregate(values, parseStatistic(column, 'trend') ?? { kind: 'count' }, per)?.observed ?? values.count;
  return { chosen: Object.fromEntries(columns.map((column) => [column, figureOf(column)])) };
}
