// The pool of connections to one HTTP server. A connection gets no more requests than it can send at
// once, so all waiting happens in the pool, where it is measured.

import type { OnReadOpts, Socket } from 'node:net';
import type { Clock } from '../../../runtime/clock.ts';
import { Http1Client } from './http1/client.ts';
import type { RequestText } from './http1/request-text.ts';
import type { Http2Handler } from './http2/call.ts';
import { Http2Client } from './http2/client.ts';
import { type Connector, connectorOf, type ConnectorOptions, findServerAddresses } from './connector.ts';
import { IdleCloses } from './idle-closes.ts';
import type { Outgoing } from './outgoing.ts';

export interface HttpConnectionsOptions extends ConnectorOptions {
  /** Limit for the number of connections, >= 1. Undefined: no limit. */
  readonly maxConnections: number | undefined;
  /** Whether the pool belongs to one virtual user. Default false. */
  readonly isOfOneUser?: boolean;
}

export interface Waiting {
  /** Called once. The request occupies a slot of the connection until `giveBack` is called. */
  connected(connection: HttpConnection): void;
}

/** Limit on concurrent requests on an HTTP/2 connection. The server may allow fewer. */
const MAX_STREAMS = 100;

/**
 * Limit on concurrent connection attempts. When a server stalls, hundreds of requests find no free connection. That many new
 * connections would overflow the server's accept queue, take a second each, and keep the server slow. Connections that become
 * free serve most of these requests sooner.
 */
const MAX_CONNECTING = 32;

/** Makes connections on demand, up to the limits. Beyond the limits, requests wait in order. */
export class HttpConnections {
  readonly idleCloses: IdleCloses;
  readonly #options: HttpConnectionsOptions;
  readonly #all = new Set<HttpConnection>();
  /** Free request slots. A connection appears in this list once for each additional request that it can take. */
  readonly #free: HttpConnection[] = [];
  readonly #waiting = new Set<Waiting>();
  readonly #connecting = new Set<HttpConnection>();
  /** Number of concurrent requests that the HTTP/2 server allows. Undefined until its settings have arrived. */
  #streams: number | undefined;

  constructor(options: HttpConnectionsOptions, idleCloses = new IdleCloses()) {
    this.#options = options;
    this.idleCloses = idleCloses;
  }

  /** Returns an empty pool for one user of the same server. The pools share their options, and what is known about the server. */
  fork(): HttpConnections {
    return new HttpConnections({ ...this.#options, isOfOneUser: true }, this.idleCloses);
  }

  /** Calls `request.connected`, at once if a slot is free or a new connection is allowed. */
  take(request: Waiting): void {
    const { http2 } = this.#options;
    // With HTTP/1.1, reuse the connection that was freed last, so that few connections stay busy and the rest idle.
    const free = http2 ? this.#free.shift() : this.#free.pop();
    if (free !== undefined) request.connected(free);
    else if (this.#mayMake) request.connected(this.#make());
    else this.#waiting.add(request);
  }

  leave(request: Waiting): void {
    this.#waiting.delete(request);
  }

  giveBack(connection: HttpConnection): void {
    if (connection.excess > 0) connection.excess--;
    else if (this.#waiting.size === 0) this.#free.push(connection);
    else this.#next()?.connected(connection);
  }

  /** Takes back a request whose connection is still being made. With HTTP/1.1 the connection is closed. */
  withdraw(connection: HttpConnection, handler: Http2Handler): void {
    if (this.#options.http2) {
      connection.withdraw(handler);
      this.giveBack(connection);
      return;
    }
    this.#all.delete(connection);
    connection.close();
    this.#made(connection);
  }

  close(): void {
    for (const connection of this.#all) connection.close();
  }

  #next(): Waiting | undefined {
    const [next] = this.#waiting;
    if (next !== undefined) this.#waiting.delete(next);
    return next;
  }

  get #mayMake(): boolean {
    if (this.#options.http2 && this.#streams === undefined) return this.#all.size === 0;
    return this.#all.size < (this.#options.maxConnections ?? Infinity) && this.#connecting.size < MAX_CONNECTING;
  }

  /** Serves the waiting requests when a connection attempt has ended, whether it succeeded or failed. */
  #made(connection: HttpConnection): void {
    this.#connecting.delete(connection);
    while (this.#waiting.size > 0 && (this.#free.length > 0 || this.#mayMake)) this.take(this.#next() as Waiting);
  }

  readonly #events: ConnectionEvents = {
    onMade: (connection) => this.#made(connection),
    onStreamLimit: (connection, streams) => {
      // If the server cannot be reached, allow the connection its full number of concurrent requests, so that the requests fail
      // together and not one after another.
      const room = streams === undefined ? (this.#streams ?? MAX_STREAMS) : Math.max(1, Math.min(MAX_STREAMS, streams));
      if (streams !== undefined && this.#streams === undefined) this.#coverAddresses(room);
      if (streams !== undefined) this.#streams = room;
      this.#resize(connection, room);
      this.#made(connection);
    },
  };

  /** Makes an HTTP/2 connection for each address of the server, because one connection could carry the whole load to one address. */
  #coverAddresses(room: number): void {
    const { maxConnections, isOfOneUser = false } = this.#options;
    if (maxConnections !== undefined || isOfOneUser) return;
    const count = findServerAddresses(this.#options)?.count ?? 1;
    while (this.#all.size < count) {
      const connection = new HttpConnection(this.#options, this.idleCloses, this.#events);
      connection.room = 0;
      this.#all.add(connection);
    }
    // Hand out the slots in turns, so that even a light load reaches every connection.
    for (let slots = 1; slots <= room; slots++) for (const each of this.#all) if (each.room < slots) this.#resize(each, slots);
  }

  #resize(connection: HttpConnection, room: number): void {
    for (; connection.room < room; connection.room++) this.giveBack(connection);
    for (; connection.room > room; connection.room--) {
      const at = this.#free.indexOf(connection);
      if (at < 0) connection.excess++;
      else this.#free.splice(at, 1);
    }
  }

  /** Makes a new connection. With HTTP/2, makes all allowed connections at once, so that requests are spread over them. */
  #make(): HttpConnection {
    const { http2, maxConnections = 1 } = this.#options;
    const count = http2 ? Math.max(1, maxConnections - this.#all.size) : 1;
    const made = Array.from({ length: count }, () => new HttpConnection(this.#options, this.idleCloses, this.#events));
    // Start with one stream until the limit is known. The server would refuse excess streams, and nginx then closes the
    // connection.
    const room = this.#streams ?? 1;
    for (const connection of made) {
      connection.room = room;
      this.#all.add(connection);
      // Only HTTP/1.1 connections count towards MAX_CONNECTING. HTTP/2 connections are few, and connect with their first request.
      if (!http2) this.#connecting.add(connection);
    }
    for (let place = 0; place < room; place++) this.#free.push(...made);
    return (http2 ? this.#free.shift() : this.#free.pop()) as HttpConnection;
  }
}

interface ConnectionEvents {
  /** Called when an attempt to connect with HTTP/1.1 has succeeded or failed. */
  readonly onMade: (connection: HttpConnection) => void;
  /**
   * Called when an HTTP/2 server has sent its limit on concurrent requests. `streams` is undefined if the server could not be
   * reached.
   */
  readonly onStreamLimit: (connection: HttpConnection, streams: number | undefined) => void;
}

/** One connection of the pool. It connects with the first request, and again after the server has closed the connection. */
export class HttpConnection {
  /** Milliseconds that it took to connect. Reset to undefined once a request has reported this time. */
  connectMs: number | undefined = undefined;
  tlsMs: number | undefined = undefined;
  /** Number of concurrent requests that this connection may have. */
  room = 1;
  /** Number of running requests beyond `room`, after the server has lowered its limit. */
  excess = 0;
  readonly #client: Http1Client | Http2Client;
  readonly #clock: Clock;
  readonly #idleCloses: IdleCloses;
  #underWay = 0;
  /** When the last request on this connection ended. Undefined before the first. */
  #quietSinceMs: number | undefined;
  #socket: Socket | undefined;
  /** Number of complete HTTP/1.1 responses on the current socket, and when the last one ended. */
  #responses = 0;
  #respondedMs = 0;
  #bytesRead = 0;
  #bytesWritten = 0;

  constructor(options: ConnectorOptions, idleCloses: IdleCloses, { onMade, onStreamLimit }: ConnectionEvents) {
    const { origin, clock, http2 } = options;
    this.#clock = clock;
    this.#idleCloses = idleCloses;
    const isSecure = origin.startsWith('https:');
    const connector = (onread?: OnReadOpts): Connector => {
      const connect = connectorOf(options, onread);
      return (to, callback) => this.#watch(connect(to, callback), isSecure);
    };
    this.#client = http2
      ? new Http2Client({ origin, connect: connector(), onStreamLimit: (streams) => onStreamLimit(this, streams) })
      : new Http1Client({ origin, clock, connector, onMade: () => onMade(this) });
  }

  send(request: Outgoing, traceparent: string | undefined, handler: Http2Handler): void {
    const client = this.#client;
    let text: RequestText;
    try {
      ({ text } = request);
    } catch (error) {
      return handler.onResponseError(null, error as Error);
    }
    if (client instanceof Http2Client) return client.send(request.http2, traceparent, handler);
    if (this.#responses > 0 && !this.#idleCloses.mayReuse(request.canRepeat)) client.disconnect();
    client.send(text, traceparent, handler);
  }

  /** Takes back an HTTP/2 request that has not been sent. */
  withdraw(handler: Http2Handler): void {
    if (this.#client instanceof Http2Client) this.#client.withdraw(handler);
  }

  /** Records that a request is sent. @returns milliseconds for which the connection was idle; 0 if it is new */
  began(nowMs: number): number {
    return this.#underWay++ > 0 ? 0 : nowMs - (this.#quietSinceMs ?? nowMs);
  }

  /** Records that a request has ended, with or without a response. */
  ended(nowMs: number): void {
    this.#underWay--;
    this.#quietSinceMs = nowMs;
  }

  /** Records a complete response. */
  responded(nowMs: number): void {
    this.ended(nowMs);
    this.#respondedMs = nowMs;
    if (this.#client instanceof Http1Client && ++this.#responses === 2) this.#idleCloses.reused();
  }

  /** Records that the connection ended without another response. Returns whether the server seems to close after each response. */
  lost(nowMs: number): boolean {
    if (this.#responses === 0) this.#idleCloses.failedWhenNew();
    return this.#responses === 1 && this.#idleCloses.closedAfterOne(nowMs - this.#respondedMs);
  }

  takeBytesRead(): number {
    const fresh = this.#client.bytesRead - this.#bytesRead;
    this.#bytesRead += fresh;
    return fresh;
  }

  takeBytesWritten(): number {
    const fresh = this.#client.bytesWritten - this.#bytesWritten;
    this.#bytesWritten += fresh;
    return fresh;
  }

  close(): void {
    this.#client.destroy();
  }

  #watch(socket: Socket, isSecure: boolean): Socket {
    const startedMs = this.#clock.now();
    this.#socket = socket;
    this.#quietSinceMs = undefined;
    this.#responses = 0;
    // Learn from a close between requests too, before a write can be lost.
    socket.once('end', () => {
      if (this.#socket === socket && this.#underWay === 0 && this.#responses > 0) this.lost(this.#clock.now());
    });
    socket.once('connect', () => {
      const connectedMs = this.#clock.now();
      this.connectMs = connectedMs - startedMs;
      this.#idleCloses.connected(this.connectMs);
      if (isSecure) socket.once('secureConnect', () => (this.tlsMs = this.#clock.now() - connectedMs));
    });
    return socket;
  }
}
