// One request and its response on an HTTP/2 connection.

import type { HeaderField } from '../header-table.ts';

/** Receives a response. After `onEnd`, `onReset` or `onBreak`, or after the stream was cancelled, no method is called. */
export interface StreamListener {
  /** Receives the headers, and later the trailers. Informational responses are left out. */
  onHeaders(fields: readonly HeaderField[], endsStream: boolean): void;
  /** Receives a piece of the body: `bytes` from `start` to `end`. */
  onData(bytes: Buffer, start: number, end: number): void;
  /** Called whenever all pieces of the request body so far have been sent. */
  onBodySent?(stream: Http2Stream): void;
  /** Called when the server has ended its response. */
  onEnd(): void;
  /**
   * Called when the stream was reset. The code for a refused stream also stands for a GOAWAY that excludes the stream.
   * @param problem set if the client reset the stream, because the response was malformed
   */
  onReset(code: number, problem?: string): void;
  /** Called when the connection has ended before the response. @param problem its cause, if the protocol shows one */
  onBreak(problem: string | undefined): void;
}

export class Http2Stream {
  readonly id: number;
  readonly listener: StreamListener;
  /** The request body. The next byte to send is `body[piece][offset]`. */
  body: readonly Buffer[];
  /** Whether more of the request body may be added. */
  expectsMore = false;
  piece = 0;
  offset = 0;
  /** Bytes that may be sent. A smaller initial window in SETTINGS can make this negative. */
  sendWindow: number;
  /** Bytes received since the last WINDOW_UPDATE for this stream. */
  unacknowledgedBytes = 0;
  hasResponse = false;
  isOpen = true;

  constructor(id: number, listener: StreamListener, body: readonly Buffer[], sendWindow: number) {
    this.id = id;
    this.listener = listener;
    this.body = body;
    this.sendWindow = sendWindow;
  }

  /** Whether the end of the request has not been sent. */
  get isUnfinished(): boolean {
    return this.isSending || this.expectsMore;
  }

  get isSending(): boolean {
    return this.piece < this.body.length;
  }
}
