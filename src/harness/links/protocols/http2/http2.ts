// Reads the requests and gRPC calls of a connection with HTTP/2. Source: RFC 9113.

import type { HeaderField } from '../../../../runtime/http2/header-table.ts';
import { FRAME, PREFACE } from '../../../../runtime/http2/numbers.ts';
import { headerValue, labelRequest, markAsStream, noteResponse } from '../http-labels.ts';
import type { RequestProtocol } from '../interceptor.ts';
import {
  type CallDecoder,
  type CallLabel,
  type CallSink,
  expectReadable,
  MAX_PENDING_CALLS,
  parseTrace,
  type PendingCall,
} from '../wire-protocol.ts';
import { createFrameReader, endsStream, type Frame } from './frames.ts';
import { GrpcMessageCounter, isGrpcContent } from './grpc-messages.ts';
import { Http2Interceptor } from './interceptor.ts';

export const http2: RequestProtocol = {
  matches: (request) => request.startsWith(PREFACE),
  mayMatch: (request) => PREFACE.startsWith(request),
  createInterceptor: (host) => new Http2Interceptor(host),
  createDecoder(sink) {
    sink.ready('earlier');
    return new Http2Decoder(sink);
  },
};

type Side = 'requestBytes' | 'responseBytes';

interface Stream {
  readonly call: PendingCall;
  /** Present for gRPC. A call with several messages in one direction is a stream. */
  readonly messages?: Readonly<Record<Side, GrpcMessageCounter>> | undefined;
}

export class Http2Decoder implements CallDecoder {
  readonly fromCaller = createFrameReader(PREFACE.length, (frame) => this.#onFrame('requestBytes', frame));
  readonly fromMember = createFrameReader(0, (frame) => this.#onFrame('responseBytes', frame));
  readonly #sink: CallSink;
  readonly #streams = new Map<number, Stream>();
  #lastStreamId = 0;

  /** @param upgraded the request of HTTP/1.1 that has become the first stream */
  constructor(sink: CallSink, upgraded?: PendingCall) {
    this.#sink = sink;
    if (upgraded !== undefined) this.#streams.set(++this.#lastStreamId, { call: upgraded });
  }

  close(): PendingCall[] {
    return [...this.#streams.values()].map(({ call }) => call);
  }

  #onFrame(side: Side, frame: Frame): void {
    const { type, streamId, headers } = frame;
    const isRequest = side === 'requestBytes';
    if (isRequest && headers !== undefined) this.#onRequest(streamId, headers);
    const stream = this.#streams.get(streamId);
    if (stream === undefined || type === FRAME.windowUpdate) return;
    const { call, messages } = stream;
    call[side] += frame.size;
    if (!isRequest && headers !== undefined) noteHeaders(call, headers);
    if (type === FRAME.data && messages !== undefined) {
      messages[side].read(frame.bytes, frame.start, frame.end);
      if (messages[side].count > 1) markAsStream(call);
    }
    if (type === FRAME.reset) call.error ??= isRequest ? 'cancelled' : 'reset';
    else if (isRequest || !endsStream(frame)) return;
    this.#streams.delete(streamId);
    this.#sink.report(call);
  }

  #onRequest(id: number, fields: readonly HeaderField[]): void {
    if (id <= this.#lastStreamId) return;
    this.#lastStreamId = id;
    expectReadable(this.#streams.size < MAX_PENDING_CALLS);
    const label = labelStream(fields);
    const messages =
      label.protocol === 'grpc' ? { requestBytes: new GrpcMessageCounter(), responseBytes: new GrpcMessageCounter() } : undefined;
    this.#streams.set(id, { call: this.#sink.begin(label, 0), messages });
  }
}

function noteHeaders(call: PendingCall, fields: readonly HeaderField[]): void {
  noteResponse(call, Number(headerValue(fields, ':status')), headerValue(fields, 'content-type'));
  const status = Number(headerValue(fields, 'grpc-status') ?? 0);
  if (status !== 0) call.error = String(status);
}

/** A gRPC call has the name of its span: 'shop.Cart/Add'. */
function labelStream(fields: readonly HeaderField[]): CallLabel {
  const [path = '', traceparent] = [headerValue(fields, ':path'), headerValue(fields, 'traceparent')];
  if (isGrpcContent(headerValue(fields, 'content-type') ?? '') && /^\/[\w.]{1,200}\/\w{1,100}$/.test(path))
    return { protocol: 'grpc', kind: 'call', name: path.slice(1), role: undefined, trace: parseTrace(traceparent) };
  const method = headerValue(fields, ':method') ?? '';
  expectReadable(/^[A-Z-]{1,20}$/.test(method));
  return labelRequest(method, path, traceparent);
}
