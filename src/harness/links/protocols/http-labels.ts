// Names HTTP requests, and judges their responses, for both versions of HTTP.

import type { HeaderField } from '../../../runtime/http2/header-table.ts';
import { pathWithoutLiterals } from '../../../telemetry/literals.ts';
import { type CallLabel, parseTrace, type PendingCall } from './wire-protocol.ts';

/** Limit for the headers of one message. A link no longer reads a connection that exceeds it. */
export const MAX_HEADER_BYTES = 128 << 10;

export interface RequestHead {
  readonly protocol: 'http1' | 'http2' | 'grpc';
  readonly method: string;
  /** Path and query. A request to a proxy has a whole URL. */
  readonly target: string;
  /** The names are in lower case. */
  readonly headers: readonly HeaderField[];
}

export function headerValue(headers: readonly HeaderField[], wanted: string): string | undefined {
  return headers.find(({ name }) => name === wanted)?.value;
}

/** @param target the path and query, or the whole URL of a request to a proxy */
export function labelRequest(method: string, target: string, traceparent: string | undefined): CallLabel {
  const path = target.startsWith('/') ? target : target.replace(/^(?:\w+:\/\/)?[^/?]*/, '');
  const name = `${method} ${pathWithoutLiterals(path, 'likely') || '/'}`;
  return { protocol: 'http', kind: 'call', name, role: undefined, trace: parseTrace(traceparent) };
}

/** A status from 400 on is an error, as it is for a client's span in OpenTelemetry. */
export function noteResponse(call: PendingCall, status: number, contentType: string | undefined): void {
  if (status >= 400 && status < 1_000) call.error = String(status);
  if (contentType?.startsWith('text/event-stream') === true) markAsStream(call);
}

export function markAsStream(call: PendingCall): void {
  if (call.label.role !== 'wait') call.label = { ...call.label, role: 'wait' };
}
