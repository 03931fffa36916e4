// Encodes a scrape as OTLP in protobuf (opentelemetry-proto v1, metrics.proto), so that Prometheus keeps the original name of
// every series. OpenTelemetry's own serializer cannot write exemplars.

import { writeAttributes } from '../../../telemetry/otlp-encoder.ts';
import { ProtobufWriter } from '../../../telemetry/protobuf-writer.ts';
import { type Family, MAX_SAMPLES } from '../metrics/exposition.ts';
import { shownLabelValue } from '../metrics/hidden-labels.ts';
import type { TargetName } from '../metrics/record.ts';
import { numberOf, parseLabels } from '../metrics/sample-line.ts';
import { toHistogramPoints } from './histogram-points.ts';

type Attributes = Readonly<Record<string, string>>;

/** Field numbers of the messages Metric, NumberDataPoint, HistogramDataPoint and Exemplar. */
const METRIC = { name: 1, description: 2, gauge: 5, sum: 7, histogram: 9 } as const;
const NUMBER = { value: 4, attributes: 7 } as const;
const HISTOGRAM = { count: 4, sum: 5, counts: 6, bounds: 7, exemplars: 8, attributes: 9 } as const;
const EXEMPLAR = { time: 2, value: 3, traceId: 5 } as const;
const CUMULATIVE = 2;

/** Caches parsed labels, because a target has the same ones every second. */
const parsedLabels = new Map<string, ReturnType<typeof parseLabels>>();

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
  /** Values that series of `families` had at an earlier time. Prometheus takes the samples of a series only in order. */
  readonly earlier?: Pick<TargetSnapshot, 'families' | 'atMs'>;
}

/** Returns an ExportMetricsServiceRequest. Metrics get no unit, because Prometheus would append it to their names again. */
export function encodeMetrics(snapshot: TargetSnapshot): Uint8Array {
  const { target, earlier } = snapshot;
  const out = new ProtobufWriter(1 << 16).begin(1).begin(1);
  // Prometheus derives `job` and `instance` from these two attributes.
  writeAttributes(out, 1, { 'service.name': target.job, 'service.instance.id': target.instance });
  out.end().begin(2).begin(1).text(1, 'windtunnel').end();
  if (earlier !== undefined) writeFamilies(out, { ...snapshot, ...earlier });
  writeFamilies(out, snapshot);
  return out.end().end().finish();
}

function writeFamilies(out: ProtobufWriter, snapshot: TargetSnapshot): void {
  for (const family of snapshot.families) {
    if (family.type === 'histogram') writeHistogram(out, family, snapshot);
    // A summary becomes gauges with the names of its series.
    else
      for (const [name, samples] of Map.groupBy(family.samples, (sample) => sample.name))
        writeNumbers(out, { ...family, name, samples }, snapshot);
  }
}

function writeNumbers(out: ProtobufWriter, family: Family, snapshot: TargetSnapshot): void {
  const isSum = family.type === 'counter' && family.name.endsWith('_total');
  beginMetric(out, family, isSum ? METRIC.sum : METRIC.gauge);
  for (const { labels, value } of family.samples) {
    beginPoint(out, NUMBER.attributes, labels, snapshot);
    out.double(NUMBER.value, numberOf(value)).end();
  }
  if (isSum) out.integer(2, CUMULATIVE).integer(3, 1);
  out.end().end();
}

function writeHistogram(out: ProtobufWriter, family: Family, snapshot: TargetSnapshot): void {
  const points = toHistogramPoints(family);
  if (points.length === 0) return;
  beginMetric(out, family, METRIC.histogram);
  for (const { labels, count, sum, counts, bounds, exemplars } of points) {
    beginPoint(out, HISTOGRAM.attributes, labels, snapshot);
    out.fixed64(HISTOGRAM.count, count).packedFixed64(HISTOGRAM.counts, counts).packedDoubles(HISTOGRAM.bounds, bounds);
    if (sum !== undefined) out.double(HISTOGRAM.sum, sum);
    for (const { traceId, value, atMs = snapshot.atMs } of exemplars) {
      out.begin(HISTOGRAM.exemplars).nanoseconds(EXEMPLAR.time, Math.round(atMs) * 1_000);
      out.double(EXEMPLAR.value, value).hex(EXEMPLAR.traceId, traceId).end();
    }
    out.end();
  }
  out.integer(2, CUMULATIVE).end().end();
}

function beginMetric(out: ProtobufWriter, { name, help }: Family, dataField: number): void {
  out.begin(2).text(METRIC.name, name).text(METRIC.description, help).begin(dataField);
}

function beginPoint(out: ProtobufWriter, attributesField: number, own: string, { labels, sinceMs, atMs }: TargetSnapshot): void {
  out.begin(1);
  out.nanoseconds(2, Math.floor(sinceMs) * 1_000).nanoseconds(3, Math.floor(atMs) * 1_000);
  writeAttributes(out, attributesField, attributes(own, labels));
}

/**
 * Converts labels to attributes. A label that clashes with one that Windtunnel adds is renamed to `exported_...`, as in
 * Prometheus.
 */
function attributes(own: string, added: Attributes): Attributes {
  const isOurs = (name: string): boolean => name === 'job' || name === 'instance' || Object.hasOwn(added, name);
  let pairs = parsedLabels.get(own);
  if (pairs === undefined) {
    if (parsedLabels.size >= MAX_SAMPLES) parsedLabels.clear();
    parsedLabels.set(own, (pairs = parseLabels(own)));
  }
  // The values are hidden anew each time, because a run learns secrets while it runs.
  const all: Record<string, string> = {};
  for (const [name, value] of pairs) all[isOurs(name) ? `exported_${name}` : name] = shownLabelValue(value);
  return Object.assign(all, added);
}
