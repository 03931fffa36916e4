// Sends request bodies as far as the server's flow-control windows allow. Source: RFC 9113, sections 5.2 and 6.9.

import type { FrameWriter } from './frame-writer.ts';
import { DEFAULT_FRAME_BYTES, DEFAULT_WINDOW_BYTES, FLAG, FRAME, HTTP2_ERROR, MAX_31_BITS } from '../numbers.ts';
import { ConnectionError } from '../connection-error.ts';
import type { Http2Stream } from './stream.ts';

export class BodySender {
  readonly #writer: FrameWriter;
  readonly #isSocketFull: () => boolean;
  /** Streams with a body that is not completely sent, oldest first. */
  readonly #blocked = new Set<Http2Stream>();
  #connectionWindow = DEFAULT_WINDOW_BYTES;
  #initialWindow = DEFAULT_WINDOW_BYTES;

  /** @param isSocketFull stops the bodies too, because a server's windows may allow gigabytes */
  constructor(writer: FrameWriter, isSocketFull: () => boolean) {
    this.#writer = writer;
    this.#isSocketFull = isSocketFull;
  }

  /** The window of a new stream. */
  get initialWindow(): number {
    return this.#initialWindow;
  }

  /** Sends what the windows allow, and the rest when they grow. The last frame ends the stream. */
  send(stream: Http2Stream): void {
    const { body } = stream;
    while (stream.isSending) {
      const piece = body[stream.piece] as Buffer;
      const start = stream.offset;
      const length = Math.min(piece.length - start, DEFAULT_FRAME_BYTES, stream.sendWindow, this.#connectionWindow);
      if (length <= 0 || this.#isSocketFull()) return void this.#blocked.add(stream);
      stream.sendWindow -= length;
      this.#connectionWindow -= length;
      stream.offset += length;
      if (stream.offset === piece.length) {
        stream.piece++;
        stream.offset = 0;
      }
      this.#writer.add(FRAME.data, stream.isUnfinished ? 0 : FLAG.endStream, stream.id, piece, start, start + length);
    }
    if (stream.expectsMore) this.#blocked.add(stream);
    else this.forget(stream);
    stream.listener.onBodySent?.(stream);
  }

  /** Adds pieces to a body that was left open. */
  extend(stream: Http2Stream, pieces: readonly Buffer[], isLast: boolean): void {
    if (!stream.isOpen || !stream.expectsMore) return;
    stream.body = [...stream.body.slice(stream.piece), ...pieces];
    stream.piece = 0;
    stream.expectsMore = !isLast;
    if (isLast && !stream.isSending) this.#writer.add(FRAME.data, FLAG.endStream, stream.id, Buffer.alloc(0), 0, 0);
    this.send(stream);
  }

  forget(stream: Http2Stream): void {
    if (this.#blocked.size > 0) this.#blocked.delete(stream);
  }

  /** @throws ConnectionError */
  growConnectionWindow(bytes: number): void {
    this.#connectionWindow = checkWindow(this.#connectionWindow + bytes);
    this.resume();
  }

  /** @throws ConnectionError */
  growStreamWindow(stream: Http2Stream, bytes: number): void {
    stream.sendWindow = checkWindow(stream.sendWindow + bytes);
    this.send(stream);
  }

  /** Changes the windows of the streams that still send too, by the difference. @throws ConnectionError */
  setInitialWindow(bytes: number): void {
    for (const stream of this.#blocked) stream.sendWindow += checkWindow(bytes) - this.#initialWindow;
    this.#initialWindow = checkWindow(bytes);
  }

  /** Sends more of the blocked bodies. Call it after `setInitialWindow`, once all settings of the frame are applied. */
  resume(): void {
    for (const stream of this.#blocked) {
      if (this.#connectionWindow <= 0) return;
      this.send(stream);
    }
  }
}

function checkWindow(bytes: number): number {
  if (bytes > MAX_31_BITS) throw new ConnectionError(HTTP2_ERROR.flowControl, 'a flow-control window of more than 2 GiB');
  return bytes;
}
