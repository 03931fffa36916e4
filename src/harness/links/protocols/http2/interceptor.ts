import type { Cancel } from '../../../../runtime/clock.ts';
import type { HeaderField } from '../../../../runtime/http2/header-table.ts';
import { FRAME, HTTP2_ERROR, PREFACE } from '../../../../runtime/http2/numbers.ts';
import { headerValue } from '../http-labels.ts';
import type { ErrorResponse, Interceptor, InterceptorHost, RequestEffect, RequestRecording } from '../interceptor.ts';
import type { Sender } from '../wire-protocol.ts';
import { createFrameReader, endsStream, flowControlledBytes, type Frame, namedStreamId, readPayload } from './frames.ts';
import { isGrpcContent } from './grpc-messages.ts';
import { Http2Relay } from './relay.ts';

/** The link waits this long for the end of a request that it responds to, because a stream of requests has no end. */
const REQUEST_END_MS = 50;
/** The link waits this long for the end of a response that it loses, because a stream of responses has no end. */
const RESPONSE_END_MS = 1_000;
/** Limit for the open streams that are followed, and for the remembered streams that a fault has cut. */
const MAX_STREAMS = 10_000;
/**
 * The statuses for a lost response. A gRPC client reports a broken connection as UNAVAILABLE. A timeout is reported as by a
 * gateway.
 */
const LOSS_RESPONSES = { reset: { status: 503, grpcStatus: 14 }, timeout: { status: 504, grpcStatus: 4 } };

type Header = [name: string, value: string];

interface Stream {
  readonly id: number;
  readonly call: RequestRecording;
  readonly isGrpc: boolean;
  /** Undefined if the stream is left alone. */
  readonly effect: RequestEffect | undefined;
  /** Whether the stream counts against the member's limit of concurrent streams. */
  isOpenAtMember: boolean;
  cancelWait?: Cancel;
}

/**
 * A fault cuts one stream, and the connection stays valid for the others:
 * 1. No frame of a cut stream passes, in either direction (RFC 9113, section 5.1).
 * 2. The sender of dropped data gets its flow-control window back from the link (section 6.9).
 * 3. A stream closes for the member no later than for the caller, whose next stream could otherwise exceed the member's limit
 *    (section 5.1.2).
 */
export class Http2Interceptor implements Interceptor {
  readonly fromCaller = createFrameReader(PREFACE.length, (frame) => this.#onCallerFrame(frame));
  readonly fromMember = createFrameReader(0, (frame) => this.#onMemberFrame(frame));
  readonly #host: InterceptorHost;
  readonly #toMember: Http2Relay;
  readonly #toCaller: Http2Relay;
  readonly #streams = new Map<number, Stream>();
  readonly #cutIds = new Set<number>();
  #lastStreamId = 0;
  /** The member handles no stream above this one, because it has sent GOAWAY or closed the connection. */
  #maxStreamId = Infinity;

  constructor(host: InterceptorHost) {
    this.#host = host;
    this.#toMember = new Http2Relay(host.toMember);
    this.#toCaller = new Http2Relay(host.toCaller);
    host.toMember.keep(PREFACE.length);
  }

  /** After a fault, the two sides would misread each other's headers. */
  onUnreadable(): void {
    if (this.#cutIds.size > 0) this.#host.hangUp('abort', 'abort');
  }

  onClose(sender: Sender): void {
    if (sender === 'member') this.close();
    (sender === 'member' ? this.#toCaller : this.#toMember).close();
  }

  close(): void {
    this.#endStreamsAbove(0);
  }

  #onCallerFrame(frame: Frame): void {
    const { type, streamId, headers } = frame;
    if (headers !== undefined && streamId > this.#lastStreamId) this.#beginStream(streamId, headers);
    const isCut = this.#passOn(frame, this.#toMember, this.#toCaller);
    const stream = this.#streams.get(streamId);
    if (stream === undefined) return;
    if (type === FRAME.reset) return isCut ? this.#endCutStream(stream) : this.#endStream(stream);
    if (type === FRAME.data) stream.call.addRequestBody(readPayload(frame));
    if (!endsStream(frame)) return;
    stream.call.endRequest();
    if (stream.effect?.action === 'answer') this.#fail(stream);
  }

  #beginStream(id: number, headers: readonly HeaderField[]): void {
    const { recorder, faults } = this.#host;
    this.#lastStreamId = id;
    if (this.#streams.size >= MAX_STREAMS || id > this.#maxStreamId) return;
    const value = (name: string): string => headerValue(headers, name) ?? '';
    const isGrpc = isGrpcContent(value('content-type'));
    const head = { protocol: isGrpc ? 'grpc' : 'http2', method: value(':method'), target: value(':path'), headers } as const;
    const effect = head.method === 'CONNECT' ? undefined : faults.drawEffect(head);
    const stream: Stream = { id, call: recorder.beginRequest(head), isGrpc, effect, isOpenAtMember: effect?.action !== 'answer' };
    this.#streams.set(id, stream);
    if (effect?.action === 'answer') this.#cutAndFailWithin(stream, REQUEST_END_MS);
  }

  #onMemberFrame(frame: Frame): void {
    const stream = this.#streams.get(frame.streamId);
    if (stream?.effect?.action === 'lose' && !this.#cutIds.has(stream.id) && isFinalResponse(frame)) {
      stream.call.setFault('lost');
      this.#cutAndFailWithin(stream, RESPONSE_END_MS);
    }
    const isCut = this.#passOn(frame, this.#toCaller, this.#toMember);
    if (frame.type === FRAME.goAway) this.#endStreamsAbove(namedStreamId(frame));
    if (frame.type === FRAME.pushPromise && isCut) {
      this.#cut(namedStreamId(frame));
      this.#toMember.sendReset(namedStreamId(frame), HTTP2_ERROR.cancel);
    }
    if (stream !== undefined) this.#onResponseFrame(stream, frame, isCut);
  }

  #onResponseFrame(stream: Stream, frame: Frame, isLost: boolean): void {
    const { id, call } = stream;
    const [isEnd, isReset] = [endsStream(frame), frame.type === FRAME.reset];
    if (frame.type === FRAME.data) call.addResponseBody(readPayload(frame));
    if (isEnd) call.endResponse();
    if (isReset || (isEnd && call.isRequestComplete)) stream.isOpenAtMember = false;
    if (!isLost) {
      if (isEnd || isReset) this.#endStream(stream);
      return;
    }
    // The member may finish its response, unless it would wait for the rest of the request.
    if (stream.isOpenAtMember && call.isRequestComplete) this.#toMember.sendWindowUpdate(id, flowControlledBytes(frame));
    else this.#fail(stream);
  }

  /** Forwards a frame, unless its stream is cut. Returns whether it is cut. */
  #passOn(frame: Frame, toReceiver: Http2Relay, toSender: Http2Relay): boolean {
    const isCut = this.#cutIds.has(frame.streamId);
    if (isCut) {
      toReceiver.drop(frame);
      toSender.sendWindowUpdate(0, flowControlledBytes(frame));
    } else toReceiver.forward(frame);
    return isCut;
  }

  #cut(id: number): void {
    this.#cutIds.add(id);
    for (const oldest of this.#cutIds) {
      if (this.#cutIds.size <= MAX_STREAMS) return;
      if (!this.#streams.has(oldest)) this.#cutIds.delete(oldest);
    }
  }

  #cutAndFailWithin(stream: Stream, waitMs: number): void {
    this.#cut(stream.id);
    stream.cancelWait = this.#host.clock.schedule(waitMs, () => {
      this.#fail(stream);
      this.#host.flush();
    });
  }

  /** Gives the caller of a cut stream the fault's error. */
  #fail(stream: Stream): void {
    const { id, call, effect, isGrpc } = stream;
    if (effect?.action === 'answer') {
      this.#sendResponse(stream, effect);
      call.setStatus(effect.status);
      call.setFault('answered');
    } else if (effect?.mode === 'timeout') this.#sendResponse(stream, LOSS_RESPONSES.timeout);
    else if (isGrpc) this.#sendResponse(stream, LOSS_RESPONSES.reset);
    else this.#toCaller.sendReset(id, HTTP2_ERROR.internal);
    this.#endCutStream(stream);
  }

  /** The response has no body, so it needs none of the caller's window, which the member believes to be its own. */
  #sendResponse({ id, call, isGrpc }: Stream, response: ErrorResponse): void {
    this.#toCaller.sendLastHeaders(id, isGrpc ? grpcTrailers(response) : httpHeaders(response));
    if (!call.isRequestComplete) this.#toCaller.sendReset(id, HTTP2_ERROR.none);
  }

  #endCutStream(stream: Stream): void {
    if (stream.isOpenAtMember) this.#toMember.sendReset(stream.id, HTTP2_ERROR.cancel);
    this.#endStream(stream);
  }

  #endStream({ id, call, cancelWait }: Stream): void {
    cancelWait?.();
    call.end();
    this.#streams.delete(id);
  }

  #endStreamsAbove(id: number): void {
    this.#maxStreamId = id;
    for (const stream of this.#streams.values()) if (stream.id > id) this.#endStream(stream);
  }
}

/** An interim response, such as 100 Continue, does not show that the member has handled the request. */
function isFinalResponse({ type, headers = [] }: Frame): boolean {
  return type === FRAME.headers && headerValue(headers, ':status')?.startsWith('1') !== true;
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
