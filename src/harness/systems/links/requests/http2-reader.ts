import type { Cancel } from '../../../../runtime/clock.ts';
import type { OpenCall } from './call-recorder.ts';
import { HeaderDecoder } from './header-decoder.ts';
import { FRAME, HTTP2_ERROR } from '../../../../runtime/http2/numbers.ts';
import {
  encodeHeaderBlock,
  encodeHeadersFrame,
  encodeNumberFrame,
  endsStream,
  flowControlledBytes,
  type Frame,
  FrameSplitter,
  headerTableSize,
} from './http2-frames.ts';
import { type Inlet, Outbox, type Reader, type ReaderContext } from './reader.ts';
import type { ErrorResponse, RequestEffect } from './request-rule.ts';
import { type Header, headerValue } from './request-traits.ts';

/** The link waits this long for the end of a request that it responds to, because a stream of requests has no end. */
const REQUEST_END_MS = 50;
/** Limit for the open streams that are followed, and for the remembered streams that the member has not seen. */
const MAX_STREAMS = 10_000;
const DEFAULT_TABLE_BYTES = 4_096;
/**
 * The statuses for a lost response. A gRPC client reports a broken connection as UNAVAILABLE. One stream cannot stay silent, because
 * the caller needs its headers to decode later ones, so a timeout is reported at once, as by a gateway.
 */
const LOSS_RESPONSES = { reset: { status: 503, grpcStatus: 14 }, timeout: { status: 504, grpcStatus: 4 } };

interface Stream {
  readonly id: number;
  readonly call: OpenCall;
  readonly isGrpc: boolean;
  /** Undefined if the stream is left alone, or once the effect has happened. */
  effect: RequestEffect | undefined;
  cancelAnswer?: Cancel;
}

/**
 * Reads a connection with HTTP/2, from the end of its preface. A fault acts on one stream, and leaves the others alone. HPACK
 * compresses each header block against the earlier ones, which has two consequences:
 * 1. After the member has missed a block, it gets all further ones of the connection without compression.
 * 2. The frames of a lost response still go to the caller, after the reset of their stream. The caller decodes and discards them.
 */
export class Http2Reader implements Reader {
  readonly fromCaller: Inlet;
  readonly fromMember: Inlet;
  readonly #context: ReaderContext;
  readonly #toMember: Outbox;
  readonly #toCaller: Outbox;
  readonly #callerFrames = new FrameSplitter();
  readonly #memberFrames = new FrameSplitter();
  readonly #decoder = new HeaderDecoder();
  readonly #streams = new Map<number, Stream>();
  /** The streams that the member has not seen. It must get none of their frames. */
  readonly #hiddenIds = new Set<number>();
  #lastStreamId = 0;
  /** The link's own frames, while they wait for the member's first frame, which must be its settings. */
  #earlyFrames: Buffer[] | undefined;
  /** A smaller table that the caller has asked for. The next header block to the caller must confirm its size. */
  #unconfirmedTableSize: number | undefined;
  /** Resolves when the caller's frames so far have been handled. Undefined if none waits. */
  #reading: Promise<void> | undefined;
  #hasGivenUp = false;

  /** @param hasSettings whether the caller has got the member's settings already */
  constructor(context: ReaderContext, hasSettings: boolean) {
    const { toMember, toCaller } = (this.#context = context);
    this.#toMember = new Outbox(toMember);
    this.#toCaller = new Outbox(toCaller);
    this.#earlyFrames = hasSettings ? undefined : [];
    const closeCaller = async (how: 'end' | 'abort'): Promise<void> => {
      await this.#reading;
      this.#toMember.add(this.#callerFrames.takeRest());
      this.#flush();
      toMember[how]();
    };
    const closeMember = (how: 'end' | 'abort'): void => {
      this.#toCaller.add(this.#memberFrames.takeRest());
      this.#giveUp();
      toCaller[how]();
    };
    this.fromCaller = {
      push: (bytes) => {
        this.#callerFrames.push(bytes);
        this.#reading ??= this.#readCaller();
      },
      end: () => void closeCaller('end'),
      abort: () => void closeCaller('abort'),
    };
    this.fromMember = {
      push: (bytes) => this.#readMember(bytes),
      end: () => closeMember('end'),
      abort: () => closeMember('abort'),
    };
  }

  close(): void {
    this.#giveUp();
  }

  async #readCaller(): Promise<void> {
    // Yield first, so that `#reading` is set before this method clears it.
    await Promise.resolve();
    for (let frame = this.#callerFrames.next(); frame !== undefined; frame = this.#callerFrames.next()) {
      if (frame.type !== FRAME.headers || this.#hasGivenUp) this.#onCallerFrame(frame, frame.bytes);
      else {
        this.#flush();
        const part = frame.streamId > this.#lastStreamId ? 'headers' : 'trailers';
        this.#onCallerHeaders(frame, await this.#decoder.decode(frame.payload, part));
      }
    }
    if (this.#callerFrames.isOverLimit) this.#giveUp();
    if (this.#hasGivenUp) this.#toMember.add(this.#callerFrames.takeRest());
    this.#flush();
    this.#reading = undefined;
  }

  #onCallerHeaders(frame: Frame, headers: readonly Header[] | undefined): void {
    const { streamId } = frame;
    if (streamId > this.#lastStreamId && headers !== undefined && !this.#hasGivenUp) this.#beginStream(streamId, headers);
    this.#lastStreamId = Math.max(this.#lastStreamId, streamId);
    if (this.#hiddenIds.size === 0) return this.#onCallerFrame(frame, frame.bytes);
    // The member could not decode these headers, and the link cannot encode them anew.
    if (headers === undefined) return this.#context.toCaller.abort();
    this.#onCallerFrame(frame, encodeHeadersFrame(streamId, encodeHeaderBlock(headers, 0), endsStream(frame)));
  }

  #beginStream(id: number, headers: readonly Header[]): void {
    const { recorder, clock } = this.#context;
    if (this.#streams.size >= MAX_STREAMS) return;
    const value = (name: string): string => headerValue(headers, name) ?? '';
    const isGrpc = /^application\/grpc(?:$|[+;])/.test(value('content-type'));
    const head = { protocol: isGrpc ? 'grpc' : 'http2', method: value(':method'), target: value(':path'), headers } as const;
    const effect = head.method === 'CONNECT' ? undefined : recorder.drawEffect(head);
    const stream: Stream = { id, call: recorder.begin(head), isGrpc, effect };
    this.#streams.set(id, stream);
    if (effect?.action !== 'answer') return;
    this.#hiddenIds.add(id);
    if (this.#hiddenIds.size > MAX_STREAMS) this.#hiddenIds.delete(this.#hiddenIds.values().next().value as number);
    stream.cancelAnswer = clock.schedule(REQUEST_END_MS, () => {
      this.#answer(stream, effect);
      this.#flush();
    });
  }

  /** @param bytes the frame as the member is to get it */
  #onCallerFrame(frame: Frame, bytes: Buffer): void {
    const tableSize = headerTableSize(frame);
    if (tableSize !== undefined && tableSize < DEFAULT_TABLE_BYTES) this.#unconfirmedTableSize = tableSize;
    if (!this.#hiddenIds.has(frame.streamId)) this.#toMember.add(bytes);
    // The member cannot give back the part of the connection's window that it never saw used.
    else if (flowControlledBytes(frame) > 0) this.#send(encodeNumberFrame(FRAME.windowUpdate, 0, flowControlledBytes(frame)));
    const stream = this.#streams.get(frame.streamId);
    if (stream === undefined) return;
    if (frame.type === FRAME.reset) return this.#endStream(stream);
    if (frame.type === FRAME.data) stream.call.addRequestBody(frame.payload);
    if (!endsStream(frame)) return;
    stream.call.endRequest();
    if (stream.effect?.action === 'answer') this.#answer(stream, stream.effect);
  }

  #readMember(bytes: Buffer): void {
    if (this.#hasGivenUp) return this.#context.toCaller.push(bytes);
    this.#memberFrames.push(bytes);
    for (let frame = this.#memberFrames.next(); frame !== undefined; frame = this.#memberFrames.next()) {
      const stream = this.#streams.get(frame.streamId);
      if (stream !== undefined) this.#onResponseFrame(stream, frame);
      if (frame.type === FRAME.headers) this.#unconfirmedTableSize = undefined;
      this.#toCaller.add(frame.bytes, ...(this.#earlyFrames ?? []));
      this.#earlyFrames = undefined;
    }
    if (this.#memberFrames.isOverLimit) this.#giveUp();
    this.#flush();
  }

  #onResponseFrame(stream: Stream, frame: Frame): void {
    if (frame.type === FRAME.headers && stream.effect?.action === 'lose') this.#loseResponse(stream, stream.effect.mode);
    if (frame.type === FRAME.data) stream.call.addResponseBody(frame.payload);
    if (endsStream(frame)) stream.call.endResponse();
    if (endsStream(frame) || frame.type === FRAME.reset) this.#endStream(stream);
  }

  #answer(stream: Stream, response: ErrorResponse): void {
    this.#sendResponse(stream, response);
    if (!stream.call.isRequestComplete) this.#send(encodeNumberFrame(FRAME.reset, stream.id, HTTP2_ERROR.none));
    stream.call.setStatus(response.status);
    stream.call.setFault('answered');
    this.#endStream(stream);
  }

  #loseResponse(stream: Stream, mode: keyof typeof LOSS_RESPONSES): void {
    const { id, call, isGrpc } = stream;
    stream.effect = undefined;
    const hasStatus = isGrpc || mode === 'timeout';
    if (hasStatus) this.#sendResponse(stream, LOSS_RESPONSES[mode]);
    this.#send(encodeNumberFrame(FRAME.reset, id, hasStatus ? HTTP2_ERROR.none : HTTP2_ERROR.internal));
    call.setFault('lost');
    call.end();
    if (call.isRequestComplete) return;
    // The member would wait for the rest of the request for ever.
    this.#toMember.add(encodeNumberFrame(FRAME.reset, id, HTTP2_ERROR.cancel));
    this.#endStream(stream);
  }

  /** The response has no body, so it needs none of the caller's window, which the member believes to be its own. */
  #sendResponse({ id, isGrpc }: Stream, response: ErrorResponse): void {
    const block = encodeHeaderBlock(isGrpc ? grpcTrailers(response) : httpHeaders(response), this.#unconfirmedTableSize);
    this.#send(encodeHeadersFrame(id, block, true));
  }

  #send(frame: Buffer): void {
    if (this.#earlyFrames === undefined) this.#toCaller.add(frame);
    else this.#earlyFrames.push(frame);
  }

  #endStream({ id, call, cancelAnswer }: Stream): void {
    cancelAnswer?.();
    call.end();
    this.#streams.delete(id);
  }

  /** Stops reading. All further bytes pass unchanged. */
  #giveUp(): void {
    this.#hasGivenUp = true;
    for (const stream of this.#streams.values()) this.#endStream(stream);
    this.#hiddenIds.clear();
    this.#decoder.close();
    this.#toCaller.add(this.#memberFrames.takeRest());
    this.#flush();
  }

  #flush(): void {
    this.#toMember.flush();
    this.#toCaller.flush();
  }
}

function httpHeaders({ status, retryAfterMs }: ErrorResponse): Header[] {
  const wait: Header[] = retryAfterMs === undefined ? [] : [['retry-after', String(Math.ceil(retryAfterMs / 1_000))]];
  return [[':status', String(status)], ['content-length', '0'], ...wait];
}

/** A response of the form "Trailers-Only" in gRPC's specification, which a client's retry policy may retry. */
function grpcTrailers({ grpcStatus, retryAfterMs }: ErrorResponse): Header[] {
  const wait: Header[] = retryAfterMs === undefined ? [] : [['grpc-retry-pushback-ms', String(Math.ceil(retryAfterMs))]];
  return [
    [':status', '200'],
    ['content-type', 'application/grpc'],
    ['grpc-status', String(grpcStatus)],
    ['grpc-message', 'fault injected by windtunnel'],
    ...wait,
  ];
}
