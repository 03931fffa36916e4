// One request over HTTP/2. It turns the events of a stream into the callbacks that the HTTP/1.1 client makes too.

import type { Http2Request, Http2Session } from '../../../../runtime/http2/client/session.ts';
import type { Http2Stream, StreamListener } from '../../../../runtime/http2/client/stream.ts';
import type { HeaderField } from '../../../../runtime/http2/header-table.ts';
import type { HpackEncoder } from '../../../../runtime/http2/hpack-encoder.ts';
import { HTTP2_ERROR, nameHttp2Error } from '../../../../runtime/http2/numbers.ts';
import { mayHaveBody } from '../../../../runtime/http1/message-parser.ts';
import { FIELD_VALUE, TOKEN } from '../http1/answer-head.ts';
import type { Controller, RequestHandler } from '../http1/client.ts';
import { errors } from '../undici-parts.ts';
import type { Http2Message } from './message.ts';
import { Upload } from './upload.ts';

export interface Http2Handler extends RequestHandler {
  /** Called when the server has said that it will not process the request. A new attempt or an error follows. */
  onRequestRefused(): void;
}

/** The connection that carries an attempt. */
export interface CallCarrier {
  readonly session: Http2Session;
  /** Whether the connection takes no more requests, as after a GOAWAY frame. */
  readonly isDraining: boolean;
  /** The error that ended the connection, if one did. */
  readonly error: Error | undefined;
  /** Sends a request again, on this connection or on its successor. */
  resend(call: Http2Call): void;
}

/** Number of refusals after which a request fails. gRPC calls have the same limit. */
const MAX_REFUSALS = 5;

/** States: waiting -> sent -> ended. A refusal leads from sent back to waiting. */
export class Http2Call implements Controller, Http2Request, StreamListener {
  readonly handler: Http2Handler;
  body: readonly Buffer[];
  expectsMore = false;
  readonly #message: Http2Message;
  readonly #traceparent: string | undefined;
  #carrier: CallCarrier | undefined = undefined;
  #stream: Http2Stream | undefined = undefined;
  #upload: Upload | undefined = undefined;
  #refusals = 0;
  #hasResponse = false;
  /** Bytes of the response's Content-Length that have not arrived. Undefined if there is no length to check. */
  #missingBytes: number | undefined = undefined;
  #hasEnded = false;

  constructor(message: Http2Message, traceparent: string | undefined, handler: Http2Handler) {
    this.handler = handler;
    this.body = message.pieces;
    this.#message = message;
    this.#traceparent = traceparent;
  }

  /** Begins an attempt. Call it only if the connection has room for a stream. */
  begin(carrier: CallCarrier): void {
    if (!this.#hasEnded) this.handler.onRequestStart(this);
    if (this.#hasEnded) return;
    const { source, length } = this.#message;
    if (source !== undefined) {
      this.body = [...(this.#upload?.kept ?? [])];
      this.expectsMore = this.#upload?.isComplete !== true;
    }
    this.#carrier = carrier;
    this.#stream = carrier.session.open(this, this);
    if (source === undefined || this.#upload !== undefined) return;
    this.#upload = new Upload(source, length);
    this.#upload.run((pieces, isLast) => this.#write(pieces, isLast)).catch((error: unknown) => this.abort(error as Error));
  }

  /** Between two attempts nothing is written, because the next attempt begins with all pieces that were kept. */
  #write(pieces: readonly Buffer[], isLast: boolean): void {
    if (this.#hasEnded) this.#upload?.sent();
    else if (this.#stream !== undefined) this.#carrier?.session.extend(this.#stream, pieces, isLast);
  }

  addHeaders(encoder: Pick<HpackEncoder, 'add'>): void {
    const traceparent = this.#traceparent;
    for (const { name, value } of this.#message.fields)
      if (traceparent === undefined || name !== 'traceparent') encoder.add(name, value);
    if (traceparent !== undefined) encoder.add('traceparent', traceparent);
  }

  /** Ends the request with this error, and resets its stream. The connection stays open. */
  abort(reason: Error): void {
    if (this.#hasEnded) return;
    this.abandon();
    this.handler.onResponseError(this, reason);
  }

  /** Ends the request without telling its handler. */
  abandon(): void {
    this.#end();
    if (this.#stream !== undefined) this.#carrier?.session.cancel(this.#stream);
  }

  #end(): void {
    this.#hasEnded = true;
    if (this.#upload === undefined) this.#message.source?.destroy();
    else this.#upload.stop();
  }

  onBodySent(stream: Http2Stream): void {
    if (stream.expectsMore) this.#upload?.sent();
    else if (stream.body.length > 0 || this.#upload !== undefined) this.handler.onRequestSent?.();
  }

  onHeaders(fields: readonly HeaderField[]): void {
    // Trailers are ignored, as in HTTP/1.1.
    if (this.#hasResponse) return;
    this.#hasResponse = true;
    this.handler.onResponseStarted();
    try {
      const status = Number(fields[0]?.value);
      if (!(Number.isInteger(status) && status >= 200)) throw invalid('a response without a final HTTP status');
      const headers = toHeaders(fields);
      if (this.#message.wantsBody && mayHaveBody(status)) this.#missingBytes = parseLength(headers['content-length']);
      this.handler.onResponseStart(this, status, headers);
    } catch (error) {
      this.abort(error as Error);
    }
  }

  onData(bytes: Buffer, start: number, end: number): void {
    if (this.#missingBytes !== undefined) this.#missingBytes -= end - start;
    try {
      if ((this.#missingBytes ?? 0) < 0) throw invalid('a body that is longer than its Content-Length');
      this.handler.onResponseData(this, bytes.subarray(start, end));
    } catch (error) {
      this.abort(error as Error);
    }
  }

  onEnd(): void {
    if (this.#hasEnded) return;
    if ((this.#missingBytes ?? 0) > 0) return this.abort(new errors.ResponseContentLengthMismatchError());
    this.#end();
    this.handler.onResponseEnd();
  }

  onReset(code: number, problem?: string): void {
    if (problem !== undefined) this.abort(new errors.HTTPParserError(problem));
    else if (code === HTTP2_ERROR.refusedStream && !this.#hasResponse) this.#sendAgain();
    else this.abort(streamError(`the server reset the stream with ${nameHttp2Error(code)}`));
  }

  onBreak(problem: string | undefined): void {
    this.abort(this.#carrier?.error ?? new errors.SocketError(problem ?? 'other side closed'));
  }

  /** Resends a request that the server has not processed, whatever its method (RFC 9113, section 8.7). */
  #sendAgain(): void {
    const carrier = this.#carrier;
    // A server that takes a fixed number of requests on each connection, as nginx does, may pass over a request many times. That
    // is no refusal, unless the request was the first of its connection.
    const isPassedOver = carrier?.isDraining === true && this.#stream?.id !== 1;
    this.#stream = undefined;
    this.handler.onRequestRefused();
    if (!isPassedOver && ++this.#refusals === MAX_REFUSALS)
      this.abort(streamError(`the server refused the request ${MAX_REFUSALS} times`));
    else if (this.#upload !== undefined && this.#upload.kept === undefined)
      this.abort(streamError('the server refused the request, and its body is a stream that cannot be sent again'));
    else carrier?.resend(this);
  }
}

/** Returns an error with the code that Node gives to a stream that was reset. */
function streamError(message: string): Error {
  return Object.assign(new Error(message), { code: 'ERR_HTTP2_STREAM_ERROR' });
}

function invalid(what: string): Error {
  return new errors.HTTPParserError(`the server sent ${what}`);
}

/** The fields of the previous responses that were valid, by position. Most responses repeat them, which saves checking them. */
const validFields: HeaderField[] = [];

/** @param fields begin with `:status` @throws HTTPParserError */
function toHeaders(fields: readonly HeaderField[]): Record<string, string | string[]> {
  const headers: Record<string, string | string[]> = {};
  for (let at = 1; at < fields.length; at++) {
    const field = fields[at] as HeaderField;
    const { name, value } = field;
    const known = validFields[at - 1];
    if (known?.name !== name && (!TOKEN.test(name) || /[A-Z]/.test(name))) throw invalid('a header with an invalid name');
    if (known?.value !== value && !FIELD_VALUE.test(value)) throw invalid(`a control character in the header ${name}`);
    validFields[at - 1] = field;
    const earlier = Object.hasOwn(headers, name) ? headers[name] : undefined;
    if (typeof earlier === 'object') earlier.push(value);
    else if (name !== '__proto__') headers[name] = earlier === undefined ? value : [earlier, value];
  }
  return headers;
}

/** @throws HTTPParserError */
function parseLength(length: string | string[] | undefined): number | undefined {
  if (length === undefined) return undefined;
  if (typeof length !== 'string' || !/^\d{1,15}$/.test(length)) throw invalid('a Content-Length that is not one number');
  return Number(length);
}
