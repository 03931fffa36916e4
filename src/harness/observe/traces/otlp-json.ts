// OTLP as JSON, as senders post it, and as lines of a trace file that collectors and Jaeger read.

import { JsonTraceSerializer } from '@opentelemetry/otlp-transformer';
import { known } from '../../../runtime/assert.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { type OutgoingSpan, readableSpan, resourceOf } from '../../../telemetry/readable-span.ts';
import { OtlpError } from './otlp-error.ts';
import type { ReceivedSpan } from './received-span.ts';

const LARGE_INTEGER = /"intValue"\s*:\s*-?\d{16}/;

/** Keeps the digits of an integer attribute, such as an id, that a number would round. */
function withExactIntegers(key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return key === 'intValue' && typeof value === 'number' ? (context?.source ?? value) : value;
}

/** Parses a JSON request or a line of a file. @throws OtlpError */
export function decodeJson(text: string): unknown {
  try {
    // `trim` removes a byte order mark. A reviver is slow, so it is used only where it is needed.
    return JSON.parse(text.trim(), LARGE_INTEGER.test(text) ? withExactIntegers : undefined);
  } catch (error) {
    throw new OtlpError(`not JSON: ${errorMessage(error)}`, { cause: error });
  }
}

/** One line without a newline: TracesData with a resource for every process. */
export function encodeJson(spans: readonly ReceivedSpan[]): string {
  return Buffer.from(JsonTraceSerializer.serializeRequest(outgoingSpans(spans).map(readableSpan)) ?? []).toString('utf8');
}

export function outgoingSpans(spans: readonly ReceivedSpan[]): OutgoingSpan[] {
  // Spans of one batch share their attributes, and `resourceOf` takes long.
  const resources = new Map([...new Set(spans.map(({ resource }) => resource))].map((each) => [each, resourceOf(each)]));
  return spans.map((span) => ({ span, resource: known(resources.get(span.resource), 'a resource'), scope: span.scope }));
}
