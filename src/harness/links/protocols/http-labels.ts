// Names HTTP requests, and judges their responses, for both versions of HTTP.

import { pathWithoutIds } from '../../../telemetry/literals.ts';
import { type CallLabel, parseTrace, type PendingCall } from './wire-protocol.ts';

/** @param target the path and query, or the whole URL of a request to a proxy */
export function labelRequest(method: string, target: string, traceparent: string | undefined): CallLabel {
  const path = target.startsWith('/') ? target : target.replace(/^(?:\w+:\/\/)?[^/?]*/, '');
  const name = `${method} ${pathWithoutIds(path) || '/'}`;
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
