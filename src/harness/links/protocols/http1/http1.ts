// Reads the requests of a connection with HTTP/1.0 or HTTP/1.1.

import { RingQueue } from '../../../../runtime/ring-queue.ts';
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
import { createHeaderFinder, MessageScanner } from './message-scanner.ts';

/** Some clients send a blank line after a body. */
const REQUEST_LINE = /^(?:\r\n)?([A-Z-]{3,20}) ([^ \n]+) HTTP\/1\.[01]/;
const STATUS_LINE = /^HTTP\/1\.[01] (\d{3})/;
const SWITCHING_PROTOCOLS = 101;

const findTraceparent = createHeaderFinder('traceparent');
const findContentType = createHeaderFinder('content-type');
const findUpgrade = createHeaderFinder('upgrade');

export const http1: WireProtocol = {
  matches: (request, greeting) => greeting === '' && REQUEST_LINE.test(request),
  createDecoder: (sink) => new Http1Decoder(sink),
};

class Http1Decoder implements CallDecoder {
  readonly #sink: CallSink;
  readonly #pending = new RingQueue<PendingCall>();
  #status = 0;
  #upgraded: Http2Decoder | undefined;
  readonly #requests = new MessageScanner({
    onHead: (head) => this.#onRequest(head),
    onBytes: (count) => {
      if (this.#pending.last !== undefined) this.#pending.last.requestBytes += count;
    },
    onEnd: () => true,
  });
  readonly #responses = new MessageScanner({
    onHead: (head) => this.#onResponse(head),
    onBytes: (count) => {
      if (this.#pending.first !== undefined) this.#pending.first.responseBytes += count;
    },
    onEnd: () => this.#onResponseEnd(),
  });

  constructor(sink: CallSink) {
    this.#sink = sink;
    sink.ready('earlier');
  }

  fromCaller(bytes: Buffer): void {
    if (this.#upgraded === undefined) this.#requests.read(bytes);
    else this.#upgraded.fromCaller(bytes);
  }

  fromMember(bytes: Buffer): void {
    const count = this.#upgraded === undefined ? this.#responses.read(bytes) : 0;
    this.#upgraded?.fromMember(bytes.subarray(count));
  }

  close(): Iterable<PendingCall> {
    if (this.#responses.endsWithConnection) this.#onResponseEnd();
    return this.#upgraded?.close() ?? this.#pending;
  }

  #onRequest(head: string): 'declared' {
    const line = REQUEST_LINE.exec(head);
    expectReadable(line !== null && this.#pending.length < MAX_PENDING_CALLS);
    if (line[1] === 'CONNECT') throw new StopReading('unknown-protocol');
    this.#pending.push(this.#sink.begin(labelRequest(line[1] as string, line[2] as string, findTraceparent(head)), 0));
    return 'declared';
  }

  #onResponse(head: string): 'none' | 'always' {
    const call = this.#pending.first;
    const status = (this.#status = Number(STATUS_LINE.exec(head)?.[1]));
    // A server may send 408 before it closes an idle connection.
    if (call === undefined && status >= 400) throw new StopReading('no-calls');
    expectReadable(call !== undefined && status >= 100);
    noteResponse(call, status, findContentType(head));
    if (status === SWITCHING_PROTOCOLS && findUpgrade(head) === 'h2c') this.#upgraded = new Http2Decoder(this.#sink, call);
    return status < 200 || status === 204 || status === 304 || call.label.name.startsWith('HEAD ') ? 'none' : 'always';
  }

  #onResponseEnd(): boolean {
    if (this.#upgraded !== undefined) return false;
    if (this.#status < 200 && this.#status !== SWITCHING_PROTOCOLS) return true;
    const call = this.#pending.shift() as PendingCall;
    this.#sink.endTurn(call);
    this.#sink.report(call);
    if (this.#status === SWITCHING_PROTOCOLS) throw new StopReading('unknown-protocol');
    return true;
  }
}
