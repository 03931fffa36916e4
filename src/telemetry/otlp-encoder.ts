// Encodes spans as OTLP, OpenTelemetry's protocol, for clients that fetch them from a process.

import { readableSpan, type ResourceAttributes, resourceOf } from './readable-span.ts';
import type { Span } from './span.ts';

export type OtlpEncoder = (spans: readonly Span[]) => Uint8Array;

/**
 * Loads the serializer now, not under load.
 * @param attributes resource attributes of the process that recorded the spans
 */
export async function otlpEncoder(attributes: ResourceAttributes): Promise<OtlpEncoder> {
  const { ProtobufTraceSerializer } = await import('@opentelemetry/otlp-transformer');
  const resource = resourceOf(attributes);
  return (spans) =>
    ProtobufTraceSerializer.serializeRequest(spans.map((span) => readableSpan(span, resource))) ?? new Uint8Array();
}
