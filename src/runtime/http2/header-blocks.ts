// Joins a HEADERS frame and its CONTINUATION frames, and decodes the block. Source: RFC 9113, sections 4.3, 6.2 and 6.10.

import { type Http2Frame, removePadding } from './frame-parser.ts';
import type { HeaderField } from './header-table.ts';
import { headersTooLarge, HpackDecoder, MAX_HEADER_BYTES } from './hpack-decoder.ts';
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

export class HeaderBlocks {
  readonly #decoder = new HpackDecoder();
  readonly #onBlock: (streamId: number, fields: HeaderField[], endsStream: boolean) => void;
  #partial: PartialBlock | undefined = undefined;

  constructor(onBlock: (streamId: number, fields: HeaderField[], endsStream: boolean) => void) {
    this.#onBlock = onBlock;
  }

  /** Whether the next frame must be a CONTINUATION. */
  get isWithinBlock(): boolean {
    return this.#partial !== undefined;
  }

  /** @throws ConnectionError */
  begin(frame: Http2Frame): void {
    removePadding(frame, (frame.flags & FLAG.priority) === 0 ? 0 : PRIORITY_BYTES);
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
    if (partial.bytes > MAX_HEADER_BYTES) throw headersTooLarge();
    if ((flags & FLAG.endHeaders) === 0) return;
    this.#partial = undefined;
    const block = Buffer.concat(partial.pieces);
    this.#onBlock(streamId, this.#decoder.decode(block, 0, block.length), partial.endsStream);
  }
}
