// Encodes spans as OTLP's JSON, for the lines of a trace file that collectors and Jaeger read. Every run writes such a file, and
// OpenTelemetry's own serializer would make it load 185 modules. A test compares the two.

import { known } from '../../../runtime/assert.ts';
import { KINDS, microseconds, type OutgoingSpan, resourceOf, STATUS_ERROR } from '../../../telemetry/readable-span.ts';
import type { AttributeValue, Span } from '../../../telemetry/span.ts';
import { traceFlagsOf } from '../../../telemetry/trace-context.ts';
import type { ReceivedSpan } from './received-span.ts';

/** The bit of a span's flags that says that it is known whether the parent is remote. */
const HAS_IS_REMOTE = 0x100;

/** Returns one line without a newline: TracesData with a resource for every process. */
export function encodeJson(spans: readonly ReceivedSpan[]): string {
  const byResource = Map.groupBy(outgoingSpans(spans), ({ resource }) => resource);
  const resourceSpans = [...byResource].map(([resource, ofResource]) => ({
    resource: { attributes: encodeAttributes(resource.attributes as Span['attributes']) },
    scopeSpans: [...Map.groupBy(ofResource, ({ scope }) => scope)].map(([name, ofScope]) => ({
      scope: { name, version: '' },
      spans: ofScope.map(({ span }) => encodeSpan(span)),
    })),
  }));
  return JSON.stringify({ resourceSpans });
}

function encodeSpan(span: Span): object {
  const { traceId, spanId, parentSpanId, name, kind, random = false, events, links, error } = span;
  return {
    traceId,
    spanId,
    parentSpanId: parentSpanId || undefined,
    name,
    // OTLP reserves 0 for an unspecified kind.
    kind: KINDS[kind] + 1,
    startTimeUnixNano: encodeTime(span.startMs),
    endTimeUnixNano: encodeTime(span.endMs),
    attributes: encodeAttributes(span.attributes),
    events: events?.map((event) => ({
      attributes: encodeAttributes(event.attributes),
      name: event.name,
      timeUnixNano: encodeTime(event.timeMs),
    })),
    status: error === undefined ? {} : { code: STATUS_ERROR, message: error },
    links: links?.map((link) => ({ attributes: [], spanId: link.spanId, traceId: link.traceId, flags: encodeFlags(false) })),
    flags: encodeFlags(random),
  };
}

function encodeFlags(random: boolean): number {
  return HAS_IS_REMOTE | traceFlagsOf({ sampled: true, random });
}

/** Returns nanoseconds as text, because a number would round them. */
function encodeTime(ms: number): string {
  return String(BigInt(microseconds(ms)) * 1_000n);
}

function encodeAttributes(attributes: Span['attributes']): object[] {
  return Object.entries(attributes).map(([key, value]) => ({ key, value: encodeValue(value) }));
}

function encodeValue(value: AttributeValue): object {
  if (typeof value === 'number') return Number.isInteger(value) ? { intValue: value } : { doubleValue: value };
  return typeof value === 'boolean' ? { boolValue: value } : { stringValue: value };
}

export function outgoingSpans(spans: readonly ReceivedSpan[]): OutgoingSpan[] {
  // Convert each resource once: the spans of a batch share it, and `resourceOf` is slow.
  const resources = new Map([...new Set(spans.map(({ resource }) => resource))].map((each) => [each, resourceOf(each)]));
  return spans.map((span) => ({ span, resource: known(resources.get(span.resource), 'a resource'), scope: span.scope }));
}
