// Converts a scrape to OpenTelemetry's metrics, in a way that lets Prometheus keep the original name of every series.

import type { ProtobufMetricsSerializer } from '@opentelemetry/otlp-transformer';
import type { Family } from '../metrics/exposition.ts';
import { shownLabelValue } from '../metrics/hidden-labels.ts';
import type { TargetName } from '../metrics/record.ts';
import { numberOf, parseLabels, type Sample } from '../metrics/sample-line.ts';

export type OtlpMetrics = Parameters<typeof ProtobufMetricsSerializer.serializeRequest>[0];
type Attributes = Readonly<Record<string, string>>;

/** Values of the SDK's enumerations. */
const KIND = { histogram: 0, gauge: 2, sum: 3 } as const;
const CUMULATIVE = 1;
const DOUBLE = 1;

export interface TargetSnapshot {
  readonly target: TargetName;
  readonly families: readonly Family[];
  /**
   * Labels that are added to every point. Prometheus turns a resource's attributes into labels only
   * if it is configured to.
   */
  readonly labels: Attributes;
  /** Milliseconds since the Unix epoch: when the counting began, and when it was read. */
  readonly sinceMs: number;
  readonly atMs: number;
}

/**
 * Converts a scrape to OTLP metrics. They get no unit, because Prometheus would append the unit to names that already include it.
 */
export function otlpMetricsOf({ target, families, labels, sinceMs, atMs }: TargetSnapshot): OtlpMetrics {
  const times = { startTime: timeOf(sinceMs), endTime: timeOf(atMs) };
  const attributesOf = (own: string): Attributes => attributes(own, labels);
  const metric = (name: string, help: string, dataPointType: number, points: readonly { labels: string; value: unknown }[]) => ({
    descriptor: { name, description: help, unit: '', valueType: DOUBLE },
    aggregationTemporality: CUMULATIVE,
    dataPointType,
    isMonotonic: true,
    dataPoints: points.map((point) => ({ ...times, attributes: attributesOf(point.labels), value: point.value })),
  });
  const metrics = families.flatMap(({ name, type, help, samples }) => {
    if (type === 'histogram') return [metric(name, help, KIND.histogram, histogramsOf(name, samples))];
    // A summary becomes gauges with the same names, because the serializer has no summaries.
    return [...Map.groupBy(samples, (sample) => sample.name)].map(([series, same]) => {
      const points = same.map((sample) => ({ labels: sample.labels, value: numberOf(sample.value) }));
      return metric(series, help, type === 'counter' && series.endsWith('_total') ? KIND.sum : KIND.gauge, points);
    });
  });
  // Prometheus derives `job` and `instance` from these two attributes.
  const resource = { attributes: { 'service.name': target.job, 'service.instance.id': target.instance } };
  const scopeMetrics = [{ scope: { name: 'windtunnel' }, metrics: metrics.filter(({ dataPoints }) => dataPoints.length > 0) }];
  return { resource, scopeMetrics } as unknown as OtlpMetrics;
}

/**
 * Converts labels to attributes. A label that clashes with one that Windtunnel adds is renamed to `exported_...`, as in
 * Prometheus.
 */
function attributes(own: string, added: Attributes): Attributes {
  const isOurs = (name: string): boolean => name === 'job' || name === 'instance' || Object.hasOwn(added, name);
  const pairs = parseLabels(own).map(([name, value]) => [isOurs(name) ? `exported_${name}` : name, shownLabelValue(value)]);
  return { ...(Object.fromEntries(pairs) as Attributes), ...added };
}

const BOUND = /(^|,)le="([^"]*)"(?=,|$)/;

/**
 * Converts histogram samples to OTLP points. Prometheus's buckets are cumulative, but each OTLP bucket counts only the values
 * between two bounds.
 */
function histogramsOf(name: string, samples: readonly Sample[]): { labels: string; value: unknown }[] {
  const bySeries = Map.groupBy(samples, ({ labels }) => labels.replace(BOUND, '').replace(/^,/, ''));
  return [...bySeries].flatMap(([labels, own]) => {
    const buckets = own
      .filter((sample) => sample.name === `${name}_bucket`)
      .map((sample) => ({ bound: numberOf(BOUND.exec(sample.labels)?.[2] ?? 'NaN'), below: numberOf(sample.value) }))
      .filter(({ bound }) => !Number.isNaN(bound))
      .sort((a, b) => a.bound - b.bound);
    const valueOf = (suffix: string): number | undefined => {
      const sample = own.find((each) => each.name === `${name}${suffix}`);
      return sample && numberOf(sample.value);
    };
    const count = buckets.find(({ bound }) => bound === Infinity)?.below ?? valueOf('_count');
    if (count === undefined) return [];
    const finite = buckets.filter(({ bound }) => bound < Infinity);
    const counts = [...finite.map(({ below }) => below), count].map((below, at) =>
      Math.max(0, below - (finite[at - 1]?.below ?? 0)),
    );
    return [
      { labels, value: { count, sum: valueOf('_sum'), buckets: { boundaries: finite.map(({ bound }) => bound), counts } } },
    ];
  });
}

function timeOf(ms: number): [seconds: number, nanoseconds: number] {
  return [Math.floor(ms / 1_000), Math.floor(ms % 1_000) * 1e6];
}
