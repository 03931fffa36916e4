// OTLP over gRPC: three methods, each with one message in and one out. Node's own HTTP/2 server is enough for that. It can share
// the receiver's limits, and no run has to load a gRPC library.

import type { Http2Server, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { systemClock } from '../../../runtime/clock.ts';
import { encodeResponse, type Format, type Signal } from '../otlp/encoding.ts';
import { OtlpError } from '../otlp/otlp-error.ts';
import { type BodyReader, Refusal, refusalOf } from './body-reader.ts';

/** Takes the unpacked body of a request, and returns OTLP's response. @throws OtlpError */
export type Accept = (signal: Signal, body: Buffer, format: Format) => object;

/** @param signal undefined for an unknown path */
export type OnRefusal = (signal: Signal | undefined, refusal: Refusal) => void;

const METHODS: ReadonlyMap<string | undefined, Signal> = new Map([
  ['/opentelemetry.proto.collector.trace.v1.TraceService/Export', 'traces'],
  ['/opentelemetry.proto.collector.metrics.v1.MetricsService/Export', 'metrics'],
  ['/opentelemetry.proto.collector.logs.v1.LogsService/Export', 'logs'],
]);

/** A message begins with a byte that says whether it is compressed, and four for its length. */
const PREFIX_BYTES = 5;
const MAX_STREAMS = 32;
const HEADERS = { ':status': 200, 'content-type': 'application/grpc', 'grpc-accept-encoding': 'gzip' };

/** gRPC status codes by HTTP status: UNIMPLEMENTED, RESOURCE_EXHAUSTED, INTERNAL, and UNAVAILABLE, which senders retry. */
const STATUS_CODES: Readonly<Record<number, number>> = { 404: 12, 413: 8, 500: 13, 503: 14 };
const INVALID_ARGUMENT = 3;

/** Returns the google.rpc.Code of a refusal. */
export function statusCodeOf(httpStatus: number): number {
  return STATUS_CODES[httpStatus] ?? INVALID_ARGUMENT;
}

/** Returns a server that does not listen. It serves the sockets that it gets as `connection` events. */
export function grpcServer(reader: BodyReader, accept: Accept, requestMs: number, onRefusal: OnRefusal): Http2Server {
  // Few runs receive OTLP over gRPC, so the others do not load HTTP/2.
  const { createServer } = process.getBuiltinModule('node:http2');
  return createServer({ settings: { maxConcurrentStreams: MAX_STREAMS } }).on('stream', (stream: ServerHttp2Stream, headers) => {
    // A sender that disconnects must not fail the run.
    stream.on('error', () => {});
    stream.once(
      'close',
      systemClock.scheduleBackground(requestMs, () => stream.destroy()),
    );
    void call(stream, headers, reader, accept).then(
      (response) => respond(stream, response),
      (error: unknown) => {
        const refusal = refusalOf(error);
        if (!stream.destroyed && !stream.closed) onRefusal(METHODS.get(headers[':path']), refusal);
        refuse(stream, refusal);
      },
    );
  });
}

async function call(
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  reader: BodyReader,
  accept: Accept,
): Promise<Buffer> {
  const signal = METHODS.get(headers[':path']);
  if (signal === undefined)
    throw new Refusal(404, `there is no method ${headers[':path']}: over HTTP/2, only OTLP over gRPC is accepted`);
  const framed = await reader.receive(stream);
  if (framed.length < PREFIX_BYTES || framed.readUInt32BE(1) !== framed.length - PREFIX_BYTES)
    throw new OtlpError(`the gRPC request of ${framed.length} bytes does not contain exactly one complete message`);
  const encoding = framed[0] === 0 ? undefined : String(headers['grpc-encoding']);
  return encodeResponse(accept(signal, await reader.unpacked(framed.subarray(PREFIX_BYTES), encoding), 'protobuf'));
}

function respond(stream: ServerHttp2Stream, message: Buffer): void {
  if (stream.destroyed || stream.closed) return;
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(message.length, 1);
  stream.respond(HEADERS, { waitForTrailers: true });
  stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }));
  stream.end(Buffer.concat([prefix, message]));
}

function refuse(stream: ServerHttp2Stream, { status, message }: Refusal): void {
  if (stream.destroyed || stream.closed) return;
  const trailers = { 'grpc-status': statusCodeOf(status), 'grpc-message': encodeURI(message.toWellFormed()) };
  stream.resume().respond({ ...HEADERS, ...trailers }, { endStream: true });
}
