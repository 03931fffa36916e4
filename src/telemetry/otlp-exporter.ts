// OpenTelemetry's exporter for OTLP over HTTP, with our encoder. It keeps the retries and the variables OTEL_EXPORTER_OTLP_*, for
// headers and certificates. That exporter takes every status 200 for a success, so this file checks the response body too.

import { OTLPExporterBase } from '@opentelemetry/otlp-exporter-base';
import { convertLegacyHttpOptions, createOtlpHttpExportDelegate } from '@opentelemetry/otlp-exporter-base/node-http';
import { JsonTraceSerializer, ProtobufTraceSerializer } from '@opentelemetry/otlp-transformer';
import type { OtlpSettings } from './otel-variables.ts';
import { encodeOtlp } from './otlp-encoder.ts';
import { FAILED, type OutgoingSpan, readableSpan, RejectedSpansError, type SpanExporter } from './readable-span.ts';
import { webPageError } from './web-page.ts';

const LONGEST_REASON = 500;

const PROTOCOLS = {
  'http/protobuf': { type: 'application/x-protobuf', encode: encodeOtlp, answers: ProtobufTraceSerializer },
  'http/json': {
    type: 'application/json',
    encode: (spans: OutgoingSpan[]) => JsonTraceSerializer.serializeRequest(spans.map(readableSpan)),
    answers: JsonTraceSerializer,
  },
};

type ExporterOptions = Parameters<typeof convertLegacyHttpOptions>[0];

/** An export fails if the collector rejects some spans, or if the response is a web page. */
export function otlpOverHttp(url: string, settings: OtlpSettings & { readonly timeoutMs: number }): SpanExporter {
  const { type, encode, answers } = PROTOCOLS[settings.protocol];
  const options = { url, timeoutMillis: settings.timeoutMs, compression: settings.compression } as ExporterOptions;
  // One variable suffices for concurrent exports: the exporter reads a response and calls back in one step, so their errors
  // cannot get mixed up.
  let error: Error | undefined;
  const deserializeResponse = (answer: Uint8Array) => {
    error = errorIn(answer, answers);
    return {};
  };
  const exporter = new OTLPExporterBase(
    createOtlpHttpExportDelegate<OutgoingSpan[], object>(
      convertLegacyHttpOptions(options, 'TRACES', 'v1/traces', { 'Content-Type': type }),
      { serializeRequest: encode, deserializeResponse },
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

/**
 * Returns the error that a collector's response reports, if any. May throw if the response has another format; the exporter then
 * trusts the HTTP status.
 */
function errorIn(answer: Uint8Array, format: typeof ProtobufTraceSerializer): Error | undefined {
  const wrongServer = webPageError(new TextDecoder().decode(answer));
  if (wrongServer !== undefined) return wrongServer;
  const { rejectedSpans = 0, errorMessage } = format.deserializeResponse(answer).partialSuccess ?? {};
  // In JSON, the count is a string.
  const count = Number(String(rejectedSpans));
  return count > 0 ? new RejectedSpansError(count, errorMessage?.slice(0, LONGEST_REASON)) : undefined;
}
