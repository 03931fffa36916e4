// An HTTP/1.1 client for one connection, with one request at a time and the same callbacks as undici. It exists for speed: it
// reads into one buffer, and writes requests that were serialized in advance (docs/internals.md).

import type { OnReadOpts, Socket } from 'node:net';
import { setImmediate } from 'node:timers';
import type { buildConnector } from 'undici';
import type { Clock } from '../../../../runtime/clock.ts';
import { errors } from '../undici-parts.ts';
import type { AnswerHead } from './answer-head.ts';
import { type AnswerListener, AnswerReader } from './answer-reader.ts';
import type { RequestText } from './request-text.ts';
import { upload } from './upload.ts';
import { unbracketed } from '../../../../runtime/loopback.ts';

export interface Controller {
  /** Ends the request with this error, and closes its connection. */
  abort(reason: Error): void;
}

export interface RequestHandler {
  /** Called just before the first byte is sent. */
  onRequestStart(controller: Controller): void;
  /** Called when a body has been written. A request that is written in one piece with its head gets no such call. */
  onRequestSent?(): void;
  /** Called at the first byte of the response. */
  onResponseStarted(): void;
  /** Called with the response head. Other responses may share `headers`, so copy them before passing them to user code. */
  onResponseStart(controller: Controller, status: number, headers: AnswerHead['headers']): void;
  /** Receives a piece of the body. Its bytes are overwritten after the call. */
  onResponseData(controller: Controller, piece: Buffer): void;
  /** Called when the response is complete. The next request may be sent from inside this call. */
  onResponseEnd(): void;
  onResponseError(controller: Controller | null, error: Error): void;
}

export interface Http1Options {
  readonly origin: string;
  readonly clock: Clock;
  /** Makes the function that connects. Its sockets should read as `onread` says, which is faster. */
  readonly connector: (onread: OnReadOpts) => buildConnector.connector;
  /** Called whenever an attempt to connect has succeeded or failed. */
  readonly onMade: () => void;
}

interface Postponed {
  readonly request: RequestText;
  readonly traceparent: string | undefined;
  readonly handler: RequestHandler;
}

/** The client reconnects this long before the server's announced keep-alive timeout would close the connection. */
const KEEP_ALIVE_MARGIN_MS = 500;

/**
 * Read buffer that all connections of a thread share. Sharing is safe, because each connection has finished with the buffer
 * before the next connection reads.
 */
const RECEIVED = Buffer.allocUnsafeSlow(64 * 2 ** 10);

/** Connects with the first request, and again after either side has closed the connection. */
export class Http1Client implements Controller, AnswerListener {
  /** Clients that got a response in this turn of the event loop. They send their next requests after all responses are read. */
  static readonly #answered: Http1Client[] = [];
  /** Bytes of all responses and requests, without those of TLS. The client counts them, because a socket's getters call into Node. */
  bytesRead = 0;
  bytesWritten = 0;
  readonly #options: Http1Options;
  readonly #origin: URL;
  readonly #connect: buildConnector.connector;
  readonly #reader = new AnswerReader(this);
  #socket: Socket | undefined = undefined;
  #connecting: Socket | undefined = undefined;
  #usableUntilMs = Infinity;
  #isIdle = false;
  /** The request in flight. It and `#handler` are undefined between requests. */
  #request: RequestText | undefined = undefined;
  #handler: RequestHandler | undefined = undefined;
  #isAnswering = false;
  #isUploading = false;
  #hasJustAnswered = false;
  #next: Postponed | undefined = undefined;

  constructor(options: Http1Options) {
    this.#options = options;
    this.#origin = new URL(options.origin);
    const callback = (length: number): boolean => {
      this.#receive(RECEIVED, length);
      return true;
    };
    this.#connect = options.connector({ buffer: RECEIVED, callback });
  }

  /** Sends a request. Call it only when no request is in flight. */
  send(request: RequestText, traceparent: string | undefined, handler: RequestHandler): void {
    // Postpone the write, because writing is slow and would add to the latency of responses that are waiting to be read.
    if (this.#hasJustAnswered) this.#next = { request, traceparent, handler };
    else this.#begin(request, traceparent, handler);
  }

  static #goOn(this: void): void {
    for (const client of Http1Client.#answered.splice(0)) {
      const next = client.#next;
      client.#next = undefined;
      client.#hasJustAnswered = false;
      client.#isIdle = next === undefined;
      // An idle connection must not keep the process alive.
      if (next === undefined) client.#socket?.unref();
      else client.#begin(next.request, next.traceparent, next.handler);
    }
  }

  #begin(request: RequestText, traceparent: string | undefined, handler: RequestHandler): void {
    const isStale = this.#usableUntilMs !== Infinity && this.#options.clock.now() >= this.#usableUntilMs;
    if (isStale) this.#hangUp();
    this.#request = request;
    this.#handler = handler;
    const text = traceparent === undefined ? request.whole : `${request.head}traceparent: ${traceparent}\r\n${request.tail}`;
    if (this.#socket === undefined) this.#open(request, text, handler);
    else this.#write(this.#socket, request, text, handler);
  }

  abort(reason: Error): void {
    const handler = this.#handler;
    this.#hangUp();
    this.#finish();
    handler?.onResponseError(this, reason);
  }

  /** Closes the socket, so that the next request connects again. Call it only when no request is in flight. */
  disconnect(): void {
    this.#hangUp();
  }

  destroy(): void {
    this.#handler ??= this.#next?.handler;
    this.#next = undefined;
    this.abort(new errors.ClientDestroyedError());
  }

  onHead({ status, headers }: AnswerHead): void {
    this.#handler?.onResponseStart(this, status, headers);
  }

  onBody(piece: Buffer): void {
    this.#handler?.onResponseData(this, piece);
  }

  #open(request: RequestText, text: string, handler: RequestHandler): void {
    const { host, hostname, protocol, port } = this.#origin;
    const place = { host, hostname: unbracketed(hostname), protocol, port };
    const made: buildConnector.Callback = (error, socket) => {
      if (this.#handler !== handler) return void socket?.destroy();
      this.#connecting = undefined;
      if (error !== null) this.abort(error);
      else this.#write(this.#use(socket), request, text, handler);
      this.#options.onMade();
    };
    try {
      this.#connecting = this.#connect(place, made) as unknown as Socket | undefined;
    } catch (error) {
      queueMicrotask(() => made(error as Error, null));
    }
  }

  #use(socket: Socket): Socket {
    const broke = (error: Error): void => {
      if (this.#socket !== socket) return;
      // A body without a length is complete only if the connection reports no error (RFC 9112, section 8).
      if (error instanceof errors.SocketError && this.#reader.endsByClosing) this.#end(false);
      else this.abort(error);
    };
    // A socket that this client has closed needs no error, whose stack trace is costly.
    const closed = (): void => void (this.#socket === socket && broke(new errors.SocketError('other side closed')));
    socket.on('data', (bytes: Buffer) => this.#receive(bytes, bytes.length));
    return (this.#socket = socket.on('error', broke).on('end', closed).on('close', closed));
  }

  #write(socket: Socket, request: RequestText, text: string, handler: RequestHandler): void {
    if (this.#isIdle) socket.ref();
    this.#isIdle = false;
    this.#isAnswering = false;
    this.#reader.expect(request.wantsBody);
    handler.onRequestStart(this);
    if (this.#handler !== handler) return;
    if (request.body === undefined) {
      this.bytesWritten += text.length;
      socket.write(text, 'latin1');
      return;
    }
    this.#isUploading = true;
    upload(socket, text, request.body, request.length, (count) => (this.bytesWritten += count)).then(
      () => {
        if (this.#handler !== handler) return;
        this.#isUploading = false;
        handler.onRequestSent?.();
      },
      (error: unknown) => this.#handler === handler && this.abort(error as Error),
    );
  }

  #receive(bytes: Buffer, length: number): void {
    const handler = this.#handler;
    const reader = this.#reader;
    this.bytesRead += length;
    if (!this.#isAnswering) handler?.onResponseStarted();
    this.#isAnswering = true;
    let isAll: boolean;
    try {
      isAll = reader.read(bytes, length);
    } catch (error) {
      return this.abort(error as Error);
    }
    // Close the connection after unsolicited bytes, because they would be mistaken for the next response.
    if (handler === undefined && !isAll) this.#hangUp();
    if (handler !== undefined && this.#handler === handler && reader.hasEnded) this.#end(isAll);
  }

  #end(mayGoOn: boolean): void {
    const handler = this.#handler;
    const socket = this.#socket;
    const { head } = this.#reader;
    // Only an upload can still be under way. A TLS socket may report a small request as unwritten although its response is here.
    const isWritten = this.#request?.body === undefined || (!this.#isUploading && socket?.writableLength === 0);
    const isSent = isWritten && this.#request?.closes === false;
    const keepsMs = mayGoOn && isSent && head !== undefined && !leavesDoubt(head) ? head.keepsMs - KEEP_ALIVE_MARGIN_MS : 0;
    if (keepsMs <= 0) this.#hangUp();
    else this.#usableUntilMs = keepsMs === Infinity ? Infinity : this.#options.clock.now() + keepsMs;
    this.#finish();
    this.#hasJustAnswered = true;
    // The handler comes first, so that a flow which it resumes in this turn has made its next request before `#goOn`.
    handler?.onResponseEnd();
    if (Http1Client.#answered.push(this) === 1) setImmediate(Http1Client.#goOn);
  }

  #finish(): void {
    const body = this.#request?.body;
    if (body !== undefined && !Buffer.isBuffer(body)) body.destroy();
    this.#request = undefined;
    this.#handler = undefined;
    this.#isUploading = false;
    this.#reader.stop();
  }

  #hangUp(): void {
    (this.#socket ?? this.#connecting)?.destroy();
    this.#socket = undefined;
    this.#connecting = undefined;
    this.#usableUntilMs = Infinity;
  }
}

/**
 * Whether the connection is unsafe to reuse, because the next bytes may not be a response: the server may have switched
 * protocols, or may send a body that must not exist.
 */
function leavesDoubt({ status, length }: AnswerHead): boolean {
  return status < 200 || (status === 204 && length !== 0 && length !== 'until closed');
}
