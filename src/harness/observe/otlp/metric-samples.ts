// Converts an OTLP metric to the samples that Prometheus would store. For example,
// 'http.server.request.duration' in seconds becomes 'http_server_request_duration_seconds'.

import { sum } from '../../../runtime/sum.ts';
import { joinLabels } from '../metrics/exposition.ts';
import { labelText } from '../metrics/sample-line.ts';
import type { Metric } from './requests.ts';

export interface MetricSamples {
  /** Name of the family, without the '_total' of a counter. */
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram' | 'summary';
  /** Whether the values are what was added since the last request. */
  readonly isDelta: boolean;
  readonly samples: readonly NumberSample[];
}

export interface NumberSample {
  readonly name: string;
  readonly labels: string;
  readonly value: number;
}

const UNITS: ReadonlyMap<string, string> = new Map([
  ['s', '_seconds'],
  ['ms', '_milliseconds'],
  ['us', '_microseconds'],
  ['ns', '_nanoseconds'],
  ['By', '_bytes'],
  ['%', '_percent'],
]);
const LONGEST_NAME = 255;
const LONGEST_LABEL = 200;

/**
 * Fixed bucket bounds for exponential histograms. Such a histogram changes its own bounds as values arrive, but a Prometheus
 * series needs fixed bounds.
 */
const POWERS_OF_TWO = Array.from({ length: 45 }, (_, at) => 2 ** (at - 14));

/** Converts one OTLP metric to samples. Returns undefined for a metric without a name, or of an unknown type. */
export function samplesOf({
  name: given,
  unit,
  gauge,
  sum,
  histogram,
  exponentialHistogram,
  summary,
}: Metric): MetricSamples | undefined {
  if (given === '') return undefined;
  const suffix = gauge && unit === '1' ? '_ratio' : (UNITS.get(unit) ?? '');
  const stem = nameOf(given).replace(sum?.isMonotonic === true ? /_total$/ : /$^/, '');
  const name = stem.endsWith(suffix) ? stem : stem + suffix;
  const numbers = gauge ?? sum;
  if (numbers) {
    const isCounter = sum?.isMonotonic === true;
    const samples = numbers.dataPoints.flatMap(({ attributes, asDouble, asInt }) => {
      const value = asDouble ?? asInt ?? undefined;
      return value === undefined ? [] : [{ name: isCounter ? `${name}_total` : name, labels: labelsOf(attributes), value }];
    });
    return { name, type: isCounter ? 'counter' : 'gauge', isDelta: sum?.aggregationTemporality === true, samples };
  }
  const totals = (labels: string, point: { count: number; sum: number }): NumberSample[] => [
    { name: `${name}_sum`, labels, value: point.sum },
    { name: `${name}_count`, labels, value: point.count },
  ];
  if (summary) {
    const samples = summary.dataPoints.flatMap((point) => {
      const labels = labelsOf(point.attributes);
      const quantiles = point.quantileValues.map(({ quantile, value }) => ({
        name,
        labels: joinLabels(labels, `quantile="${quantile}"`),
        value,
      }));
      return [...quantiles, ...totals(labels, point)];
    });
    return { name, type: 'summary', isDelta: false, samples };
  }
  const points = histogram?.dataPoints ?? exponentialHistogram?.dataPoints.map(withFixedBuckets);
  if (points === undefined) return undefined;
  const samples = points.flatMap((point) => {
    const labels = labelsOf(point.attributes);
    const bucket = (le: number | string, value: number) => ({
      name: `${name}_bucket`,
      labels: `${labels}${labels && ','}le="${le}"`,
      value,
    });
    let below = 0;
    const buckets = point.explicitBounds.map((le, at) => bucket(le, (below += point.bucketCounts[at] ?? 0)));
    return [...buckets, bucket('+Inf', point.count), ...totals(labels, point)];
  });
  return { name, type: 'histogram', isDelta: (histogram ?? exponentialHistogram)?.aggregationTemporality === true, samples };
}

function withFixedBuckets(point: NonNullable<Metric['exponentialHistogram']>['dataPoints'][number]) {
  const { offset = 0, bucketCounts: own = [] } = point.positive ?? {};
  const bucketCounts = POWERS_OF_TWO.map(() => 0);
  // Zeros and negative values lie in the first bucket.
  bucketCounts[0] = point.count - sum(own);
  for (const [at, count] of own.entries()) {
    const upper = 2 ** ((offset + at + 1) * 2 ** -point.scale);
    const place = POWERS_OF_TWO.findIndex((bound) => bound >= upper);
    if (place !== -1) bucketCounts[place] = (bucketCounts[place] ?? 0) + count;
  }
  return { ...point, bucketCounts, explicitBounds: POWERS_OF_TWO };
}

function nameOf(text: string): string {
  return text
    .slice(0, LONGEST_NAME)
    .replaceAll(/[\W_]+/g, '_')
    .replace(/^\d/, '_$&');
}

/** Caches label texts, because a member sends the same attributes every second. */
const written = new Map<string, string>();
const MAX_REMEMBERED = 5_000;

function labelsOf(attributes: ReadonlyMap<string, string>): string {
  let key = '';
  for (const [name, value] of attributes) key += `${name}\0${value.length > LONGEST_LABEL ? value.length : value}\0`;
  let labels = written.get(key);
  if (labels === undefined) {
    if (written.size === MAX_REMEMBERED) written.clear();
    written.set(key, (labels = writeLabels(attributes)));
  }
  return labels;
}

function writeLabels(attributes: ReadonlyMap<string, string>): string {
  return [...attributes]
    .flatMap(([key, value]) =>
      key === '' ? [] : [labelText(nameOf(key), value.length > LONGEST_LABEL ? `(${value.length} characters)` : value)],
    )
    .sort()
    .join(',');
}
