// The sending end of a peer's gRPC stream, directly on node:http2. grpc-js passes each message through several streams and
// promises, and under a light load an operation takes three or four messages.

import { EventEmitter, once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, type IncomingHttpHeaders } from 'node:http2';
import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { connect as connectTls } from 'node:tls';
import type { Metadata } from '@grpc/grpc-js';
import { type Clock, every } from '../../runtime/clock.ts';
import type { ClientAccess } from '../../runtime/grpc-access.ts';
import { frameOf } from '../../runtime/http2/grpc-frames.ts';
import { withTimeout } from '../../runtime/wait.ts';
import type { PeerFrame } from './contract.ts';

/** A ping must have its response before the next one is due. TCP alone would take minutes to notice a dead peer. */
const PING_INTERVAL_MS = 3_500;
/** Must exceed the bytes that a link may queue. */
const SESSION_MEMORY_MB = 128;

export interface PeerStream {
  on(event: 'error' | 'end', listener: (error: Error) => void): unknown;
  write(frame: PeerFrame, onWritten: () => void): unknown;
  cancel(): void;
}

/** The part of a grpc-js client that a link uses. */
export interface PeerChannel {
  makeBidiStreamRequest(
    path: string,
    serialize: (frame: PeerFrame) => Buffer,
    deserialize: (bytes: Buffer) => PeerFrame,
    metadata: Metadata,
  ): PeerStream;
  close(): void;
}

interface PeerChannelOptions extends Pick<ClientAccess, 'tls'> {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/**
 * Connects to `endpoint` ('host:port'), and resolves when the peer has sent its HTTP/2 settings.
 * @throws Error if the connection fails, takes longer than `timeoutMs`, or is aborted
 */
export async function connectPeer(endpoint: string, { tls, clock, timeoutMs, signal }: PeerChannelOptions): Promise<PeerChannel> {
  const url = new URL(`${tls ? 'https' : 'http'}://${endpoint}`);
  const socket = openSocket(endpoint, tls);
  const session = connect(url, { createConnection: () => socket, maxSessionMemory: SESSION_MEMORY_MB });
  // The stream reports the errors of its session.
  session.on('error', () => {});
  const close = (error?: Error): void => {
    session.destroy(error);
    // The session would wait until the peer has read all queued bytes.
    socket.destroy();
  };
  const closed = once(session, 'close').then(() => Promise.reject(new Error(`${endpoint} closed the connection`)));
  try {
    await withTimeout(clock, timeoutMs, Promise.race([once(session, 'remoteSettings', { signal }), closed]), () => {
      throw new Error(`${endpoint}: no connection within ${timeoutMs} ms`);
    });
  } catch (error) {
    close();
    throw error;
  }
  keepAlive(session, clock, close);
  return {
    makeBidiStreamRequest(path, serialize, _deserialize, metadata) {
      const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
      return wrapStream(session.request({ ...metadata.toHttp2Headers(), ...headers }), serialize);
    },
    close,
  };
}

function openSocket(endpoint: string, tls: ClientAccess['tls']): Socket {
  const colon = endpoint.lastIndexOf(':');
  const host = endpoint.slice(0, colon).replaceAll(/[[\]]/g, '');
  const port = Number(endpoint.slice(colon + 1));
  if (tls === undefined || tls === false) return connectTcp({ host, port });
  return connectTls({
    host,
    port,
    ALPNProtocols: ['h2'],
    ...(isIP(host) === 0 && { servername: host }),
    ...(tls !== true && tls),
  });
}

function keepAlive(session: ClientHttp2Session, clock: Clock, close: (error: Error) => void): void {
  let isWaiting = false;
  const stop = every(clock, PING_INTERVAL_MS, () => {
    if (session.destroyed) return;
    if (isWaiting) return close(new Error(`the peer did not respond to a ping within ${PING_INTERVAL_MS} ms`));
    isWaiting = true;
    session.ping(() => (isWaiting = false));
  });
  session.once('close', stop);
}

function wrapStream(stream: ClientHttp2Stream, serialize: (frame: PeerFrame) => Buffer): PeerStream {
  const events = new EventEmitter();
  const readStatus = ({ 'grpc-status': code = '0', 'grpc-message': message = '' }: IncomingHttpHeaders): void => {
    if (code !== '0') events.emit('error', new Error(`gRPC status ${String(code)}: ${unescape(String(message))}`));
  };
  stream.on('response', readStatus).on('trailers', readStatus);
  stream.on('error', (error) => events.emit('error', error));
  for (const event of ['end', 'close']) stream.on(event, () => events.emit(stream.errored ? 'error' : 'end', stream.errored));
  // A peer sends no messages on this stream, but a paused stream would not report its end.
  stream.resume();
  return {
    on: (event, listener) => events.on(event, listener),
    write: (frame, onWritten) => stream.write(frameOf(serialize(frame)), onWritten),
    cancel: () => void stream.destroy(),
  };
}
