// Reads the requests of a connection with HTTP/1.0 or HTTP/1.1.

import { labelRequest, noteResponse } from '../http-labels.ts';
import { Http2Decoder } from '../http2/http2.ts';
import type { RequestProtocol } from '../interceptor.ts';
import { type CallDecoder, type CallSink, type PendingCall, type Sender, StopReading } from '../wire-protocol.ts';
import {
  createHeaderFinder,
  type ExchangeListener,
  type Http1Exchange,
  Http1Exchanges,
  REQUEST_LINE,
  SWITCHING_PROTOCOLS,
} from './exchanges.ts';
import { Http1Interceptor, mayBeRequestLine } from './interceptor.ts';

const findTraceparent = createHeaderFinder('traceparent');
const findContentType = createHeaderFinder('content-type');
const findUpgrade = createHeaderFinder('upgrade');

export const http1: RequestProtocol = {
  matches: (request, greeting) => greeting === '' && REQUEST_LINE.test(request),
  mayMatch: mayBeRequestLine,
  createDecoder: (sink) => new Http1Decoder(sink),
  createInterceptor: (host) => new Http1Interceptor(host),
};

type Exchange = Http1Exchange & { readonly call: PendingCall };

class Http1Decoder implements CallDecoder, ExchangeListener<Exchange> {
  readonly #sink: CallSink;
  readonly #exchanges: Http1Exchanges<Exchange> = new Http1Exchanges(this);
  #upgraded: Http2Decoder | undefined;

  constructor(sink: CallSink) {
    this.#sink = sink;
    sink.ready('earlier');
  }

  fromCaller(bytes: Buffer): void {
    if (this.#upgraded === undefined) this.#exchanges.read('caller', bytes);
    else this.#upgraded.fromCaller(bytes);
  }

  fromMember(bytes: Buffer): void {
    const count = this.#upgraded === undefined ? this.#exchanges.read('member', bytes) : 0;
    this.#upgraded?.fromMember(bytes.subarray(count));
  }

  close(): Iterable<PendingCall> {
    const { pending, responses } = this.#exchanges;
    if (responses.place === 'until closed') this.onPart('member', pending.shift() as Exchange, 0, true);
    return this.#upgraded?.close() ?? Array.from(pending, ({ call }) => call);
  }

  onRequest(method: string, target: string, head: string): Exchange {
    if (method === 'CONNECT') throw new StopReading('unknown-protocol');
    return { method, status: 0, call: this.#sink.begin(labelRequest(method, target, findTraceparent(head)), 0) };
  }

  onResponse({ call, status }: Exchange, head: string): void {
    noteResponse(call, status, findContentType(head));
    if (status === SWITCHING_PROTOCOLS && findUpgrade(head) === 'h2c') this.#upgraded = new Http2Decoder(this.#sink, call);
  }

  onPart(sender: Sender, { call, status }: Exchange, size: number, isLast: boolean): boolean {
    if (sender === 'caller') call.requestBytes += size;
    else call.responseBytes += size;
    if (sender === 'caller' || !isLast) return true;
    if (this.#upgraded !== undefined) return false;
    this.#sink.endTurn(call);
    this.#sink.report(call);
    if (status === SWITCHING_PROTOCOLS) throw new StopReading('unknown-protocol');
    return true;
  }
}
