// Reads the thresholds of a script. They have k6's grammar alone, and may name any metric of the script with any tags.

import { didYouMean } from '../../runtime/did-you-mean.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import type { Aggregation, ThresholdExpression } from '../options/threshold-expression.ts';
import { parseK6Duration } from './duration.ts';
import type { MetricKind } from '../result/parts/script.ts';
import type { ScriptThreshold, Series } from './valid-script.ts';

/** The statistics of each type of metric. A trend also has percentiles. */
export const STATISTICS = {
  counter: ['count', 'rate'],
  gauge: ['value'],
  rate: ['rate'],
  trend: ['avg', 'min', 'med', 'max', 'count'],
} as const satisfies Record<MetricKind['type'], readonly Aggregation['kind'][]>;

export interface ScriptThresholds {
  readonly series: readonly Series[];
  readonly thresholds: readonly ScriptThreshold[];
}

/** Reads a statistic such as 'avg' or 'p(95)'. Returns undefined if this type of metric has no such statistic. */
export function parseStatistic(text: string, type: MetricKind['type']): Aggregation | undefined {
  const percentile = Number(/^p\(\s*([\d.]+)\s*\)$/.exec(text)?.[1]);
  if (type === 'trend' && percentile <= 100) return { kind: 'percentile', percentile };
  const kind = STATISTICS[type].find((each) => each === text);
  return kind && { kind };
}

/** @param problems receives a sentence for each mistake */
export function readThresholds(given: unknown, metrics: ReadonlyMap<string, MetricKind>, problems: string[]): ScriptThresholds {
  const series: Series[] = [];
  const thresholds: ScriptThreshold[] = [];
  for (const [name, entries] of Object.entries(given ?? {})) {
    try {
      const one = parseSeries(name, metrics);
      if (!Array.isArray(entries)) throw new TypeError("it must be a list such as ['p(95)<500']");
      series.push(one);
      thresholds.push(...entries.map((entry) => readThreshold(one, entry)));
    } catch (error) {
      problems.push(`options.thresholds['${name}']: ${errorMessage(error)}`);
    }
  }
  return { series, thresholds };
}

export function parseSeries(name: string, metrics: ReadonlyMap<string, MetricKind>): Series {
  const [, metric = name, selector] = /^\s*([^{]*?)\s*(?:\{(.*)\})?\s*$/s.exec(name) ?? [];
  const kind = metrics.get(metric);
  if (kind === undefined)
    throw new TypeError(
      `no metric is called '${metric}'${didYouMean(metric, [...metrics.keys()]) || `; there are ${[...metrics.keys()].join(', ')}`}`,
    );
  const unquoted = (text: string): string => text.trim().replaceAll(/^["']+|["']+$/g, '');
  const tags = (selector?.split(',') ?? []).map((part) => {
    const colon = part.indexOf(':');
    if (colon < 1) throw new TypeError(`cannot read '${part}' as a tag; write for example 'status:200'`);
    return [unquoted(part.slice(0, colon)), unquoted(part.slice(colon + 1))] as const;
  });
  return { ...kind, name, metric, tags };
}

function readThreshold(series: Series, entry: unknown): ScriptThreshold {
  const { name, type } = series;
  const written = (typeof entry === 'object' && entry !== null ? entry : { threshold: entry }) as Readonly<
    Record<string, unknown>
  >;
  const threshold = String(written['threshold']);
  const [, statistic = '', operator = '', limit = ''] = /^\s*(.*?)\s*(<=|>=|===?|!=|<|>)\s*(\S+)\s*$/.exec(threshold) ?? [];
  if (!Number.isFinite(Number(limit || NaN)))
    throw new TypeError(`cannot read '${threshold}'; write for example 'p(95)<500' or 'rate<0.01'`);
  const aggregation = parseStatistic(statistic, type);
  if (aggregation === undefined)
    throw new TypeError(
      `a ${type} has no '${statistic}'; it has ${[...STATISTICS[type], ...(type === 'trend' ? ['p(N)'] : [])].join(', ')}`,
    );
  return {
    metric: name,
    series,
    threshold,
    expression: { aggregation, operator: operator.replace('===', '==') as ThresholdExpression['operator'], limit: Number(limit) },
    abortOnFail: written['abortOnFail'] === true,
    delayAbortEvalMs: parseK6Duration(written['delayAbortEval'] ?? 0, 'delayAbortEval'),
  };
}
