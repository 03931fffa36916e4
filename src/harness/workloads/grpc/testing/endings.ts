// Ways in which a server or a proxy ends a unary call, with the status that grpcurl reports.

import { constants, createServer, type OutgoingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import type { status as grpcStatus } from '@grpc/grpc-js';
import { frameOf } from '../../../../runtime/http2/grpc-frames.ts';
import { listenGrpc, type RunningGrpcServer } from './server.ts';

/** @param socket that of the stream's connection */
export type End = (stream: ServerHttp2Stream, socket: Socket) => void;
export type Ending = readonly [name: string, code: keyof typeof grpcStatus, end: End];

const GRPC = { ':status': 200, 'content-type': 'application/grpc' };
export const EMPTY_REPLY = frameOf(Buffer.alloc(0));

const page =
  (status: number): End =>
  (stream) => {
    stream.respond({ ':status': status, 'content-type': 'text/html' });
    stream.end('<html><body>Sorry</body></html>');
  };

export const withTrailers =
  (trailers: OutgoingHttpHeaders, body: Buffer = EMPTY_REPLY, headers: OutgoingHttpHeaders = GRPC): End =>
  (stream) => {
    stream.respond(headers, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers(trailers)).end(body);
  };

export const onlyHeaders =
  (headers: OutgoingHttpHeaders): End =>
  (stream) =>
    stream.respond({ ...GRPC, ...headers }, { endStream: true });

const withoutTrailers =
  (headers: OutgoingHttpHeaders): End =>
  (stream) => {
    stream.respond({ ...GRPC, ...headers });
    stream.end(EMPTY_REPLY);
  };

const reset =
  (code: number): End =>
  (stream) =>
    stream.close(code);

export const ENDINGS: readonly Ending[] = [
  ['a reply', 'OK', withTrailers({ 'grpc-status': '0' })],
  [
    'a reply with a subtype',
    'OK',
    withTrailers({ 'grpc-status': '0' }, EMPTY_REPLY, { 'content-type': 'application/grpc+proto' }),
  ],
  ['a page with 200', 'UNKNOWN', page(200)],
  ['a page with 302', 'UNKNOWN', page(302)],
  ['a page with 400', 'INTERNAL', page(400)],
  ['a page with 401', 'UNAUTHENTICATED', page(401)],
  ['a page with 403', 'PERMISSION_DENIED', page(403)],
  ['a page with 404', 'UNIMPLEMENTED', page(404)],
  ['a page with 413', 'UNKNOWN', page(413)],
  ['a page with 429', 'UNAVAILABLE', page(429)],
  ['a page with 500', 'UNKNOWN', page(500)],
  ['a page with 502', 'UNAVAILABLE', page(502)],
  ['a page with 503', 'UNAVAILABLE', page(503)],
  ['a page with 504', 'UNAVAILABLE', page(504)],
  ['a page without end', 'UNAVAILABLE', (stream) => stream.respond({ ':status': 502 })],
  ['OK with 503', 'UNAVAILABLE', onlyHeaders({ ':status': 503, 'grpc-status': '0' })],
  ['a reply without a content type', 'UNKNOWN', withTrailers({ 'grpc-status': '0' }, EMPTY_REPLY, {})],
  [
    'a reply as gRPC-Web',
    'UNKNOWN',
    withTrailers({ 'grpc-status': '0' }, EMPTY_REPLY, { 'content-type': 'application/grpc-web' }),
  ],
  ['no trailers', 'INTERNAL', withoutTrailers({})],
  ['OK in the headers, and no trailers', 'INTERNAL', withoutTrailers({ 'grpc-status': '0' })],
  ['trailers without a status', 'UNKNOWN', withTrailers({ other: 'x' })],
  ['only headers, without a status', 'UNKNOWN', onlyHeaders({})],
  ['a status that is no number', 'INTERNAL', withTrailers({ 'grpc-status': '0x0' })],
  ['half a reply', 'INTERNAL', withTrailers({ 'grpc-status': '0' }, frameOf(Buffer.alloc(4)).subarray(0, 7))],
  ['a reply of 8 MiB', 'RESOURCE_EXHAUSTED', withTrailers({ 'grpc-status': '0' }, Buffer.from([0, 0, 0x80, 0, 0]))],
  ['a reply with an unknown flag', 'INTERNAL', withTrailers({ 'grpc-status': '0' }, Buffer.from([7, 0, 0, 0, 0]))],
  ['a reset: no error', 'INTERNAL', reset(constants.NGHTTP2_NO_ERROR)],
  ['a reset: internal', 'INTERNAL', reset(constants.NGHTTP2_INTERNAL_ERROR)],
  ['a reset: flow control', 'RESOURCE_EXHAUSTED', reset(constants.NGHTTP2_FLOW_CONTROL_ERROR)],
  ['a reset: cancel', 'CANCELLED', reset(constants.NGHTTP2_CANCEL)],
  ['a reset: calm', 'RESOURCE_EXHAUSTED', reset(constants.NGHTTP2_ENHANCE_YOUR_CALM)],
  ['a reset: security', 'PERMISSION_DENIED', reset(constants.NGHTTP2_INADEQUATE_SECURITY)],
  ['a reset of an unknown kind', 'UNKNOWN', reset(99)],
  ['a closed socket', 'UNAVAILABLE', (_, socket) => socket.destroy()],
  ['a reset socket', 'UNAVAILABLE', (_, socket) => socket.resetAndDestroy()],
  [
    'GOAWAY with an error, and a closed socket',
    'UNAVAILABLE',
    (stream, socket) => {
      const goaway = Buffer.from([
        0,
        0,
        8,
        7,
        0,
        0,
        0,
        0,
        0,
        0,
        0,
        0,
        stream.id ?? 1,
        0,
        0,
        0,
        constants.NGHTTP2_ENHANCE_YOUR_CALM,
      ]);
      socket.end(goaway);
    },
  ],
];

/** Starts a server that ends every call in one way, once the request has arrived. */
export function listenWith(end: End): Promise<RunningGrpcServer> {
  const server = createServer();
  let latest: Socket;
  server.prependListener('connection', (socket: Socket) => (latest = socket));
  return listenGrpc(server, (stream) => stream.resume().on('end', () => end(stream, latest)));
}
