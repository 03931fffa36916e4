// Encodes spans as OTLP in protobuf (opentelemetry-proto v1, trace.proto). OpenTelemetry's own
// serializer was the largest cost of tracing every request: it visits each span twice, and encodes
// the same names again and again. A test compares the two.

import { ProtobufWriter } from './protobuf-writer.ts';
import { KINDS, microseconds, type OutgoingSpan, STATUS_ERROR } from './readable-span.ts';
import type { Span } from './span.ts';
import { traceFlagsOf } from './trace-context.ts';

/** Returns an ExportTraceServiceRequest. */
export function encodeOtlp(spans: readonly OutgoingSpan[]): Uint8Array {
  const out = new ProtobufWriter(1_024 + 400 * spans.length);
  for (const [resource, ofResource] of Map.groupBy(spans, (each) => each.resource)) {
    out.begin(1).begin(1);
    writeAttributes(out, 1, resource.attributes as Span['attributes']);
    out.end();
    for (const [scope, ofScope] of Map.groupBy(ofResource, (each) => each.scope)) {
      out.begin(2).begin(1).text(1, scope).end();
      for (const { span } of ofScope) writeSpan(out, span);
      out.end();
    }
    out.end();
  }
  return out.finish();
}

/** Says that we know whether the parent is remote. */
const HAS_IS_REMOTE = 0x100;

function writeSpan(out: ProtobufWriter, span: Span): void {
  const { parentSpanId, events, links, error, random = false } = span;
  out.begin(2).hex(1, span.traceId).hex(2, span.spanId);
  if (parentSpanId !== undefined) out.hex(4, parentSpanId);
  out
    .text(5, span.name)
    .integer(6, KINDS[span.kind] + 1)
    .nanoseconds(7, microseconds(span.startMs))
    .nanoseconds(8, microseconds(span.endMs));
  writeAttributes(out, 9, span.attributes);
  for (const { timeMs, name, attributes } of events ?? []) {
    out.begin(11).nanoseconds(1, microseconds(timeMs)).text(2, name);
    writeAttributes(out, 3, attributes);
    out.end();
  }
  for (const { traceId, spanId } of links ?? []) out.begin(13).hex(1, traceId).hex(2, spanId).end();
  if (error !== undefined) out.begin(15).text(2, error).integer(3, STATUS_ERROR).end();
  out.fixed32(16, HAS_IS_REMOTE | traceFlagsOf({ sampled: true, random })).end();
}

export function writeAttributes(out: ProtobufWriter, field: number, attributes: Span['attributes']): void {
  for (const key in attributes) {
    const value = attributes[key];
    out.begin(field).text(1, key).begin(2);
    if (typeof value === 'string') out.text(1, value);
    else if (typeof value === 'boolean') out.integer(2, Number(value));
    else if (Number.isSafeInteger(value)) out.integer(3, value as number);
    else if (value !== undefined) out.double(4, value);
    out.end().end();
  }
}
