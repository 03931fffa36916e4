// A gRPC server whose every byte a test decides, and a client that calls it.

import type { Http2SecureServer, IncomingHttpHeaders, Http2Server, ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import type { Answer } from '../../operation.ts';
import type { GrpcWorkload } from '../inputs.ts';
import { driverOf } from '../../testing/driver-of.ts';
import { frameOf } from '../../../../runtime/http2/grpc-frames.ts';

export interface RunningGrpcServer {
  readonly address: string;
  /** Number of connections ever made. */
  readonly connections: () => number;
  readonly close: () => void;
}

/** @param answer `call` counts from 0 */
export async function listenGrpc(
  server: Http2Server | Http2SecureServer,
  answer: (stream: ServerHttp2Stream, call: number, path: string) => void,
): Promise<RunningGrpcServer> {
  let [connections, calls] = [0, 0];
  const sessions = new Set<{ destroy(): void }>();
  server.on('session', (session) => {
    connections++;
    sessions.add(session);
  });
  server.on('sessionError', () => {});
  server.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    stream.on('error', () => {});
    answer(stream, calls++, String(headers[':path']));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const close = () => {
    server.close();
    for (const session of sessions) session.destroy();
  };
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, connections: () => connections, close };
}

/** Replies with messages. A text becomes the field number 1. */
export function reply(stream: ServerHttp2Stream, ...messages: readonly (string | Buffer)[]): void {
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
  for (const message of messages)
    stream.write(frameOf(typeof message === 'string' ? Buffer.from([0x0a, message.length, ...Buffer.from(message)]) : message));
  stream.end();
}

export function refuse(stream: ServerHttp2Stream, status: number, message = ''): void {
  stream.respond(
    {
      ':status': 200,
      'content-type': 'application/grpc',
      'grpc-status': String(status),
      'grpc-message': encodeURIComponent(message),
    },
    { endStream: true },
  );
}

export interface GrpcCaller {
  readonly call: (iteration?: number, user?: number) => Promise<Answer>;
  readonly close: () => void;
}

export async function grpcCaller(address: string, workload: GrpcWorkload, timeoutMs = 5_000): Promise<GrpcCaller> {
  const driver = await driverOf(workload, { endpoints: [address] });
  const { signal } = new AbortController();
  const call = (iteration = 0, user = 0) => driver.invoke({ operation: workload.method, iteration, user }, signal, timeoutMs);
  return { call, close: () => void driver.close() };
}
