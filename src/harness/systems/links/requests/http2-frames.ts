// Divides a stream of HTTP/2 into frames (RFC 9113, section 4), and encodes the few frames that a link sends itself.

import { DEFAULT_FRAME_BYTES, FLAG, FRAME, FRAME_HEADER_BYTES, MAX_31_BITS } from '../../../../runtime/http2/numbers.ts';
import type { Header } from './request-traits.ts';
import { MAX_HEADER_BYTES } from './reader.ts';

export const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';

const PRIORITY_BYTES = 5;

/** A frame. A frame with headers includes its CONTINUATION frames, because no other frame may come between them. */
export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  /** The frame as it was sent. */
  readonly bytes: Buffer;
  readonly payload: Buffer;
}

export class FrameSplitter {
  #chunks: Buffer[] = [];
  #length = 0;
  /** The next frame is known to need this many bytes. */
  #neededBytes = FRAME_HEADER_BYTES;
  /** Set if the headers of a frame exceed `MAX_HEADER_BYTES`. No further frames are returned. */
  isOverLimit = false;

  push(bytes: Buffer): void {
    this.#chunks.push(bytes);
    this.#length += bytes.length;
  }

  /** Removes and returns the next frame, if it is complete. */
  next(): Frame | undefined {
    if (this.#length < this.#neededBytes || this.isOverLimit) return undefined;
    const all = this.takeRest();
    const payloads: Buffer[] = [];
    let end = 0;
    for (let isLast = false; !isLast;) {
      const start = end;
      end += FRAME_HEADER_BYTES + (all.length < start + FRAME_HEADER_BYTES ? 0 : all.readUIntBE(start, 3));
      this.isOverLimit = start > MAX_HEADER_BYTES;
      if (all.length < end || this.isOverLimit) {
        this.push(all);
        this.#neededBytes = end;
        return undefined;
      }
      payloads.push(all.subarray(start + FRAME_HEADER_BYTES, end));
      const hasHeaders = all[3] === FRAME.headers || all[3] === FRAME.pushPromise;
      isLast = !hasHeaders || (all.readUInt8(start + 4) & FLAG.endHeaders) !== 0;
    }
    if (end < all.length) this.push(all.subarray(end));
    const [type, flags, streamId] = [all.readUInt8(3), all.readUInt8(4), all.readUInt32BE(5) & MAX_31_BITS];
    payloads[0] = withoutPadding(payloads[0] as Buffer, type, flags);
    return { type, flags, streamId, bytes: all.subarray(0, end), payload: join(payloads) };
  }

  /** Removes and returns all bytes that wait. */
  takeRest(): Buffer {
    const rest = join(this.#chunks);
    [this.#chunks, this.#length, this.#neededBytes] = [[], 0, FRAME_HEADER_BYTES];
    return rest;
  }
}

function join(buffers: readonly Buffer[]): Buffer {
  return buffers.length === 1 ? (buffers[0] as Buffer) : Buffer.concat(buffers);
}

/** Removes the padding and the priority, so that only the data or the header block remains. */
function withoutPadding(payload: Buffer, type: number, flags: number): Buffer {
  if (type !== FRAME.data && type !== FRAME.headers) return payload;
  const unpadded = flags & FLAG.padded ? payload.subarray(1, Math.max(1, payload.length - (payload[0] ?? 0))) : payload;
  return type === FRAME.headers && flags & FLAG.priority ? unpadded.subarray(PRIORITY_BYTES) : unpadded;
}

/** Whether the bytes are whole frames, or none. */
export function endsWithWholeFrame(bytes: Buffer): boolean {
  const splitter = new FrameSplitter();
  splitter.push(bytes);
  while (splitter.next() !== undefined);
  return splitter.takeRest().length === 0;
}

export function endsStream({ type, flags }: Frame): boolean {
  return (type === FRAME.data || type === FRAME.headers) && (flags & FLAG.endStream) !== 0;
}

/** Returns the bytes of a DATA frame that count for flow control. Padding counts too. */
export function flowControlledBytes({ type, bytes }: Frame): number {
  return type === FRAME.data ? bytes.length - FRAME_HEADER_BYTES : 0;
}

/** Returns the value of SETTINGS_HEADER_TABLE_SIZE, if the frame sets it. */
export function headerTableSize({ type, payload }: Frame): number | undefined {
  for (let at = 0; type === FRAME.settings && at + 6 <= payload.length; at += 6)
    if (payload.readUInt16BE(at) === 1) return payload.readUInt32BE(at + 2);
  return undefined;
}

export function encodeFrame(type: number, flags: number, streamId: number, payload: Buffer = Buffer.alloc(0)): Buffer {
  const head = Buffer.from([0, 0, 0, type, flags, 0, 0, 0, 0]);
  head.writeUIntBE(payload.length, 0, 3);
  head.writeUInt32BE(streamId, 5);
  return Buffer.concat([head, payload]);
}

/** Encodes RST_STREAM or WINDOW_UPDATE, whose payload is one number. */
export function encodeNumberFrame(type: number, streamId: number, value: number): Buffer {
  const payload = Buffer.alloc(4);
  payload.writeUInt32BE(value);
  return encodeFrame(type, 0, streamId, payload);
}

/** Encodes a HEADERS frame, and the CONTINUATION frames that a large block needs. */
export function encodeHeadersFrame(streamId: number, block: Buffer, isLast: boolean): Buffer {
  const count = Math.max(1, Math.ceil(block.length / DEFAULT_FRAME_BYTES));
  const frames = Array.from({ length: count }, (_, at) => {
    const flags = (at === 0 && isLast ? FLAG.endStream : 0) | (at === count - 1 ? FLAG.endHeaders : 0);
    const payload = block.subarray(at * DEFAULT_FRAME_BYTES, (at + 1) * DEFAULT_FRAME_BYTES);
    return encodeFrame(at === 0 ? FRAME.headers : FRAME.continuation, flags, streamId, payload);
  });
  return Buffer.concat(frames);
}

/**
 * Encodes headers as literals without indexing (RFC 7541, section 6.2.2), which leave the receiver's table as it is.
 * @param tableSize a new size for the receiver's table, which is announced first
 */
export function encodeHeaderBlock(headers: readonly Header[], tableSize?: number): Buffer {
  const text = (value: string): Buffer[] => [encodeInteger(value.length, 7, 0), Buffer.from(value, 'latin1')];
  return Buffer.concat([
    ...(tableSize === undefined ? [] : [encodeInteger(tableSize, 5, 0x20)]),
    ...headers.flatMap(([name, value]) => [Buffer.from([0]), ...text(name), ...text(value)]),
  ]);
}

/** RFC 7541, section 5.1. */
function encodeInteger(value: number, prefixBits: number, pattern: number): Buffer {
  const limit = 2 ** prefixBits - 1;
  if (value < limit) return Buffer.from([pattern | value]);
  const bytes = [pattern | limit];
  let rest = value - limit;
  for (; rest >= 128; rest >>>= 7) bytes.push((rest & 127) | 128);
  return Buffer.from([...bytes, rest]);
}
