// The harness's own OTLP receiver, for the traces, metrics and logs of any instrumented system. One
// port takes HTTP and gRPC, because SDKs differ in which they send. Invalid requests get OTLP's
// error form.

import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { isIPv6, type Socket } from 'node:net';
import { systemClock } from '../../../runtime/clock.ts';
import { closeNow, listen } from '../../../runtime/listen.ts';
import { decodeRequest, encodeProblem, encodeResponse, type Format, type Signal } from '../otlp/encoding.ts';
import { BodyReader, RECEIVER_LIMITS, type ReceiverLimits, Refusal, refusalOf } from './body-reader.ts';
import { type Accept, grpcServer, type OnRefusal, statusCodeOf } from './otlp-grpc.ts';
import { spansOf } from './otlp-spans.ts';
import type { ReceivedSpan } from './received-span.ts';

/** Receives the unpacked body of a request. Throws OtlpError if it is invalid. */
export type OnSignal = (signal: 'metrics' | 'logs', body: Buffer, format: Format) => void;

export interface ReceiverOptions {
  /** Returns how many of a request's spans were dropped, which is reported to the sender. */
  readonly onSpans: (spans: ReceivedSpan[]) => number;
  /** Default: metrics and logs are accepted and discarded. */
  readonly onSignal?: OnSignal | undefined;
  /** Receives the reason for each request of spans that is refused for good. */
  readonly onRefusedSpans?: ((reason: string) => void) | undefined;
  readonly limits?: Partial<ReceiverLimits>;
  /** Address of this machine to listen at. Default 127.0.0.1. */
  readonly host?: string;
  /** Port to listen on. Default: any free port. */
  readonly port?: number;
}

export interface TraceReceiver {
  /** URL for exporters: 'http://HOST:PORT/v1/traces'. */
  readonly url: string;
  close(): Promise<void>;
}

const PATHS: ReadonlyMap<string | undefined, Signal> = new Map([
  ['/v1/traces', 'traces'],
  ['/v1/metrics', 'metrics'],
  ['/v1/logs', 'logs'],
]);

/** Starts the OTLP receiver. Rejects if it cannot listen. */
export async function startTraceReceiver(options: ReceiverOptions): Promise<TraceReceiver> {
  const { host = '127.0.0.1' } = options;
  const limits = { ...RECEIVER_LIMITS, ...options.limits };
  const reader = new BodyReader(limits);
  const accept = acceptor(options);
  // A sender repeats a request that got 503. A request for an unknown path probably has spans, because every SDK sends those.
  const onRefusal: OnRefusal = (signal, { status, message }) => {
    if (status !== 503 && (signal ?? 'traces') === 'traces') options.onRefusedSpans?.(message);
  };
  const server = createServer({
    requestTimeout: limits.requestMs,
    headersTimeout: limits.requestMs,
    connectionsCheckingInterval: 1_000,
  });
  server.maxConnections = limits.connections;
  // Keep idle connections open, because exporters reuse one connection, with pauses of up to several seconds.
  server.keepAliveTimeout = 60_000;
  server.on('request', (request, response) => {
    void answer(request, reader, accept, onRefusal).then((reply) => send(response, reply));
  });
  let grpc: ReturnType<typeof grpcServer> | undefined;
  const sockets = divertHttp2(server, limits.requestMs, (socket) =>
    (grpc ??= grpcServer(reader, accept, limits.requestMs, onRefusal)).emit('connection', socket),
  );
  const port = await listen(server, options.port, host);
  return {
    url: `http://${isIPv6(host) ? `[${host}]` : host}:${port}/v1/traces`,
    close() {
      for (const socket of sockets) socket.destroy();
      return closeNow(server);
    },
  };
}

function acceptor({ onSpans, onSignal }: ReceiverOptions): Accept {
  return (signal, body, format) => {
    if (signal !== 'traces') {
      onSignal?.(signal, body, format);
      return {};
    }
    const spans = spansOf(decodeRequest(signal, body, format));
    const rejected = onSpans(spans);
    const errorMessage = `the receiver is full, and dropped ${rejected} of ${spans.length} spans`;
    return rejected === 0 ? {} : { partialSuccess: { rejectedSpans: String(rejected), errorMessage } };
  };
}

/** The first bytes of an HTTP/2 connection. No method of HTTP/1 begins with them (RFC 9113, section 3.4). */
const PREFACE = 'PRI';

/** Passes connections that speak HTTP/2 to `serve`. Returns all open sockets. */
function divertHttp2(server: Server, firstByteMs: number, serve: (socket: Socket) => void): ReadonlySet<Socket> {
  const sockets = new Set<Socket>();
  const serveHttp1 = server.listeners('connection') as ((socket: Socket) => void)[];
  server.removeAllListeners('connection').on('connection', (socket: Socket) => {
    sockets.add(socket);
    const drop = (): void => void socket.destroy();
    const cancel = systemClock.scheduleBackground(firstByteMs, drop);
    socket.on('error', drop).once('end', drop).once('close', cancel);
    socket.once('close', () => sockets.delete(socket));
    socket.once('data', (first: Buffer) => {
      cancel();
      socket.off('end', drop).pause().unshift(first);
      if (first.toString('latin1', 0, PREFACE.length) === PREFACE) return serve(socket);
      for (const listener of serveHttp1) listener.call(server, socket);
      socket.resume();
    });
  });
  return sockets;
}

interface Reply {
  readonly status: number;
  readonly format: Format;
  readonly body: Buffer | string;
  /** Whether to close the connection, because the rest of the request is not read. */
  readonly isLast?: boolean;
}

async function answer(request: IncomingMessage, reader: BodyReader, accept: Accept, onRefusal: OnRefusal): Promise<Reply> {
  const type = (request.headers['content-type'] ?? '').split(';')[0]?.trim().toLowerCase();
  const format: Format = type === 'application/json' ? 'json' : 'protobuf';
  const signal = PATHS.get(request.url?.split('?')[0]);
  try {
    if (signal === undefined)
      throw new Refusal(404, `the OTLP receiver has no path ${request.url}: its paths are ${[...PATHS.keys()].join(', ')}`);
    if (request.method !== 'POST') throw new Refusal(405, `${signal} must be sent with POST, not ${request.method}`);
    if (type !== 'application/json' && type !== 'application/x-protobuf')
      throw new Refusal(415, `the content type must be application/x-protobuf or application/json, not '${type}'`);
    const body = await reader.unpacked(await reader.receive(request), request.headers['content-encoding']?.toLowerCase());
    const response = accept(signal, body, format);
    return { status: 200, format, body: format === 'json' ? JSON.stringify(response) : encodeResponse(response) };
  } catch (error) {
    const refusal = refusalOf(error);
    // Neither a health check nor a sender that has gone away has lost spans by our doing.
    if (request.method !== 'GET' && request.errored === null) onRefusal(signal, refusal);
    const { status, message } = refusal;
    const problem = { code: statusCodeOf(status), message };
    return { status, format, body: format === 'json' ? JSON.stringify(problem) : encodeProblem(problem), isLast: true };
  }
}

function send(response: ServerResponse, { status, format, body, isLast = false }: Reply): void {
  if (response.destroyed) return;
  response.writeHead(status, {
    'content-type': format === 'json' ? 'application/json' : 'application/x-protobuf',
    'content-length': Buffer.byteLength(body),
    ...(isLast && { connection: 'close' }),
    ...(status === 503 && { 'retry-after': '1' }),
  });
  response.end(body);
}
