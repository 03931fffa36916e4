// Sends a script's metrics by OTLP, under the names that k6 documents for its output `opentelemetry`.

import type { Attributes, Meter } from '@opentelemetry/api';
import { resourceFromAttributes } from '@opentelemetry/resources';
import { MeterProvider, PeriodicExportingMetricReader, type PushMetricExporter } from '@opentelemetry/sdk-metrics';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { OpenTelemetrySettings } from '../../k6/push-settings.ts';
import type { ValidScript } from '../../k6/valid-script.ts';
import type { PointOutput } from '../../load/statistics/files/point-output.ts';
import type { MetricKind } from '../../result/parts/script.ts';
import { MAX_SERIES, PUSH_TIMEOUT_MS, PushTally, readTlsOptions } from './pushed-output.ts';

type Recorder = (value: number, tags: Attributes) => void;

const UNITS: Readonly<Record<MetricKind['contains'], string>> = { time: 'ms', data: 'By', default: '' };

/** @throws ExpectedError if a file for TLS cannot be read */
export async function openOpenTelemetry(settings: OpenTelemetrySettings, { metrics }: ValidScript): Promise<PointOutput> {
  const tally = new PushTally(settings.url);
  const reader = new PeriodicExportingMetricReader({
    exporter: countPushes(await createExporter(settings), tally),
    exportIntervalMillis: settings.intervalMs,
    exportTimeoutMillis: settings.intervalMs,
    cardinalityLimits: { default: MAX_SERIES },
  });
  const provider = new MeterProvider({ resource: resourceFromAttributes(settings.resource), readers: [reader] });
  const meter = provider.getMeter('k6');
  const recorders = new Map(Object.entries(metrics).map(([name, kind]) => [name, createRecorder(meter, name, kind, settings)]));
  let closing: Promise<void> | undefined;
  return {
    add(points) {
      for (const [metric, , value, tags] of points) recorders.get(metric)?.(value, tags);
    },
    close: () => (closing ??= provider.shutdown().catch((error: unknown) => tally.count(errorMessage(error)))),
    notes: () => tally.notes,
  };
}

function createRecorder(meter: Meter, metric: string, { type, contains }: MetricKind, settings: OpenTelemetrySettings): Recorder {
  const [name, options] = [settings.prefix + metric, { unit: UNITS[contains] }];
  if (type === 'trend' || type === 'gauge') {
    const instrument = type === 'trend' ? meter.createHistogram(name, options) : meter.createGauge(name, options);
    return (value, tags) => instrument.record(value, tags);
  }
  if (type === 'rate' && settings.splitsRates) {
    const [occurred, total] = [meter.createCounter(`${name}.occurred`), meter.createCounter(`${name}.total`)];
    return (value, tags) => {
      if (value !== 0) occurred.add(1, tags);
      total.add(1, tags);
    };
  }
  const counter = meter.createCounter(name, options);
  if (type === 'counter') return (value, tags) => counter.add(value, tags);
  return (value, tags) => counter.add(1, { ...tags, condition: value === 0 ? 'zero' : 'nonzero' });
}

async function createExporter(settings: OpenTelemetrySettings): Promise<PushMetricExporter> {
  const { protocol, url, headers } = settings;
  const tls = readTlsOptions(settings);
  const common = { url, timeoutMillis: PUSH_TIMEOUT_MS };
  if (protocol === 'http') {
    const { OTLPMetricExporter } = await import('@opentelemetry/exporter-metrics-otlp-proto');
    return new OTLPMetricExporter({ ...common, headers, httpAgentOptions: tls });
  }
  const { OTLPMetricExporter } = await import('@opentelemetry/exporter-metrics-otlp-grpc');
  const { credentials, Metadata } = await import('@grpc/grpc-js');
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
  const { ca, key, cert, rejectUnauthorized } = tls;
  const security = url.startsWith('https:')
    ? credentials.createSsl(ca, key, cert, { rejectUnauthorized })
    : credentials.createInsecure();
  return new OTLPMetricExporter({ ...common, metadata, credentials: security });
}

/** The SDK reports failed pushes and full metrics only to its own log. */
function countPushes(exporter: PushMetricExporter, tally: PushTally): PushMetricExporter {
  const send = exporter.export.bind(exporter);
  exporter.export = (metrics, done) => {
    for (const { descriptor, dataPoints } of metrics.scopeMetrics.flatMap((scope) => scope.metrics))
      if (dataPoints.length >= MAX_SERIES) tally.noteOverflow(descriptor.name);
    send(metrics, (result) => {
      tally.count(result.error && (errorMessage(result.error) || 'no connection'));
      done(result);
    });
  };
  return exporter;
}
