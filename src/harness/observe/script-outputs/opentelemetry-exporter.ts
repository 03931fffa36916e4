// Assembles an OTLP exporter from the SDK's parts. Its ready-made exporters report failed pushes, rejected points and full metrics
// only to the SDK's own log.

import { OTLPMetricExporterBase } from '@opentelemetry/exporter-metrics-otlp-http';
import type { IOtlpExportDelegate } from '@opentelemetry/otlp-exporter-base';
import { convertLegacyHttpOptions, createOtlpHttpExportDelegate } from '@opentelemetry/otlp-exporter-base/node-http';
import { type ISerializer, MetricsExporterMetricsHelper, ProtobufMetricsSerializer } from '@opentelemetry/otlp-transformer';
import type { PushMetricExporter, ResourceMetrics } from '@opentelemetry/sdk-metrics';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { OpenTelemetrySettings } from '../../k6/push-settings.ts';
import { refusalIn } from '../stack/metrics-receiver.ts';
import { MAX_SERIES, PUSH_TIMEOUT_MS, type PushTally, readTlsOptions } from './pushed-output.ts';

/** Returns an exporter that counts each push in `tally`. @throws ExpectedError if a file for TLS cannot be read */
export async function createCountedExporter(settings: OpenTelemetrySettings, tally: PushTally): Promise<PushMetricExporter> {
  // Concurrent pushes can share this variable, because the SDK reads a response and calls back in one synchronous step.
  let refusal: string | undefined;
  const delegate = await createDelegate(settings, {
    ...ProtobufMetricsSerializer,
    deserializeResponse(response) {
      refusal = refusalIn(response);
      return {};
    },
  });
  const exporter = new OTLPMetricExporterBase(delegate);
  exporter.export = (metrics, done) => {
    for (const { descriptor, dataPoints } of metrics.scopeMetrics.flatMap((scope) => scope.metrics))
      if (dataPoints.length >= MAX_SERIES) tally.noteOverflow(descriptor.name);
    delegate.export(metrics, (result) => {
      tally.count(result.error === undefined ? refusal : errorMessage(result.error) || 'no connection');
      refusal = undefined;
      done(result);
    });
  };
  return exporter;
}

async function createDelegate(
  settings: OpenTelemetrySettings,
  serializer: ISerializer<ResourceMetrics, object>,
): Promise<IOtlpExportDelegate<ResourceMetrics>> {
  const { protocol, url, headers } = settings;
  const tls = readTlsOptions(settings);
  const common = { url, timeoutMillis: PUSH_TIMEOUT_MS };
  if (protocol === 'http') {
    const required = { 'Content-Type': 'application/x-protobuf' };
    const options = convertLegacyHttpOptions({ ...common, headers, httpAgentOptions: tls }, 'METRICS', 'v1/metrics', required);
    return createOtlpHttpExportDelegate(
      options,
      serializer,
      'otlp_http_metric_exporter',
      MetricsExporterMetricsHelper,
      undefined,
    );
  }
  const { convertLegacyOtlpGrpcOptions, createOtlpGrpcExportDelegate } = await import('@opentelemetry/otlp-grpc-exporter-base');
  const { credentials, Metadata } = await import('@grpc/grpc-js');
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
  const { ca, key, cert, rejectUnauthorized } = tls;
  const security = url.startsWith('https:')
    ? credentials.createSsl(ca, key, cert, { rejectUnauthorized })
    : credentials.createInsecure();
  return createOtlpGrpcExportDelegate(
    convertLegacyOtlpGrpcOptions({ ...common, metadata, credentials: security }, 'METRICS'),
    serializer,
    'otlp_grpc_metric_exporter',
    MetricsExporterMetricsHelper,
    undefined,
    'MetricsExportService',
    '/opentelemetry.proto.collector.metrics.v1.MetricsService/Export',
  );
}
