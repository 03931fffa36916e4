// Encodes spans as OTLP's JSON, for the lines of a trace file that collectors and Jaeger read.

import { JsonTraceSerializer } from '@opentelemetry/otlp-transformer';
import { known } from '../../../runtime/assert.ts';
import { type OutgoingSpan, readableSpan, resourceOf } from '../../../telemetry/readable-span.ts';
import type { ReceivedSpan } from './received-span.ts';

/** Returns one line without a newline: TracesData with a resource for every process. */
export function encodeJson(spans: readonly ReceivedSpan[]): string {
  return Buffer.from(JsonTraceSerializer.serializeRequest(outgoingSpans(spans).map(readableSpan)) ?? []).toString('utf8');
}

export function outgoingSpans(spans: readonly ReceivedSpan[]): OutgoingSpan[] {
  // Convert each resource once: the spans of a batch share it, and `resourceOf` is slow.
  const resources = new Map([...new Set(spans.map(({ resource }) => resource))].map((each) => [each, resourceOf(each)]));
  return spans.map((span) => ({ span, resource: known(resources.get(span.resource), 'a resource'), scope: span.scope }));
}
