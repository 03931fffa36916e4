// The client's side of one HTTP/2 connection, without its socket. Source: RFC 9113.
// It replaces node:http2 for HTTP and gRPC loads, because Node's streams take several times as much CPU time (docs/internals.md).

import { InFlight } from '../../in-flight.ts';
import { BodySender } from './body-sender.ts';
import { FrameParser, type Http2Frame, removePadding } from '../frame-parser.ts';
import { FrameWriter } from './frame-writer.ts';
import { HeaderBlocks } from '../header-blocks.ts';
import type { HeaderField } from '../header-table.ts';
import { HpackEncoder } from '../hpack-encoder.ts';
import {
  DEFAULT_FRAME_BYTES,
  DEFAULT_WINDOW_BYTES,
  FLAG,
  FRAME,
  HTTP2_ERROR,
  MAX_31_BITS,
  PREFACE,
  SETTING,
} from '../numbers.ts';
import { ConnectionError } from '../connection-error.ts';
import { Http2Stream, type StreamListener } from './stream.ts';

export interface SessionHost {
  /** Writes to the socket. The bytes are not changed afterwards. */
  write(bytes: Buffer): void;
  /** Whether the socket still holds bytes of earlier writes. */
  hasBacklog(): boolean;
  /** Whether the socket is full. Bodies then wait for `drained`. Default: never. */
  needsDrain?(): boolean;
  /** Called after each SETTINGS frame of the server. Until the first one, its limit on streams is unknown. */
  onSettings(): void;
  /** Called when a stream has closed. @param isResetByClient if so, the server still counts the stream until it has read the reset */
  onStreamClosed(isResetByClient: boolean): void;
  /** Called when no more streams can be opened, before refused streams are told. Open streams may still finish. */
  onDraining(): void;
}

export interface Http2Request {
  /** Adds the request's header fields, with the pseudo-headers first. */
  addHeaders(encoder: Pick<HpackEncoder, 'add'>): void;
  /** The pieces of the body. None is empty. */
  readonly body: readonly Buffer[];
  /** Leaves the body open for `extend`. Default false. */
  readonly expectsMore?: boolean;
}

const NO_BYTES = Buffer.alloc(0);
const SETTING_BYTES = 6;
/** Flow-control windows for one stream and for the whole connection. Large enough not to slow the server. */
const STREAM_WINDOW_BYTES = 1 << 20;
const CONNECTION_WINDOW_BYTES = 16 << 20;
/** Limit on the acknowledgements that wait for a server that does not read them. */
const MAX_UNREAD_ACKS = 1_000;
/** Bytes that are quoted from the explanation in a GOAWAY frame. */
const MAX_DEBUG_BYTES = 200;

export class Http2Session {
  readonly #host: SessionHost;
  readonly #writer: FrameWriter;
  readonly #bodies: BodySender;
  readonly #encoder = new HpackEncoder();
  readonly #parser = new FrameParser((frame) => this.#receiveFrame(frame));
  readonly #blocks = new HeaderBlocks((id, fields, endsStream) => this.#receiveHeaders(id, fields, endsStream));
  readonly #streams = new InFlight<number, Http2Stream>();
  /** The callback of each SETTINGS frame that the server has not acknowledged yet, oldest first. */
  readonly #unacknowledgedSettings: (() => void)[] = [];
  #nextStreamId: number;
  #maxStreams = Infinity;
  #hasServerSettings = false;
  #unacknowledgedBytes = 0;
  #unreadAcks = 0;
  #goAwayProblem: string | undefined = undefined;
  #isClosed = false;

  /** Sends the connection preface. @param firstStreamId an odd number */
  constructor(host: SessionHost, firstStreamId = 1) {
    this.#host = host;
    this.#nextStreamId = firstStreamId;
    this.#writer = new FrameWriter((bytes) => host.write(bytes));
    this.#bodies = new BodySender(this.#writer, () => host.needsDrain?.() === true);
    host.write(Buffer.from(PREFACE));
    const settings = Buffer.alloc(2 * SETTING_BYTES);
    settings.writeUInt16BE(SETTING.enablePush, 0);
    settings.writeUInt32BE(STREAM_WINDOW_BYTES, settings.writeUInt16BE(SETTING.initialWindowSize, SETTING_BYTES));
    this.#sendSettings(settings, () => {});
    this.#writer.addNumbers(FRAME.windowUpdate, 0, CONNECTION_WINDOW_BYTES - DEFAULT_WINDOW_BYTES);
  }

  get streams(): number {
    return this.#streams.size;
  }

  /** Number of concurrent streams that the server allows. Infinity until the server sets a limit. */
  get maxStreams(): number {
    return this.#maxStreams;
  }

  /** Opens a stream. Call it only before `onDraining`, with fewer than `maxStreams` open. */
  open(request: Http2Request, listener: StreamListener): Http2Stream {
    const stream = new Http2Stream(this.#nextStreamId, listener, request.body, this.#bodies.initialWindow);
    stream.expectsMore = request.expectsMore === true;
    this.#nextStreamId += 2;
    this.#streams.set(stream.id, stream);
    this.#encoder.begin();
    request.addHeaders(this.#encoder);
    const { block, length } = this.#encoder;
    for (let start = 0, end = 0; end < length; start = end) {
      end = Math.min(length, start + DEFAULT_FRAME_BYTES);
      const flags = (end === length ? FLAG.endHeaders : 0) | (start === 0 && !stream.isUnfinished ? FLAG.endStream : 0);
      this.#writer.add(start === 0 ? FRAME.headers : FRAME.continuation, flags, stream.id, block, start, end);
    }
    this.#bodies.send(stream);
    this.#writer.countRequest();
    if (this.#nextStreamId > MAX_31_BITS) this.#host.onDraining();
    return stream;
  }

  /** Sends more of a request body that was left open. */
  extend(stream: Http2Stream, pieces: readonly Buffer[], isLast: boolean): void {
    this.#bodies.extend(stream, pieces, isLast);
  }

  /** Sends more of the bodies, once the socket has room again. */
  drained(): void {
    if (!this.#isClosed) this.#bodies.resume();
  }

  /** Resets a stream, unless it has closed. Its listener is not told. */
  cancel(stream: Http2Stream): void {
    if (stream.isOpen) this.#reset(stream, HTTP2_ERROR.cancel);
  }

  /** Sends an empty SETTINGS frame, which every server must acknowledge. */
  probe(onAcknowledged: () => void): void {
    this.#sendSettings(NO_BYTES, onAcknowledged);
  }

  /**
   * Takes bytes from the socket. They must not be changed afterwards.
   * @throws ConnectionError; pass it to `close`
   */
  receive(bytes: Buffer): void {
    this.#parser.read(bytes);
  }

  /** Says goodbye to the server, and tells the listeners of all open streams that the connection has ended. */
  close(error?: ConnectionError): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#writer.addNumbers(FRAME.goAway, 0, 0, error?.http2Code ?? HTTP2_ERROR.none);
    this.#writer.flush();
    for (const stream of this.#streams.takeAll()) {
      stream.isOpen = false;
      stream.listener.onBreak(error?.message ?? this.#goAwayProblem);
    }
  }

  #sendSettings(payload: Buffer, onAcknowledged: () => void): void {
    this.#unacknowledgedSettings.push(onAcknowledged);
    this.#writer.add(FRAME.settings, 0, 0, payload);
  }

  #receiveFrame(frame: Http2Frame): void {
    if (this.#isClosed) return;
    if (!this.#hasServerSettings && (frame.type !== FRAME.settings || (frame.flags & FLAG.ack) !== 0))
      throw violation('another frame before its SETTINGS');
    if (this.#blocks.isWithinBlock || frame.type === FRAME.continuation) return this.#blocks.continue(frame);
    switch (frame.type) {
      case FRAME.data:
        return this.#receiveData(frame);
      case FRAME.headers:
        return this.#blocks.begin(frame);
      case FRAME.reset:
        return this.#receiveReset(frame);
      case FRAME.settings:
        return this.#receiveSettings(frame);
      case FRAME.ping:
        return this.#receivePing(frame);
      case FRAME.goAway:
        return this.#receiveGoAway(frame);
      case FRAME.windowUpdate:
        return this.#receiveWindowUpdate(frame);
      case FRAME.pushPromise:
        throw violation('a PUSH_PROMISE frame, which the client has not allowed');
      // PRIORITY frames and frames of unknown types are ignored.
    }
  }

  /** Returns an open stream, or undefined for one that has closed. Frames for a cancelled stream may still be on their way. */
  #findStream(id: number): Http2Stream | undefined {
    if (id % 2 === 0 || id >= this.#nextStreamId)
      throw violation(`a frame for the stream ${id}, which the client has not opened`);
    return this.#streams.get(id);
  }

  #receiveHeaders(id: number, fields: readonly HeaderField[], endsStream: boolean): void {
    const stream = this.#findStream(id);
    if (stream === undefined) return;
    if (stream.hasResponse) {
      if (!endsStream) return this.#refuseResponse(stream, 'trailers that do not end the response');
    } else {
      const [first] = fields;
      if (first?.name !== ':status' || first.value.length !== 3)
        return this.#refuseResponse(stream, 'a response without an HTTP status');
      if (first.value.startsWith('1') && !endsStream) return;
      stream.hasResponse = true;
    }
    stream.listener.onHeaders(fields, endsStream);
    if (endsStream) this.#endResponse(stream);
  }

  #receiveData(frame: Http2Frame): void {
    const stream = this.#findStream(frame.streamId);
    // Flow control counts the padding too, and the frames of closed streams.
    const size = frame.end - frame.start;
    removePadding(frame, 0);
    this.#unacknowledgedBytes = this.#acknowledge(0, this.#unacknowledgedBytes + size, CONNECTION_WINDOW_BYTES);
    if (stream === undefined) return;
    if (!stream.hasResponse) return this.#refuseResponse(stream, 'data before the headers of its response');
    const { flags, bytes, start, end } = frame;
    if (end > start) stream.listener.onData(bytes, start, end);
    if ((flags & FLAG.endStream) !== 0) this.#endResponse(stream);
    else if (stream.isOpen)
      stream.unacknowledgedBytes = this.#acknowledge(stream.id, stream.unacknowledgedBytes + size, STREAM_WINDOW_BYTES);
  }

  /** Refills a window of the server once half of it is used. Returns the bytes that remain unacknowledged. */
  #acknowledge(streamId: number, bytes: number, windowBytes: number): number {
    if (bytes < windowBytes / 2) return bytes;
    this.#writer.addNumbers(FRAME.windowUpdate, streamId, bytes);
    return 0;
  }

  #endResponse(stream: Http2Stream): void {
    if (!stream.isOpen) return;
    // A server may respond before it has read the whole request. The rest is then not sent.
    if (stream.isUnfinished) this.#reset(stream, HTTP2_ERROR.cancel);
    else this.#remove(stream);
    stream.listener.onEnd();
  }

  #refuseResponse(stream: Http2Stream, what: string): void {
    this.#reset(stream, HTTP2_ERROR.protocol);
    stream.listener.onReset(HTTP2_ERROR.protocol, `the server sent ${what}`);
  }

  #reset(stream: Http2Stream, code: number): void {
    this.#writer.addNumbers(FRAME.reset, stream.id, code);
    this.#remove(stream, true);
  }

  #remove(stream: Http2Stream, isResetByClient = false): void {
    stream.isOpen = false;
    this.#streams.take(stream.id);
    this.#bodies.forget(stream);
    this.#host.onStreamClosed(isResetByClient);
  }

  #receiveReset(frame: Http2Frame): void {
    checkSize(frame, 'RST_STREAM', frame.end - frame.start === 4);
    const stream = this.#findStream(frame.streamId);
    if (stream === undefined) return;
    this.#remove(stream);
    stream.listener.onReset(frame.bytes.readUInt32BE(frame.start));
  }

  #receiveSettings(frame: Http2Frame): void {
    const { flags, bytes, start, end } = frame;
    const isAck = (flags & FLAG.ack) !== 0;
    checkConnectionFrame(frame, 'SETTINGS', isAck ? end === start : (end - start) % SETTING_BYTES === 0);
    if (isAck) return this.#unacknowledgedSettings.shift()?.();
    for (let at = start; at < end; at += SETTING_BYTES) {
      const [setting, value] = [bytes.readUInt16BE(at), bytes.readUInt32BE(at + 2)];
      if (setting === SETTING.headerTableSize) this.#encoder.limitTable(value);
      else if (setting === SETTING.maxConcurrentStreams) this.#maxStreams = value;
      else if (setting === SETTING.initialWindowSize) this.#bodies.setInitialWindow(value);
    }
    this.#hasServerSettings = true;
    this.#sendAck(FRAME.settings, NO_BYTES);
    this.#bodies.resume();
    this.#host.onSettings();
  }

  #receivePing(frame: Http2Frame): void {
    checkConnectionFrame(frame, 'PING', frame.end - frame.start === 8);
    if ((frame.flags & FLAG.ack) === 0) this.#sendAck(FRAME.ping, frame.bytes.subarray(frame.start, frame.end));
  }

  #sendAck(type: number, payload: Buffer): void {
    this.#unreadAcks = this.#host.hasBacklog() ? this.#unreadAcks + 1 : 0;
    if (this.#unreadAcks > MAX_UNREAD_ACKS)
      throw new ConnectionError(
        HTTP2_ERROR.enhanceYourCalm,
        `more than ${MAX_UNREAD_ACKS} PING or SETTINGS frames without reading the replies`,
      );
    this.#writer.add(type, FLAG.ack, 0, payload);
  }

  /** The server has not processed the streams above the one that the frame names, and never will. */
  #receiveGoAway(frame: Http2Frame): void {
    const { bytes, start, end } = frame;
    checkConnectionFrame(frame, 'GOAWAY', end - start >= 8);
    const [lastId, code] = [bytes.readUInt32BE(start) & MAX_31_BITS, bytes.readUInt32BE(start + 4)];
    const debug = bytes.toString('latin1', start + 8, Math.min(end, start + 8 + MAX_DEBUG_BYTES)).replaceAll(/[^ -~]/g, '?');
    if (code !== HTTP2_ERROR.none)
      this.#goAwayProblem = `the server sent GOAWAY with the HTTP/2 error ${code}${debug === '' ? '' : ` (${debug})`}`;
    this.#host.onDraining();
    for (const stream of this.#streams.values()) {
      if (stream.id <= lastId) continue;
      this.#remove(stream);
      stream.listener.onReset(HTTP2_ERROR.refusedStream);
    }
  }

  #receiveWindowUpdate(frame: Http2Frame): void {
    checkSize(frame, 'WINDOW_UPDATE', frame.end - frame.start === 4);
    const bytes = frame.bytes.readUInt32BE(frame.start) & MAX_31_BITS;
    if (bytes === 0) throw violation('a WINDOW_UPDATE frame of 0 bytes');
    if (frame.streamId === 0) return this.#bodies.growConnectionWindow(bytes);
    const stream = this.#findStream(frame.streamId);
    if (stream?.isUnfinished === true) this.#bodies.growStreamWindow(stream, bytes);
  }
}

function violation(what: string): ConnectionError {
  return new ConnectionError(HTTP2_ERROR.protocol, what);
}

function checkSize({ start, end }: Http2Frame, type: string, isRight: boolean): void {
  if (!isRight) throw new ConnectionError(HTTP2_ERROR.frameSize, `a ${type} frame with the invalid size ${end - start}`);
}

function checkConnectionFrame(frame: Http2Frame, type: string, hasRightSize: boolean): void {
  if (frame.streamId !== 0) throw violation(`a ${type} frame for a stream`);
  checkSize(frame, type, hasRightSize);
}
