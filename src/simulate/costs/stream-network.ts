// Stands in for gRPC's channels, and counts their frames and bytes. Unlike ../network.ts, it behaves like TCP: a stream keeps
// its order, a partition holds frames back, and a process that ends resets its streams.

import { EventEmitter } from 'node:events';
import type { Client, Metadata, ServerDuplexStream } from '@grpc/grpc-js';
import type { QueryBackend } from '../../reference/rpc/backend.ts';
import { peerService, queryService } from '../../reference/rpc/contract.ts';
import { RpcError } from '../../reference/rpc/errors.ts';
import { type PeerBackend, receiveFromPeer } from '../../reference/rpc/server.ts';
import { serveSession } from '../../reference/rpc/session-server.ts';
import type { ConnectChannel } from '../../reference/rpc/session.ts';
import { type Clock, sleep } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';

const DELAY_MS = 1;
const JITTER_MS = 0.2;
/** One gigabit a second. */
const BYTES_PER_MS = 125_000;

export interface StreamListener {
  readonly query: QueryBackend;
  readonly peer: PeerBackend;
}

interface StreamTraffic {
  frames: number;
  bytes: number;
}

interface StreamEnd {
  readonly host: string;
  readonly events: EventEmitter;
  isOpen: boolean;
  lastArrivalMs: number;
}

export class StreamNetwork {
  readonly peerTraffic: StreamTraffic = { frames: 0, bytes: 0 };
  readonly clientTraffic: StreamTraffic = { frames: 0, bytes: 0 };
  /** Attempts to connect, including those that failed. */
  connects = 0;
  /** Further delay of frames between two nodes. */
  peerDelayMs = 0;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #listeners = new Map<string, StreamListener>();
  /** The other end of each open end of a stream. */
  readonly #otherEnds = new Map<StreamEnd, StreamEnd>();
  #isolated = { host: '', untilMs: 0 };

  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  listen(host: string, listener: StreamListener): void {
    this.#listeners.set(host, listener);
  }

  /** Breaks a host's streams, and refuses new ones until it listens again. */
  reset(host: string): void {
    this.#listeners.delete(host);
    for (const [end, other] of this.#otherEnds) if (end.host === host) this.#close(end, other);
  }

  /** Cuts a host off from all others, clients included. */
  isolate(host: string, durationMs: number): void {
    this.#isolated = { host, untilMs: this.#clock.now() + durationMs };
  }

  connectFrom(from: string): ConnectChannel {
    return async (to, { clock, timeoutMs }) => {
      this.connects++;
      const takesMs = this.#heldMs(from, to) + 2 * DELAY_MS;
      await sleep(clock, Math.min(timeoutMs, takesMs));
      const listener = this.#listeners.get(to);
      if (listener === undefined || takesMs > timeoutMs) throw new RpcError('connect-failed', `${to} cannot be reached`);
      return {
        makeBidiStreamRequest: (path: string, _serialize: unknown, _deserialize: unknown, metadata: Metadata) =>
          this.#open(from, to, listener, path === peerService.Exchange.path, metadata),
        close: () => {},
      } as unknown as Client;
    };
  }

  /** Gives one end of a new stream to the node's real server, and returns the other. */
  #open(from: string, to: string, listener: StreamListener, isPeer: boolean, metadata: Metadata): EventEmitter {
    const method = isPeer ? peerService.Exchange : queryService.Session;
    const traffic = isPeer ? this.peerTraffic : this.clientTraffic;
    const client = makeEnd(from);
    const server = makeEnd(to);
    this.#otherEnds.set(client, server).set(server, client);
    const write = (end: StreamEnd, other: StreamEnd, bytes: Buffer, onWritten?: () => void): boolean => {
      if (!end.isOpen) return true;
      traffic.frames++;
      traffic.bytes += bytes.length;
      this.#carry(end, other, bytes.length, () => {
        onWritten?.();
        other.events.emit('data', other === server ? method.requestDeserialize(bytes) : method.responseDeserialize(bytes));
      });
      return true;
    };
    const call = Object.assign(server.events, {
      metadata,
      getHost: () => to,
      write: (frame: Buffer, onWritten?: () => void) => write(server, client, frame, onWritten),
      end: () => this.#close(server, client),
    }) as unknown as ServerDuplexStream<never, never>;
    if (isPeer) receiveFromPeer(call, listener.peer);
    else serveSession(call, listener.query);
    return Object.assign(client.events, {
      write: (frame: never, onWritten?: () => void) => write(client, server, method.requestSerialize(frame), onWritten),
      cancel: () => this.#close(client, server),
    });
  }

  #close(end: StreamEnd, other: StreamEnd): void {
    if (!end.isOpen) return;
    end.isOpen = false;
    this.#otherEnds.delete(end);
    this.#carry(end, other, 0, () => other.events.emit('end'));
  }

  #carry(from: StreamEnd, to: StreamEnd, bytes: number, arrive: () => void): void {
    const nowMs = this.#clock.now();
    const isBetweenPeers = this.#listeners.has(from.host) && this.#listeners.has(to.host);
    const delayMs = DELAY_MS + (isBetweenPeers ? this.peerDelayMs : 0);
    const earliestMs = nowMs + this.#heldMs(from.host, to.host) + delayMs + JITTER_MS * this.#random.float();
    // The extra byte keeps an empty frame behind the one before it, despite rounding.
    to.lastArrivalMs = Math.max(earliestMs, to.lastArrivalMs) + (bytes + 1) / BYTES_PER_MS;
    this.#clock.schedule(to.lastArrivalMs - nowMs, () => {
      if (to.isOpen) arrive();
    });
  }

  #heldMs(from: string, to: string): number {
    const { host, untilMs } = this.#isolated;
    return from === host || to === host ? Math.max(0, untilMs - this.#clock.now()) : 0;
  }
}

function makeEnd(host: string): StreamEnd {
  return { host, events: new EventEmitter(), isOpen: true, lastArrivalMs: 0 };
}
