// The connections to one gRPC server, and the calls that wait for a free stream.

import type { Clock } from '../../../runtime/clock.ts';
import { DeadlineLists } from '../../../runtime/deadlines.ts';
import { findHostAddresses, type HostAddresses } from '../host-addresses.ts';
import { GrpcConnection, parseEndpoint } from './connection.ts';
import type { TlsClientOptions } from '../tls.ts';

export interface GrpcChannelOptions {
  /** host:port */
  readonly endpoint: string;
  readonly tls: TlsClientOptions | undefined;
  /** Number of connections. Undefined: one for each address, and more if the server limits the concurrent calls on each connection. */
  readonly connections: number | undefined;
  readonly clock: Clock;
  /** Prefers the resolver's first address for every connection. Default: the addresses of a name take turns. */
  readonly prefersFirstAddress?: boolean | undefined;
}

export interface Waiting {
  send(connection: GrpcConnection): void;
  /** Called if no connection could be made. */
  refuse(reason: string): void;
}

/**
 * Maximum number of connections to one server. It guards against servers that allow almost no concurrent calls on each
 * connection.
 */
const MAX_CONNECTIONS = 1_000;

/** A pool of connections to one server. It connects on demand, and the next call replaces a lost connection. */
export class GrpcChannel {
  /** The deadlines of the channel's calls. Their timers do not keep the process alive, so they need no closing. */
  readonly deadlines: DeadlineLists;
  readonly #options: GrpcChannelOptions;
  readonly #connections = new Set<GrpcConnection>();
  readonly #waiting = new Set<Waiting>();
  #connecting = 0;
  #addresses: HostAddresses | undefined = undefined;
  /** Whether the server's name has several addresses. */
  #isSpread = false;
  /** Number of concurrent calls that the server allowed on the latest connection. */
  #callsPerConnection = Infinity;
  /** Whether a connection that had carried calls has ended since the addresses were last covered. */
  #hasLostReady = false;
  #wasReached = false;
  #isClosed = false;

  constructor(options: GrpcChannelOptions) {
    this.#options = options;
    this.deadlines = new DeadlineLists(options.clock);
  }

  get endpoint(): string {
    return this.#options.endpoint;
  }

  /** Calls `call.send` or `call.refuse`, at once if a stream is free. */
  enqueue(call: Waiting): void {
    const connection = this.#waiting.size === 0 ? this.#freest() : undefined;
    if (connection !== undefined) {
      if (this.#hasLostReady) this.#coverAddresses();
      return call.send(connection);
    }
    this.#waiting.add(call);
    this.#connect();
  }

  withdraw(call: Waiting): void {
    this.#waiting.delete(call);
  }

  close(): void {
    this.#isClosed = true;
    for (const connection of this.#connections) connection.destroy();
  }

  #freest(): GrpcConnection | undefined {
    let best: GrpcConnection | undefined;
    for (const connection of this.#connections)
      if (connection.hasRoom && (best === undefined || connection.streams < best.streams)) best = connection;
    // Connections to different addresses take turns, or calls that do not overlap would all reach one server.
    if (this.#isSpread && best !== undefined && this.#connections.delete(best)) this.#connections.add(best);
    return best;
  }

  #sendWaiting(): void {
    for (const call of this.#waiting) {
      const connection = this.#freest();
      if (connection === undefined) return this.#connect();
      this.#waiting.delete(call);
      call.send(connection);
    }
  }

  #connect(): void {
    const { connections: wanted } = this.#options;
    while (!this.#isClosed && this.#connections.size < (wanted ?? MAX_CONNECTIONS)) {
      // Open no further connection if the connections that are being opened will have room for all waiting calls.
      if (wanted === undefined && this.#connecting > 0 && this.#connecting * this.#callsPerConnection >= this.#waiting.size)
        return;
      this.#open();
    }
  }

  #open(): void {
    const { endpoint, clock, prefersFirstAddress = false } = this.#options;
    const { host, port } = parseEndpoint(endpoint);
    if (!prefersFirstAddress) this.#addresses ??= findHostAddresses(host, port, clock);
    this.#connecting++;
    this.#connections.add(
      new GrpcConnection({
        ...this.#options,
        addresses: this.#addresses,
        onReady: (connection) => {
          this.#connecting--;
          this.#wasReached = true;
          this.#callsPerConnection = Math.max(1, connection.maxStreams);
          this.#coverAddresses();
          this.#sendWaiting();
        },
        onRoom: () => this.#sendWaiting(),
        onGone: (connection, reason) => this.#lose(connection, reason),
      }),
    );
  }

  /** Opens a connection for each address of the server, because one connection could carry the whole load to one address. */
  #coverAddresses(): void {
    const count = this.#addresses?.count ?? 1;
    this.#isSpread = count > 1;
    this.#hasLostReady = false;
    if (!this.#isSpread || this.#options.connections !== undefined) return;
    while (!this.#isClosed && this.#connections.size < count) this.#open();
  }

  #lose(connection: GrpcConnection, reason: string | undefined): void {
    this.#connections.delete(connection);
    if (connection.wasReady) this.#hasLostReady = true;
    else this.#connecting--;
    if (this.#waiting.size === 0) return;
    // A server that was reached before and no longer responds has stalled, so its calls wait until their deadlines.
    const isStalled = connection.wasSilent && this.#wasReached;
    if ((connection.wasReady || isStalled) && !this.#isClosed) return this.#connect();
    // If other connections remain, do not fail the waiting calls, because they can use one of those connections.
    if (this.#connections.size > 0) return;
    const calls = [...this.#waiting];
    this.#waiting.clear();
    for (const call of calls) call.refuse(reason ?? 'the server closes the connection');
  }
}
