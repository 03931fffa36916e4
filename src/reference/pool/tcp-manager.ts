import type { Socket } from 'node:net';
import { type Clock, systemClock } from '../../runtime/clock.ts';
import type { Manager, ReleaseCheck } from './manager.ts';
import { checkDurationMs, PoolOptionError } from './pool-options.ts';
import { WatchedSocket } from './watched-socket.ts';

export { PoolOptionError } from './pool-options.ts';

export interface TcpManagerOptions {
  /** One or more of 'host:port', or '[address]:port' for IPv6. Ports are 1 to 65535. */
  readonly endpoints: readonly string[];
  /** Time limit in milliseconds for each endpoint, default 3,000. Creating a connection tries each endpoint once. */
  readonly connectTimeoutMs?: number;
  /**
   * Set it to false if a caller's last write gets no response, as with log lines. By default, a socket is not lent again after such
   * a write. Default true.
   */
  readonly expectsResponses?: boolean;
  readonly clock?: Clock;
}

/** A connection failed, or cannot be used again. The message names the endpoint. */
export class TcpConnectionError extends Error {
  override readonly name = 'TcpConnectionError';
  readonly code = 'TCP_CONNECTION';
  readonly maybeApplied = false;
}

interface Endpoint {
  readonly text: string;
  readonly host: string;
  readonly port: number;
}

const KEEP_ALIVE_AFTER_MS = 30_000;
/** Time that a released socket gets to send its last writes. Equals the default of the pool's `destroyTimeoutMs`. */
const MAX_FLUSH_MS = 10_000;

/**
 * TCP connections for a pool. Each create begins with the next endpoint and then tries the others.
 * If none answers, it rejects with an AggregateError of TcpConnectionErrors. Sockets have
 * TCP_NODELAY, and keep-alive probes after 30 s of silence.
 *
 * A socket whose exchange may not have ended is not lent again, because the next caller would get the rest of it. That is so if
 * it has unread bytes, if nothing arrived after the caller's last write or wait for data, if the caller has left a listener for
 * data, or if the lease is suspect. Whoever reads with 'data' must `pause()` the socket before the lease ends.
 *
 * Throws PoolOptionError for a bad endpoint or timeout.
 * @example
 * ```ts
 * import { Pool } from '@windtunnel/harness/pool';
 * import { tcpManager } from '@windtunnel/harness/pool/tcp';
 * const sockets = new Pool(tcpManager({ endpoints: ['127.0.0.1:6379'] }));
 * ```
 */
export function tcpManager(options: TcpManagerOptions): Manager<Socket> {
  const { endpoints, connectTimeoutMs = 3_000, expectsResponses = true, clock = systemClock } = options;
  if (endpoints.length === 0) throw new PoolOptionError('endpoints is empty, but must list at least one host:port');
  const parsed = endpoints.map(parseEndpoint);
  checkDurationMs('connectTimeoutMs', connectTimeoutMs);
  let turn = 0;

  return {
    async create(signal) {
      const start = turn++ % parsed.length;
      const errors: unknown[] = [];
      for (const endpoint of [...parsed.slice(start), ...parsed.slice(0, start)]) {
        signal.throwIfAborted();
        try {
          return await open(new WatchedSocket(expectsResponses), endpoint, connectTimeoutMs, clock, signal);
        } catch (error) {
          errors.push(error);
        }
      }
      signal.throwIfAborted();
      throw new AggregateError(errors, `no endpoint accepted a connection (tried ${endpoints.join(', ')})`);
    },

    recycle(socket) {
      const defect = defectOf(socket);
      if (defect !== undefined) refuse(socket, defect);
    },

    watch: watchExchange,

    destroy(socket) {
      if (socket.closed) return undefined;
      return new Promise((resolve) => {
        socket.once('close', () => resolve());
        if (socket.writableLength === 0 || !released.has(socket)) return void socket.destroy();
        const cancel = clock.schedule(MAX_FLUSH_MS, () => socket.destroy());
        socket.once('close', () => cancel());
        socket.destroySoon();
      });
    },
  };
}

/** Sockets whose last caller has released them without a sign of failure, and so relies on its writes being sent. */
const released = new WeakSet<Socket>();

function watchExchange(socket: Socket): ReleaseCheck {
  released.delete(socket);
  // A manager that extends this one may lend another socket, such as one with TLS.
  const watched = socket instanceof WatchedSocket ? socket : undefined;
  const readersBefore = watched?.readerCount ?? 0;
  watched?.expectNothing();
  return (isSuspect) => {
    if (isSuspect) refuse(socket, 'was released as suspect, so a response may still arrive');
    released.add(socket);
    const defect = defectOf(socket);
    if (defect !== undefined) refuse(socket, defect);
    if (watched !== undefined && watched.readerCount > readersBefore) refuse(socket, 'still has a listener of its last caller');
  };
}

function refuse(socket: Socket, defect: string): never {
  throw new TcpConnectionError(`a pooled connection to ${peerOf(socket)} ${defect}`);
}

function open(socket: Socket, endpoint: Endpoint, timeoutMs: number, clock: Clock, signal: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    socket.connect({ host: endpoint.host, port: endpoint.port });
    const fail = (message: string, cause?: unknown) => {
      settle();
      socket.destroy();
      reject(new TcpConnectionError(`${endpoint.text}: ${message}`, { cause }));
    };
    const onAbort = () => fail('aborted', signal.reason);
    const cancelTimer =
      timeoutMs === Number.POSITIVE_INFINITY
        ? () => {}
        : clock.schedule(timeoutMs, () => fail(`no connection within ${timeoutMs} ms`));
    const settle = () => {
      cancelTimer();
      signal.removeEventListener('abort', onAbort);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    // This listener is never removed: an error on an idle connection must not end the process.
    let connected = false;
    socket.on('error', (error) => {
      if (!connected) fail(error.message, error);
    });
    socket.once('connect', () => {
      settle();
      connected = true;
      socket.setNoDelay(true);
      socket.setKeepAlive(true, KEEP_ALIVE_AFTER_MS);
      peers.set(socket, endpoint.text);
      resolve(socket);
    });
  });
}

/** Remembers each socket's remote address for error messages, because a closed socket no longer knows that address. */
const peers = new WeakMap<Socket, string>();

function peerOf(socket: Socket): string {
  return peers.get(socket) ?? 'an unknown endpoint';
}

function defectOf(socket: Socket): string | undefined {
  if (socket.errored !== null) return `failed: ${socket.errored.message}`;
  if (socket.destroyed) return 'is closed';
  if (socket.readableEnded) return 'was ended by the other side';
  if (socket.writableEnded) return 'was ended by this side';
  if (socket.readableLength > 0) return `holds ${socket.readableLength} bytes that were never read`;
  if (socket instanceof WatchedSocket && socket.awaitsResponse) return 'still awaits a response';
  return undefined;
}

function parseEndpoint(text: string): Endpoint {
  const match = /^(?:\[([0-9a-fA-F:.%\w]+)\]|([^\s:[\]]+)):(\d{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || !(port >= 1 && port <= 65_535))
    throw new PoolOptionError(`an endpoint must be host:port or [address]:port with a port from 1 to 65535, not '${text}'`);
  return { text, host, port };
}
