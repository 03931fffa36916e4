// Joins a HEADERS frame and its CONTINUATION frames, and decodes the block. Source: RFC 9113, sections 4.3, 6.2 and 6.10.

import { type Http2Frame, removePadding } from './frame-parser.ts';
import type { HeaderField } from './header-table.ts';
import { DEFAULT_HEADER_LIMITS, type HeaderLimits, headersTooLarge, HpackDecoder } from './hpack-decoder.ts';
import { FLAG, FRAME, FRAME_HEADER_BYTES, HTTP2_ERROR } from './numbers.ts';
import { ConnectionError } from './connection-error.ts';

const PRIORITY_BYTES = 5;

interface PartialBlock {
  readonly streamId: number;
  readonly endsStream: boolean;
  readonly pieces: Buffer[];
  /** The size of its frames with their headers, so that empty frames cannot follow without end. */
  bytes: number;
}

/** Returns the size of the priority in a HEADERS frame. */
export function priorityBytes({ flags }: Http2Frame): number {
  return (flags & FLAG.priority) === 0 ? 0 : PRIORITY_BYTES;
}

export class HeaderBlocks {
  readonly #decoder: HpackDecoder;
  readonly #maxBytes: number;
  readonly #onBlock: (streamId: number, fields: HeaderField[], endsStream: boolean) => void;
  #partial: PartialBlock | undefined = undefined;

  constructor(
    onBlock: (streamId: number, fields: HeaderField[], endsStream: boolean) => void,
    limits: HeaderLimits = DEFAULT_HEADER_LIMITS,
  ) {
    this.#decoder = new HpackDecoder(limits);
    this.#maxBytes = limits.maxHeaderBytes;
    this.#onBlock = onBlock;
  }

  /** Whether the next frame must be a CONTINUATION. */
  get isWithinBlock(): boolean {
    return this.#partial !== undefined;
  }

  /**
   * Reads the first frame of a block, and narrows its payload to the block.
   * @param prefixBytes size of the frame's fields before the block, without the length of its padding
   * @throws ConnectionError
   */
  begin(frame: Http2Frame, prefixBytes = priorityBytes(frame)): void {
    removePadding(frame, prefixBytes);
    const { flags, streamId, bytes, start, end } = frame;
    const endsStream = (flags & FLAG.endStream) !== 0;
    if ((flags & FLAG.endHeaders) !== 0) this.#onBlock(streamId, this.#decoder.decode(bytes, start, end), endsStream);
    else this.#partial = { streamId, endsStream, pieces: [bytes.subarray(start, end)], bytes: end - start };
  }

  /** @throws ConnectionError */
  continue({ type, flags, streamId, bytes, start, end }: Http2Frame): void {
    const partial = this.#partial;
    if (partial === undefined) throw new ConnectionError(HTTP2_ERROR.protocol, 'a CONTINUATION frame without a header block');
    if (type !== FRAME.continuation || streamId !== partial.streamId)
      throw new ConnectionError(HTTP2_ERROR.protocol, 'another frame inside a header block');
    partial.pieces.push(bytes.subarray(start, end));
    partial.bytes += FRAME_HEADER_BYTES + end - start;
    if (partial.bytes > this.#maxBytes) throw headersTooLarge(this.#maxBytes);
    if ((flags & FLAG.endHeaders) === 0) return;
    this.#partial = undefined;
    const block = Buffer.concat(partial.pieces);
    this.#onBlock(streamId, this.#decoder.decode(block, 0, block.length), partial.endsStream);
  }
}
