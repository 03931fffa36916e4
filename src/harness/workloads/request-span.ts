// Builds the span of one request to any system.

import type { SpanName } from '../../telemetry/catalogue.ts';
import type { Drawing, DrawnSpan } from '../../telemetry/tracer.ts';
import type { Exchange } from './operation.ts';

/** A finished request. Times are milliseconds since the Unix epoch. */
export interface EndedRequest {
  /** The span id sent with the request. */
  readonly spanId: string;
  /** Name of the span. Default: the request's method. */
  readonly name?: string | undefined;
  readonly startMs: number;
  readonly endMs: number;
  /** Reason for a failure: 'HTTP_503', 'ECONNREFUSED', or the name of a gRPC status. */
  readonly error: string | undefined;
  /** The request's use of the network. Undefined if the request was abandoned. */
  readonly exchange: Exchange | undefined;
  /** The network's round trip in milliseconds, if it was measured. */
  readonly roundTripMs?: number | undefined;
}

/** Returns the kind of span and the attributes that a protocol has for a request. */
export type RequestSpan = (
  request: EndedRequest,
) => { [Kind in SpanName]: { readonly kind: Kind } & Pick<DrawnSpan<Kind>, 'attributes'> }[SpanName];

export function drawRequest(drawing: Drawing, parentSpanId: string, describe: RequestSpan, request: EndedRequest): void {
  const { exchange: { line, waitMs = 0, loopMs } = {}, roundTripMs, ...span } = request;
  const { spanId, startMs } = span;
  const { kind, attributes } = describe(request);
  drawing.add(kind, parentSpanId, {
    ...span,
    name: request.name ?? line?.method ?? 'request',
    attributes: {
      ...(line && serverOf(line.url)),
      // The root has this attribute too, so one search finds a request whether it is an operation or a part of a flow.
      'windtunnel.operation': request.name,
      'windtunnel.event_loop.busy_ms': loopMs,
      'windtunnel.round_trip_ms': roundTripMs,
      ...attributes,
    },
  });
  if (waitMs >= MIN_WAIT_MS)
    drawing.add('pool.acquire', spanId, {
      startMs,
      endMs: startMs + waitMs,
      attributes: { 'windtunnel.pool.name': 'connections' },
    });
}

/** Shortest time that counts as a wait. Anything shorter is only overhead. */
const MIN_WAIT_MS = 0.1;
const PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };

function serverOf(url: string): { 'server.address': string; 'server.port': number | undefined } {
  const { protocol, hostname, port } = new URL(url.includes('://') ? url : `tcp://${url}`);
  // Remove the brackets of an IPv6 address. URLs have them, but the attribute `server.address` does not.
  return { 'server.address': hostname.replaceAll(/[[\]]/g, ''), 'server.port': port === '' ? PORTS[protocol] : Number(port) };
}
