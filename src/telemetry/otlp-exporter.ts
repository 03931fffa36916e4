// OpenTelemetry's exporter for OTLP over HTTP, with our encoder. It keeps the retries and the
// variables OTEL_EXPORTER_OTLP_*, for headers, compression and certificates. That exporter takes
// every status 200 for a success, so this file reads the answers too.

import { OTLPExporterBase } from '@opentelemetry/otlp-exporter-base';
import { convertLegacyHttpOptions, createOtlpHttpExportDelegate } from '@opentelemetry/otlp-exporter-base/node-http';
import { ProtobufTraceSerializer } from '@opentelemetry/otlp-transformer';
import { encodeOtlp } from './otlp-encoder.ts';
import { FAILED, type OutgoingSpan, RejectedSpansError, type SpanExporter } from './readable-span.ts';
import { webPageError } from './web-page.ts';

/** An export fails if the collector rejects some spans, or if the answer is a web page. */
export function otlpOverHttp(url: string, timeoutMillis: number): SpanExporter {
  // The exporter reads an answer and calls back in one step, so exports cannot mix up their errors.
  let error: Error | undefined;
  const deserializeResponse = (answer: Uint8Array) => {
    error = errorIn(answer);
    return {};
  };
  const exporter = new OTLPExporterBase(
    createOtlpHttpExportDelegate<OutgoingSpan[], object>(
      convertLegacyHttpOptions({ url, timeoutMillis }, 'TRACES', 'v1/traces', { 'Content-Type': 'application/x-protobuf' }),
      { serializeRequest: encodeOtlp, deserializeResponse },
      'otlp_http_span_exporter',
      { name: 'span', countItems: (spans) => spans.length },
      undefined,
    ),
  );
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        const outcome = error === undefined ? result : { code: FAILED, error };
        error = undefined;
        done(outcome);
      }),
    shutdown: () => exporter.shutdown(),
  };
}

/** May throw if the answer is not protobuf. The exporter then trusts the status. */
function errorIn(answer: Uint8Array): Error | undefined {
  const wrongServer = webPageError(new TextDecoder().decode(answer));
  if (wrongServer !== undefined) return wrongServer;
  const { rejectedSpans = 0, errorMessage } = ProtobufTraceSerializer.deserializeResponse(answer).partialSuccess ?? {};
  return rejectedSpans > 0 ? new RejectedSpansError(rejectedSpans, errorMessage) : undefined;
}
