// OpenTelemetry's exporter for OTLP over HTTP, with our encoder. It keeps the retries and the
// variables OTEL_EXPORTER_OTLP_*, for headers, compression and certificates.

import { OTLPExporterBase } from '@opentelemetry/otlp-exporter-base';
import { convertLegacyHttpOptions, createOtlpHttpExportDelegate } from '@opentelemetry/otlp-exporter-base/node-http';
import { ProtobufTraceSerializer } from '@opentelemetry/otlp-transformer';
import { encodeOtlp } from './otlp-encoder.ts';
import type { OutgoingSpan, SpanExporter } from './readable-span.ts';

export function otlpOverHttp(url: string, timeoutMillis: number): SpanExporter {
  return new OTLPExporterBase(
    createOtlpHttpExportDelegate<OutgoingSpan[], object>(
      convertLegacyHttpOptions({ url, timeoutMillis }, 'TRACES', 'v1/traces', { 'Content-Type': 'application/x-protobuf' }),
      { ...ProtobufTraceSerializer, serializeRequest: encodeOtlp },
      'otlp_http_span_exporter',
      { name: 'span', countItems: (spans) => spans.length },
      undefined,
    ),
  );
}
