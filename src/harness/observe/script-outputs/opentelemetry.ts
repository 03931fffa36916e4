// Sends a script's metrics by OTLP, under the names that k6 documents for its output `opentelemetry`.

import type { Attributes, Meter } from '@opentelemetry/api';
import { resourceFromAttributes } from '@opentelemetry/resources';
import { MeterProvider, PeriodicExportingMetricReader } from '@opentelemetry/sdk-metrics';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { OpenTelemetrySettings } from '../../k6/push-settings.ts';
import type { ValidScript } from '../../k6/valid-script.ts';
import type { PointOutput } from '../../load/statistics/files/point-output.ts';
import type { MetricKind } from '../../result/parts/script.ts';
import { createCountedExporter } from './opentelemetry-exporter.ts';
import { MAX_SERIES, PushTally } from './pushed-output.ts';

type Recorder = (value: number, tags: Attributes) => void;

const UNITS: Readonly<Record<MetricKind['contains'], string>> = { time: 'ms', data: 'By', default: '' };

/** @throws ExpectedError if a file for TLS cannot be read */
export async function openOpenTelemetry(
  settings: OpenTelemetrySettings,
  { metrics }: Pick<ValidScript, 'metrics'>,
): Promise<PointOutput> {
  const tally = new PushTally(settings.url);
  const reader = new PeriodicExportingMetricReader({
    exporter: await createCountedExporter(settings, tally),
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
