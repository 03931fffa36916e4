// Reads the requests and gRPC calls of a connection with HTTP/2. Source: RFC 9113.

import { FrameParser, type Http2Frame, removePadding } from '../../../../runtime/http2/frame-parser.ts';
import { HeaderBlocks } from '../../../../runtime/http2/header-blocks.ts';
import type { HeaderField } from '../../../../runtime/http2/header-table.ts';
import { FLAG, FRAME, FRAME_HEADER_BYTES, MAX_FRAME_BYTES, PREFACE } from '../../../../runtime/http2/numbers.ts';
import { HEADER_LIMITS, PROMISED_ID_BYTES } from './relay.ts';
import { isGrpcContent } from '../../recorder/request-traits.ts';
import { labelRequest, markAsStream, noteResponse } from '../http-labels.ts';
import {
  type CallDecoder,
  type CallLabel,
  type CallSink,
  expectReadable,
  MAX_PENDING_CALLS,
  parseTrace,
  type PendingCall,
  type WireProtocol,
} from '../wire-protocol.ts';
import { GrpcMessageCounter } from './grpc-messages.ts';

export const http2: WireProtocol = {
  matches: (request) => request.startsWith(PREFACE),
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
  readonly #sink: CallSink;
  readonly #streams = new Map<number, Stream>();
  #lastStreamId = 0;
  #missingPrefaceBytes = PREFACE.length;
  readonly #requests = this.#createParser(
    'requestBytes',
    new HeaderBlocks((id, fields) => this.#onRequest(id, fields), HEADER_LIMITS),
  );
  readonly #responses = this.#createParser(
    'responseBytes',
    new HeaderBlocks((id, fields, isLast) => this.#onResponse(id, fields, isLast), HEADER_LIMITS),
  );

  /** @param upgraded the request of HTTP/1.1 that has become the first stream */
  constructor(sink: CallSink, upgraded?: PendingCall) {
    this.#sink = sink;
    if (upgraded !== undefined) this.#streams.set(++this.#lastStreamId, { call: upgraded });
  }

  fromCaller(bytes: Buffer): void {
    const skipped = Math.min(this.#missingPrefaceBytes, bytes.length);
    this.#missingPrefaceBytes -= skipped;
    this.#requests.read(skipped === 0 ? bytes : bytes.subarray(skipped));
  }

  fromMember(bytes: Buffer): void {
    this.#responses.read(bytes);
  }

  close(): PendingCall[] {
    return [...this.#streams.values()].map(({ call }) => call);
  }

  #createParser(side: Side, blocks: HeaderBlocks): FrameParser {
    return new FrameParser((frame) => {
      const { type, streamId } = frame;
      const size = FRAME_HEADER_BYTES + frame.end - frame.start;
      const stream = this.#streams.get(streamId);
      if (stream !== undefined && type !== FRAME.windowUpdate) stream.call[side] += size;
      if (blocks.isWithinBlock || type === FRAME.continuation) blocks.continue(frame);
      else if (type === FRAME.headers) blocks.begin(frame);
      else if (type === FRAME.pushPromise) blocks.begin(frame, PROMISED_ID_BYTES);
      else if (type === FRAME.reset) this.#complete(streamId, side === 'requestBytes' ? 'cancelled' : 'reset');
      else if (type === FRAME.data && stream !== undefined) this.#onData(side, stream, frame);
      const opened = stream === undefined ? this.#streams.get(streamId) : undefined;
      if (opened !== undefined) opened.call[side] += size;
    }, MAX_FRAME_BYTES);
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

  #onResponse(id: number, fields: readonly HeaderField[], isLast: boolean): void {
    const call = this.#streams.get(id)?.call;
    if (call === undefined) return;
    noteResponse(call, Number(findField(fields, ':status')), findField(fields, 'content-type'));
    const status = Number(findField(fields, 'grpc-status') ?? 0);
    if (status !== 0) call.error = String(status);
    if (isLast) this.#complete(id);
  }

  #onData(side: Side, { call, messages }: Stream, frame: Http2Frame): void {
    if (messages !== undefined) {
      removePadding(frame, 0);
      messages[side].read(frame.bytes, frame.start, frame.end);
      if (messages[side].count > 1) markAsStream(call);
    }
    if (side === 'responseBytes' && (frame.flags & FLAG.endStream) !== 0) this.#complete(frame.streamId);
  }

  #complete(id: number, error?: string): void {
    const call = this.#streams.get(id)?.call;
    if (call === undefined) return;
    this.#streams.delete(id);
    call.error ??= error;
    this.#sink.report(call);
  }
}

/** A gRPC call has the name of its span: 'shop.Cart/Add'. */
function labelStream(fields: readonly HeaderField[]): CallLabel {
  const [path = '', traceparent] = [findField(fields, ':path'), findField(fields, 'traceparent')];
  if (isGrpcContent(findField(fields, 'content-type') ?? '') && /^\/[\w.]{1,200}\/\w{1,100}$/.test(path))
    return { protocol: 'grpc', kind: 'call', name: path.slice(1), role: undefined, trace: parseTrace(traceparent) };
  const method = findField(fields, ':method') ?? '';
  expectReadable(/^[A-Z-]{1,20}$/.test(method));
  return labelRequest(method, path, traceparent);
}

function findField(fields: readonly HeaderField[], wanted: string): string | undefined {
  return fields.find(({ name }) => name === wanted)?.value;
}
