// One gRPC call of any kind.

import { onAbort } from '../../../runtime/abort-listeners.ts';
import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { type Deadlines, Timed } from '../../../runtime/deadlines.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { BusyLoop } from '../../../telemetry/busy-loop.ts';
import type { Exchange, RequestLine } from '../operation.ts';
import type { GrpcChannel, Waiting } from './channel.ts';
import type { GrpcConnection } from './connection.ts';
import { FrameError, FrameReader, type MessageListener } from '../../../runtime/http2/grpc-frames.ts';
import type { HeaderField } from '../../../runtime/http2/header-table.ts';
import { HTTP2_ERROR } from '../../../runtime/http2/numbers.ts';
import type { Http2Stream, StreamListener } from '../../../runtime/http2/client/stream.ts';
import type { RequestHeaders } from './request-headers.ts';
import {
  readHeaders,
  type ResponseHeaders,
  type Status,
  statusOfBreak,
  statusOfOtherAnswer,
  statusOfReset,
  statusOfTrailers,
} from './status.ts';
import { GRPC_STATUS } from './status-names.ts';

export interface GrpcCallOptions {
  readonly channel: GrpcChannel;
  readonly clock: Clock;
  /** Time on `clock` at which the call was requested. Default: now. */
  readonly beganMs?: number;
  /** Path of the method: '/package.Service/Method'. */
  readonly path: string;
  /** Request headers, with names in lower case. */
  readonly headers: RequestHeaders;
  /** Replaces the header of this name. */
  readonly traceparent?: string | undefined;
  /** The messages to send, each with its prefix. */
  readonly frames: readonly Buffer[];
  /**
   * Called for every message of the server. Returning true cancels the call, which then counts as ok. Throwing a FrameError means
   * that the message is refused. Any other error means that the message cannot be read.
   */
  readonly onMessage: MessageListener;
  /** Receives the server's headers, and then its trailers. */
  readonly onMetadata?: (fields: readonly HeaderField[], areTrailers: boolean) => void;
  /** Leaves the request open after `frames`. It gets the function that sends more, once the call has a connection. */
  readonly onWritable?: ((write: (frames: readonly Buffer[], isLast: boolean) => void) => void) | undefined;
  /** Limit for a message of the server, before and after decompression. Default 4 MiB. */
  readonly maxMessageBytes?: number | undefined;
  /** Limit for the whole call, including the wait for a connection. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** `line` and `loop` add what a trace needs to the result's `exchange`. */
  readonly line?: RequestLine | undefined;
  readonly loop?: BusyLoop | undefined;
}

export interface GrpcResult extends Status {
  /** Whether the server may have received part of the call. */
  readonly wasSent: boolean;
  readonly exchange: Exchange;
}

/** Number of attempts if the server reports that it did not process the call. */
const MAX_ATTEMPTS = 5;

export function callGrpc(options: GrpcCallOptions): Promise<GrpcResult> {
  return new Promise((resolve) => new GrpcCall(options, resolve).begin());
}

/** One call. States: waiting (for a connection) -> sent -> ended. */
class GrpcCall extends Timed implements Waiting, StreamListener {
  readonly #options: GrpcCallOptions;
  readonly #resolve: (result: GrpcResult) => void;
  readonly #beganMs: number;
  readonly #deadlines: Deadlines;
  #stopListening: Cancel | undefined;
  #hasEnded = false;
  #attempts = 0;
  #connection: GrpcConnection | undefined;
  #connectionTimes: Pick<Exchange, 'connectMs' | 'tlsMs'> = {};
  #stream: Http2Stream | undefined;
  readonly #frames: FrameReader;
  #headers: ResponseHeaders | undefined;
  /** The trailers. In a trailers-only response, these are the headers. */
  #trailers: ResponseHeaders | undefined;
  #sentMs = 0;
  #firstByteMs: number | undefined;
  #bytesSent = 0;
  #bytesReceived = 0;

  constructor(options: GrpcCallOptions, resolve: (result: GrpcResult) => void) {
    super();
    this.#options = options;
    this.#resolve = resolve;
    this.#frames = new FrameReader(options.maxMessageBytes);
    const { channel, clock, timeoutMs, beganMs = clock.now() } = options;
    this.#beganMs = beganMs;
    this.#deadlines = channel.deadlines.get(timeoutMs);
  }

  begin(): void {
    const { signal, channel } = this.#options;
    this.#deadlines.add(this);
    this.#stopListening = onAbort(signal, () => this.abort());
    if (signal.aborted) this.abort();
    else channel.enqueue(this);
  }

  send(connection: GrpcConnection): void {
    const { clock, path, headers, traceparent, frames, timeoutMs, onWritable } = this.#options;
    this.#attempts++;
    this.#connection = connection;
    this.#sentMs = clock.now();
    // Count the time to connect only if the call waited for this connection to open. A wait for a free stream on an older
    // connection does not count.
    if (connection.beganMs >= this.#beganMs) this.#connectionTimes = connection.takeTimes();
    const leftMs = Math.max(1, Math.ceil(timeoutMs - (this.#sentMs - this.#beganMs)));
    for (const frame of frames) this.#bytesSent += frame.length;
    const stream = connection.request({ path, timeoutMs: leftMs, headers, traceparent }, frames, this, onWritable !== undefined);
    this.#stream = stream;
    onWritable?.((more, isLast) => {
      for (const frame of more) this.#bytesSent += frame.length;
      connection.extend(stream, more, isLast);
    });
  }

  refuse(reason: string): void {
    this.#end({ code: GRPC_STATUS.UNAVAILABLE, message: `no connection: ${reason}` });
  }

  onHeaders(fields: readonly HeaderField[], endsStream: boolean): void {
    this.#options.onMetadata?.(fields, endsStream);
    const headers = readHeaders(fields);
    if (endsStream) this.#trailers = headers;
    if (this.#headers !== undefined) return;
    this.#headers = headers;
    // End the call if the response is not gRPC, such as a proxy's error page. Its body holds no messages, and may never end.
    const other = statusOfOtherAnswer(headers);
    if (other !== undefined) this.#cancel(other.code, other.message);
  }

  onData(bytes: Buffer, start: number, end: number): void {
    this.#firstByteMs ??= this.#options.clock.now();
    this.#bytesReceived += end - start;
    try {
      const encoding = this.#headers?.encoding ?? 'identity';
      if (this.#frames.read(bytes, start, end, encoding, this.#options.onMessage)) this.#cancel(GRPC_STATUS.OK, '');
    } catch (error) {
      const code = error instanceof FrameError && error.tooLarge ? GRPC_STATUS.RESOURCE_EXHAUSTED : GRPC_STATUS.INTERNAL;
      this.#cancel(code, error instanceof FrameError ? error.message : `the reply cannot be read: ${errorMessage(error)}`);
    }
  }

  onEnd(): void {
    if (this.#trailers === undefined) this.#finish(statusOfReset(HTTP2_ERROR.none));
    else if (this.#frames.isWithinMessage) this.#end({ code: GRPC_STATUS.INTERNAL, message: 'the last message is incomplete' });
    else this.#finish(statusOfTrailers(this.#trailers));
  }

  onReset(code: number, problem?: string): void {
    // The later messages of an open request are not kept, so it cannot be sent again.
    const canResend = this.#headers === undefined && this.#options.onWritable === undefined;
    if (code === HTTP2_ERROR.refusedStream && canResend) this.#sendAgain();
    else this.#finish(problem === undefined ? statusOfReset(code) : { code: GRPC_STATUS.INTERNAL, message: problem });
  }

  onBreak(problem: string | undefined): void {
    this.#end(statusOfBreak(problem));
  }

  /**
   * Ends the call. An error at or after the deadline counts as a timeout, because the server may give up before our timer fires.
   */
  #finish(status: Status): void {
    const { clock, timeoutMs } = this.#options;
    if (status.code !== GRPC_STATUS.OK && clock.now() - this.#beganMs >= timeoutMs) this.timeIsUp();
    else this.#end(status);
  }

  /** Resends a call that the server has not processed (RFC 9113, section 8.7). */
  #sendAgain(): void {
    this.#stream = undefined;
    this.#bytesSent = 0;
    if (this.#attempts < MAX_ATTEMPTS) this.#options.channel.enqueue(this);
    else this.#end({ code: GRPC_STATUS.UNAVAILABLE, message: `the server refused the call ${MAX_ATTEMPTS} times` });
  }

  timeIsUp(): void {
    const seconds = this.#options.timeoutMs / 1_000;
    if (this.#stream === undefined)
      return this.#cancel(GRPC_STATUS.DEADLINE_EXCEEDED, `not sent within ${seconds} s: no connection was ready for the call`);
    if (this.#firstByteMs === undefined) this.#connection?.suspect();
    this.#cancel(GRPC_STATUS.DEADLINE_EXCEEDED, `no response within ${seconds} s`);
  }

  abort(): void {
    this.#cancel(GRPC_STATUS.CANCELLED, 'the load has ended');
  }

  #cancel(code: number, message: string): void {
    this.#end({ code, message });
    this.#options.channel.withdraw(this);
    if (this.#stream !== undefined) this.#connection?.cancel(this.#stream);
  }

  #end(status: Status): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#deadlines.remove(this);
    this.#stopListening?.();
    const { code, message, isStated = false } = status;
    this.#resolve({ code, message, isStated, wasSent: this.#stream !== undefined, exchange: this.#exchange() });
  }

  #exchange(): Exchange {
    const { clock, line, loop } = this.#options;
    const nowMs = clock.now();
    const loopMs = loop?.look(clock.wallTime());
    const { connectMs, tlsMs } = this.#connectionTimes;
    if (this.#stream === undefined) return { waitMs: nowMs - this.#beganMs, line, loopMs };
    const firstByteMs = this.#firstByteMs ?? nowMs;
    return {
      waitMs: Math.max(0, this.#sentMs - this.#beganMs - (connectMs ?? 0) - (tlsMs ?? 0)),
      connectMs,
      tlsMs,
      firstByteMs: firstByteMs - this.#sentMs,
      bodyMs: nowMs - firstByteMs,
      bytesSent: this.#bytesSent,
      bytesReceived: this.#bytesReceived,
      resent: this.#attempts > 1 ? this.#attempts - 1 : undefined,
      line,
      loopMs,
    };
  }
}
