// Builds the span of one HTTP or gRPC request to any system.

import type { Drawing } from '../../telemetry/tracer.ts';

export interface RequestLine {
  readonly protocol: 'http' | 'grpc';
  /** GET, or package.Service/Method. */
  readonly method: string;
  /** The complete URL without user and password, or the host:port of a gRPC server. */
  readonly url: string;
}

/** A finished request. Times are milliseconds since the Unix epoch. */
export interface EndedRequest {
  /** Method and URL. Undefined if the request was abandoned before they were known. */
  readonly line: RequestLine | undefined;
  readonly startMs: number;
  readonly endMs: number;
  /** Time spent waiting in the client for a connection or stream, milliseconds. */
  readonly waitMs: number;
  /** Status of the HTTP response, if there was one. */
  readonly status: number | undefined;
  /** Number of times the request was sent again. */
  readonly resent: number;
  /** How long the event loop had been busy when the answer was read, milliseconds. */
  readonly loopMs: number | undefined;
  /** Reason for a failure: 'HTTP_503', 'ECONNREFUSED', or the name of a gRPC status. */
  readonly error: string | undefined;
}

/** @param spanId the span id sent with the request */
export function drawRequest(drawing: Drawing, parentSpanId: string, spanId: string, request: EndedRequest): void {
  const { line, startMs, endMs, waitMs, status, resent, loopMs, error } = request;
  const common = { ...serverOf(line), 'windtunnel.event_loop.busy_ms': loopMs };
  const span = { name: line?.method ?? 'request', spanId, startMs, endMs, error };
  if (line?.protocol === 'grpc')
    drawing.add('grpc.call', parentSpanId, {
      ...span,
      attributes: { ...common, 'rpc.system.name': 'grpc', 'rpc.method': line.method, 'rpc.status_code': error ?? 'OK' },
    });
  else
    drawing.add('http.request', parentSpanId, {
      ...span,
      attributes: {
        ...common,
        'http.request.method': line?.method,
        'url.full': line?.url,
        'http.response.status_code': status,
        'http.request.resend_count': resent > 0 ? resent : undefined,
      },
    });
  if (waitMs >= LEAST_WAIT_MS)
    drawing.add('pool.acquire', spanId, {
      startMs,
      endMs: startMs + waitMs,
      attributes: { 'windtunnel.pool.name': 'connections' },
    });
}

/** Shortest time that counts as a wait. Anything shorter is only overhead. */
const LEAST_WAIT_MS = 0.1;
const PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };

function serverOf(line: RequestLine | undefined): { 'server.address'?: string; 'server.port'?: number | undefined } {
  if (line === undefined) return {};
  const { protocol, hostname, port } = new URL(line.protocol === 'grpc' ? `grpc://${line.url}` : line.url);
  // An IPv6 address has brackets in a URL, but not here.
  return { 'server.address': hostname.replaceAll(/[[\]]/g, ''), 'server.port': port === '' ? PORTS[protocol] : Number(port) };
}
