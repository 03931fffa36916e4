// Finds the HTTP/2 frames in the bytes of a connection, however the network split them. Source: RFC 9113, section 4.

import { DEFAULT_FRAME_BYTES, FLAG, FRAME_HEADER_BYTES, HTTP2_ERROR, MAX_31_BITS } from './numbers.ts';
import { ConnectionError } from './connection-error.ts';

/** A frame whose payload is `bytes` from `start` to `end`. The parser reuses this object, but never changes `bytes`. */
export interface Http2Frame {
  type: number;
  flags: number;
  streamId: number;
  bytes: Buffer;
  start: number;
  end: number;
}

export class FrameParser {
  readonly #onFrame: (frame: Http2Frame) => void;
  readonly #maxFrameBytes: number;
  readonly #frame: Http2Frame = { type: 0, flags: 0, streamId: 0, bytes: Buffer.alloc(0), start: 0, end: 0 };
  /** Chunks of an incomplete frame. They are joined when `#wantedBytes` have arrived. */
  #pieces: Buffer[] = [];
  #pieceBytes = 0;
  #wantedBytes = 0;

  constructor(onFrame: (frame: Http2Frame) => void, maxFrameBytes = DEFAULT_FRAME_BYTES) {
    this.#maxFrameBytes = maxFrameBytes;
    this.#onFrame = onFrame;
  }

  /** @throws ConnectionError as soon as the header of an oversized frame has arrived */
  read(chunk: Buffer): void {
    let bytes = chunk;
    if (this.#pieceBytes > 0) {
      this.#pieces.push(chunk);
      this.#pieceBytes += chunk.length;
      if (this.#pieceBytes < this.#wantedBytes) return;
      bytes = Buffer.concat(this.#pieces);
    }
    const at = this.#readWholeFrames(bytes);
    this.#pieceBytes = bytes.length - at;
    if (this.#pieceBytes > 0) this.#pieces = [bytes.subarray(at)];
    else this.#pieces.length = 0;
  }

  /** Returns the position of the first incomplete frame, and sets `#wantedBytes` to its size. */
  #readWholeFrames(bytes: Buffer): number {
    const frame = this.#frame;
    for (let at = 0; ; at += this.#wantedBytes) {
      this.#wantedBytes = FRAME_HEADER_BYTES;
      if (at + FRAME_HEADER_BYTES > bytes.length) return at;
      const length = bytes.readUInt32BE(at) >>> 8;
      if (length > this.#maxFrameBytes)
        throw new ConnectionError(
          HTTP2_ERROR.frameSize,
          `an HTTP/2 frame of ${length} bytes; the limit is ${this.#maxFrameBytes}`,
        );
      this.#wantedBytes += length;
      if (at + this.#wantedBytes > bytes.length) return at;
      frame.type = bytes[at + 3] as number;
      frame.flags = bytes[at + 4] as number;
      frame.streamId = bytes.readInt32BE(at + 5) & MAX_31_BITS;
      frame.bytes = bytes;
      frame.start = at + FRAME_HEADER_BYTES;
      frame.end = frame.start + length;
      this.#onFrame(frame);
    }
  }
}

/**
 * Narrows the payload of a DATA, HEADERS or PUSH_PROMISE frame to its content.
 * @param skippedBytes further bytes that come before the content
 * @throws ConnectionError
 */
export function removePadding(frame: Http2Frame, skippedBytes: number): void {
  if ((frame.flags & FLAG.padded) !== 0) frame.end -= frame.bytes[frame.start++] ?? 0;
  frame.start += skippedBytes;
  if (frame.start > frame.end) throw new ConnectionError(HTTP2_ERROR.protocol, 'a frame that is shorter than its padding');
}
