// Reads the requests of a connection with HTTP/1.0 or HTTP/1.1.

import { RingQueue } from '../../../../../runtime/ring-queue.ts';
import { Http1Parser, type MessageHead, type MessagePiece, REQUEST_LINE } from '../../requests/http1-parser.ts';
import { headerValue } from '../../requests/request-traits.ts';
import { labelRequest, noteResponse } from '../http-labels.ts';
import { Http2Decoder } from '../http2/http2.ts';
import {
  type CallDecoder,
  type CallSink,
  expectReadable,
  MAX_PENDING_CALLS,
  type PendingCall,
  StopReading,
  type WireProtocol,
} from '../wire-protocol.ts';

const SWITCHING_PROTOCOLS = 101;

export const http1: WireProtocol = {
  matches: (request, greeting) => greeting === '' && REQUEST_LINE.test(request),
  createDecoder: (sink) => new Http1Decoder(sink),
};

class Http1Decoder implements CallDecoder {
  readonly #sink: CallSink;
  readonly #pending = new RingQueue<PendingCall>();
  readonly #requests = new Http1Parser('REQUEST');
  readonly #responses = new Http1Parser('RESPONSE', () => this.#pending.first?.label.name.startsWith('HEAD ') === true);
  /** The call whose request has its head, and is not complete. */
  #sending: PendingCall | undefined;
  #headBytes = 0;
  /** The head of the response that is not complete. */
  #response: MessageHead | undefined;
  #upgraded: Http2Decoder | undefined;

  constructor(sink: CallSink) {
    this.#sink = sink;
    sink.ready('earlier');
  }

  fromCaller(bytes: Buffer): void {
    if (this.#upgraded !== undefined) return this.#upgraded.fromCaller(bytes);
    for (let at = 0; at < bytes.length;) {
      const piece = readPiece(this.#requests, bytes, at);
      at += piece.bytes.length;
      this.#onRequest(piece);
    }
  }

  fromMember(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      if (this.#upgraded !== undefined) return this.#upgraded.fromMember(bytes.subarray(at));
      const piece = readPiece(this.#responses, bytes, at);
      at += piece.bytes.length;
      this.#onResponse(piece);
    }
  }

  close(): Iterable<PendingCall> {
    this.#requests.close();
    this.#responses.close();
    // A response without a length ends with its connection.
    if (this.#response?.headers.every(([name]) => name !== 'content-length' && name !== 'transfer-encoding')) this.#complete();
    return this.#upgraded?.close() ?? this.#pending;
  }

  #onRequest({ bytes, head, isLast }: MessagePiece): void {
    if (head !== undefined) {
      if (head.method === 'CONNECT') throw new StopReading('unknown-protocol');
      expectReadable(this.#pending.length < MAX_PENDING_CALLS);
      const label = labelRequest(head.method, head.target, headerValue(head.headers, 'traceparent'));
      this.#pending.push((this.#sending = this.#sink.begin(label, this.#headBytes)));
      this.#headBytes = 0;
    }
    if (this.#sending === undefined) this.#headBytes += bytes.length;
    else this.#sending.requestBytes += bytes.length;
    if (isLast) this.#sending = undefined;
  }

  #onResponse({ bytes, head, isLast }: MessagePiece): void {
    const call = this.#pending.first;
    // A server may send 408 before it closes an idle connection.
    if (call === undefined) return;
    call.responseBytes += bytes.length;
    if (head?.status === SWITCHING_PROTOCOLS) return this.#upgrade(call, head);
    if (head !== undefined && head.status >= 200) {
      this.#response = head;
      noteResponse(call, head.status, headerValue(head.headers, 'content-type'));
    }
    if (isLast && this.#response !== undefined) this.#complete();
  }

  #upgrade(call: PendingCall, { headers }: MessageHead): void {
    if (headerValue(headers, 'upgrade') === 'h2c') return void (this.#upgraded = new Http2Decoder(this.#sink, call));
    this.#complete();
    throw new StopReading('unknown-protocol');
  }

  #complete(): void {
    const call = this.#pending.shift() as PendingCall;
    this.#response = undefined;
    this.#sink.endTurn(call);
    this.#sink.report(call);
  }
}

function readPiece(parser: Http1Parser, bytes: Buffer, start: number): MessagePiece {
  const piece = parser.next(start === 0 ? bytes : bytes.subarray(start));
  expectReadable(piece !== undefined);
  return piece;
}
