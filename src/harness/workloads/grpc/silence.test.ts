// Timers run in virtual time, but bytes over real sockets.

import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { status as grpcStatus } from '@grpc/grpc-js';
import { afterEach, expect, test, vi } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { callGrpc, type GrpcResult } from './call.ts';
import { GrpcChannel } from './channel.ts';
import { listenGrpc, refuse, reply } from './testing/server.ts';
import { rawServer } from '../testing/servers.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

function client(endpoint: string) {
  const clock = new VirtualClock();
  const channel = new GrpcChannel({ endpoint, tls: undefined, connections: undefined, clock });
  cleanups.push(() => channel.close());
  const call = (timeoutMs: number, beganMs = clock.now()): Promise<GrpcResult> =>
    callGrpc({
      channel,
      clock,
      beganMs,
      path: '/a.B/C',
      headers: {},
      frames: [],
      onMessage: () => false,
      timeoutMs,
      signal: new AbortController().signal,
    });
  return { clock, call };
}

test('a connection on which neither a call nor a probe is answered is replaced', async () => {
  let isSilent = true;
  const sockets: Socket[] = [];
  const received = vi.fn<() => void>();
  const http = createServer();
  http.on('connection', (socket: Socket) => sockets.push(socket));
  const server = await listenGrpc(http, (stream) => {
    received();
    if (isSilent) sockets[0]?.pause();
    else reply(stream, 'x');
  });
  cleanups.push(server.close);
  const { clock, call } = client(server.address);
  const late = call(1_000);
  await vi.waitFor(() => expect(received).toHaveBeenCalledOnce());
  clock.advance(1_000);
  expect(await late).toMatchObject({ code: grpcStatus.DEADLINE_EXCEEDED, wasSent: true });
  isSilent = false;
  clock.advance(5_000);
  expect(await call(1_000)).toMatchObject({ code: grpcStatus.OK });
  expect(server.connections()).toBe(2);
});

test('a stalled server gets no pings, and keeps its connection', async () => {
  const [received, pinged, probed] = [vi.fn<() => void>(), vi.fn<() => void>(), vi.fn<() => void>()];
  const http = createServer();
  http.on('session', (session) => session.on('ping', pinged).on('remoteSettings', probed));
  const server = await listenGrpc(http, (stream, number) => (number % 2 === 0 ? received() : reply(stream, 'x')));
  cleanups.push(server.close);
  const { clock, call } = client(server.address);
  for (let round = 1; round <= 4; round++) {
    const late = call(1_000);
    await vi.waitFor(() => expect(received).toHaveBeenCalledTimes(round), { interval: 2 });
    clock.advance(1_000);
    expect(await late).toMatchObject({ code: grpcStatus.DEADLINE_EXCEEDED });
    // The first settings are the greeting. The reply to the next call follows the probe's answer.
    await vi.waitFor(() => expect(probed).toHaveBeenCalledTimes(round + 1), { interval: 2 });
    expect(await call(1_000)).toMatchObject({ code: grpcStatus.OK });
    clock.advance(5_000);
  }
  expect(pinged).not.toHaveBeenCalled();
  expect(server.connections()).toBe(1);
});

test('a frozen server: calls under way may still be answered, and later ones wait for their deadlines', async () => {
  const streams: ServerHttp2Stream[] = [];
  const greeted = vi.fn<(socket: Socket) => void>();
  const http = createServer();
  const server = await listenGrpc(http, (stream) => streams.push(stream));
  cleanups.push(server.close);
  const { clock, call } = client(server.address);
  const [patient, late] = [call(60_000), call(1_000)];
  await vi.waitFor(() => expect(streams).toHaveLength(2));
  // From now on, connections are accepted and never greeted.
  http.removeAllListeners('connection').on('connection', greeted);
  cleanups.push(() => greeted.mock.calls.forEach(([socket]) => socket.destroy()));
  // No answer to the probe can arrive in between.
  clock.advance(6_000);
  expect(await late).toMatchObject({ code: grpcStatus.DEADLINE_EXCEEDED });
  const waiting = call(8_000);
  await vi.waitFor(() => expect(greeted).toHaveBeenCalledOnce());
  clock.advance(8_000);
  expect(await waiting).toMatchObject({ code: grpcStatus.DEADLINE_EXCEEDED, wasSent: false });
  reply(streams[0] as ServerHttp2Stream, 'x');
  expect(await patient).toMatchObject({ code: grpcStatus.OK });
});

test('a server that accepts a connection and says nothing is not waited for without end', async () => {
  const greeted = vi.fn<() => void>();
  const server = await rawServer(greeted);
  cleanups.push(() => server.close());
  const { clock, call } = client(server.address);
  const first = call(60_000);
  await vi.waitFor(() => expect(greeted).toHaveBeenCalled());
  clock.advance(5_000);
  expect(await first).toMatchObject({
    code: grpcStatus.UNAVAILABLE,
    wasSent: false,
    message: 'no connection: no HTTP/2 server responded within 5 s',
  });
});

test('an error that arrives after the deadline, but before its timer fires, is a timeout', async () => {
  const server = await listenGrpc(createServer(), (stream) => refuse(stream, grpcStatus.UNKNOWN, 'context deadline exceeded'));
  cleanups.push(server.close);
  const { clock, call } = client(server.address);
  expect(await call(1_000)).toMatchObject({ code: grpcStatus.UNKNOWN });
  expect(await call(1_000, clock.now() - 1_000)).toMatchObject({ code: grpcStatus.DEADLINE_EXCEEDED });
});
