// An HTTP/2 client for one connection of a pool. It shares its protocol code with the gRPC client.

import type { Socket } from 'node:net';
import type { buildConnector } from 'undici';
import { Http2Session } from '../../../../runtime/http2/client/session.ts';
import { ConnectionError } from '../../../../runtime/http2/connection-error.ts';
import { type Connector, noHttp2, toConnectOptions } from '../connector.ts';
import { errors } from '../undici-parts.ts';
import { type CallCarrier, Http2Call, type Http2Handler } from './call.ts';
import type { Http2Message } from './message.ts';

export interface Http2Options {
  readonly origin: string;
  readonly connect: Connector;
  /** Called when the server has sent its limit on concurrent requests, or with undefined if it could not be reached. */
  readonly onStreamLimit: (streams: number | undefined) => void;
}

/** A socket with its session. */
interface Carrier extends CallCarrier {
  readonly socket: Socket;
  hasSettings: boolean;
  /** Number of streams that the client has reset, and that the server may still count. */
  unconfirmedResets: number;
  isDraining: boolean;
  error: Error | undefined;
}

/**
 * Connects with the first request, and again after the server has closed the connection or has sent GOAWAY. After a GOAWAY, the
 * old socket stays open until its requests have ended.
 */
export class Http2Client {
  /** Bytes of all sockets so far, without those of TLS. */
  bytesRead = 0;
  bytesWritten = 0;
  readonly #options: Http2Options;
  readonly #carriers = new Set<Carrier>();
  /** The carrier of new requests. */
  #current: Carrier | undefined = undefined;
  #connecting: Socket | undefined = undefined;
  /** Requests that wait for a connection or for a free stream, oldest first. */
  readonly #waiting = new Map<Http2Handler, Http2Call>();
  /** The server's latest limit. It holds for a new socket too, so that requests need not wait a round trip for SETTINGS. */
  #maxStreams = 1;
  #isDestroyed = false;

  constructor(options: Http2Options) {
    this.#options = options;
  }

  send(message: Http2Message, traceparent: string | undefined, handler: Http2Handler): void {
    const call = new Http2Call(message, traceparent, handler);
    if (this.#isDestroyed) call.abort(new errors.ClientDestroyedError());
    else this.#enqueue(call);
  }

  /** Takes back a request that has not been sent. Its handler is not told. */
  withdraw(handler: Http2Handler): void {
    this.#waiting.get(handler)?.abandon();
    this.#waiting.delete(handler);
    if (this.#waiting.size === 0) this.#stopConnecting();
  }

  destroy(): void {
    const error = new errors.ClientDestroyedError();
    this.#isDestroyed = true;
    this.#stopConnecting();
    this.#failWaiting(error);
    for (const carrier of this.#carriers) this.#close(carrier, error);
  }

  readonly #enqueue = (call: Http2Call): void => {
    const carrier = this.#current;
    if (carrier !== undefined && this.#waiting.size === 0 && this.#hasRoom(carrier)) return this.#begin(call, carrier);
    this.#waiting.set(call.handler, call);
    this.#sendWaiting();
  };

  #hasRoom({ session, unconfirmedResets }: Carrier): boolean {
    return session.streams + unconfirmedResets < this.#maxStreams;
  }

  #begin(call: Http2Call, carrier: Carrier): void {
    if (carrier.session.streams === 0) carrier.socket.ref();
    call.begin(carrier);
  }

  #sendWaiting(): void {
    if (this.#waiting.size === 0) return;
    for (const [handler, call] of this.#waiting) {
      const carrier = this.#current;
      if (carrier === undefined) return this.#connect();
      if (!this.#hasRoom(carrier)) return;
      this.#waiting.delete(handler);
      this.#begin(call, carrier);
    }
  }

  #failWaiting(error: Error): void {
    const calls = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const call of calls) call.abort(error);
  }

  #connect(): void {
    if (this.#connecting !== undefined) return;
    let attempt: Socket | undefined;
    const made: buildConnector.Callback = (error, socket) => {
      if (this.#connecting !== attempt) return void socket?.destroy();
      this.#connecting = undefined;
      if (error !== null) return this.#giveUp(error);
      this.#current = this.#use(socket);
      this.#sendWaiting();
    };
    try {
      attempt = this.#options.connect(toConnectOptions(this.#options.origin), made);
      this.#connecting = attempt;
    } catch (error) {
      queueMicrotask(() => made(error as Error, null));
    }
  }

  #stopConnecting(): void {
    this.#connecting?.destroy();
    this.#connecting = undefined;
  }

  /** Fails the waiting requests, because no HTTP/2 server could be reached. */
  #giveUp(error: Error): void {
    this.#failWaiting(error);
    this.#options.onStreamLimit(undefined);
  }

  #use(socket: Socket): Carrier {
    const session = new Http2Session({
      write: (bytes) => {
        this.bytesWritten += bytes.length;
        if (socket.writable) socket.write(bytes);
      },
      hasBacklog: () => socket.writableLength > 0,
      needsDrain: () => socket.writableNeedDrain,
      onSettings: () => this.#settle(carrier),
      onStreamClosed: (isResetByClient) => {
        if (isResetByClient && ++carrier.unconfirmedResets === 1) this.#confirmResets(carrier);
        this.#goOn(carrier);
      },
      onDraining: () => {
        this.#retire(carrier);
        this.#goOn(carrier);
      },
    });
    const carrier: Carrier = {
      socket,
      session,
      hasSettings: false,
      unconfirmedResets: 0,
      isDraining: false,
      error: undefined,
      resend: this.#enqueue,
    };
    this.#carriers.add(carrier);
    const closed = (): void => this.#close(carrier, undefined);
    socket.on('data', (bytes: Buffer) => this.#receive(carrier, bytes));
    socket.on('drain', () => session.drained());
    socket.on('error', (error) => this.#close(carrier, error));
    socket.on('end', closed).on('close', closed);
    return carrier;
  }

  #receive(carrier: Carrier, bytes: Buffer): void {
    this.bytesRead += bytes.length;
    try {
      carrier.session.receive(bytes);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.#close(carrier, carrier.hasSettings ? new errors.HTTPParserError(error.message) : noHttp2(), error);
    }
  }

  #settle(carrier: Carrier): void {
    carrier.hasSettings = true;
    if (carrier !== this.#current) return;
    this.#maxStreams = carrier.session.maxStreams;
    this.#sendWaiting();
    this.#options.onStreamLimit(this.#maxStreams);
  }

  /**
   * Frees the places of reset streams after a round trip. Node's server would otherwise be over its limit, and end the next stream
   * with ENHANCE_YOUR_CALM.
   */
  #confirmResets(carrier: Carrier): void {
    const resets = carrier.unconfirmedResets;
    carrier.session.probe(() => {
      carrier.unconfirmedResets -= resets;
      if (carrier.unconfirmedResets > 0) this.#confirmResets(carrier);
      this.#sendWaiting();
    });
  }

  #goOn(carrier: Carrier): void {
    this.#sendWaiting();
    if (carrier.session.streams > 0) return;
    if (carrier.isDraining) this.#close(carrier, undefined);
    // An idle connection must not keep the process alive.
    else if (this.#waiting.size === 0) carrier.socket.unref();
  }

  /** Gives a carrier no more requests. */
  #retire(carrier: Carrier): void {
    carrier.isDraining = true;
    if (this.#current !== carrier) return;
    this.#current = undefined;
    // Without a stream, the next socket would never learn of a higher limit.
    this.#maxStreams = Math.max(1, this.#maxStreams);
  }

  /** @param violation the server's violation of the protocol, if that is the cause */
  #close(carrier: Carrier, error: Error | undefined, violation?: ConnectionError): void {
    if (!this.#carriers.delete(carrier)) return;
    this.#retire(carrier);
    carrier.error = error;
    carrier.session.close(violation);
    carrier.socket.destroy();
    if (carrier.hasSettings) this.#sendWaiting();
    else if (!this.#isDestroyed) this.#giveUp(error ?? new errors.SocketError('other side closed'));
  }
}
