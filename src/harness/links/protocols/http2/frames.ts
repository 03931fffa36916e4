// The HTTP/2 frames that a link reads, and the few that it sends itself. Source: RFC 9113, sections 4 and 6.

import { FrameParser, type Http2Frame, removePadding } from '../../../../runtime/http2/frame-parser.ts';
import { HeaderBlocks, priorityBytes } from '../../../../runtime/http2/header-blocks.ts';
import type { HeaderField } from '../../../../runtime/http2/header-table.ts';
import type { HpackEncoder } from '../../../../runtime/http2/hpack-encoder.ts';
import {
  DEFAULT_FRAME_BYTES,
  FLAG,
  FRAME,
  FRAME_HEADER_BYTES,
  MAX_31_BITS,
  MAX_FRAME_BYTES,
} from '../../../../runtime/http2/numbers.ts';
import { MAX_HEADER_BYTES } from '../http-labels.ts';
import { NO_BYTES } from '../stream-editor.ts';

/** The link must accept every table size that the real receiver may allow. */
const HEADER_LIMITS = { maxHeaderBytes: MAX_HEADER_BYTES, maxTableBytes: 1 << 24 };
const PROMISED_ID_BYTES = 4;

/** A frame with its CONTINUATION frames. The payload has neither the padding nor the header block. */
export interface Frame extends Http2Frame {
  /** The size in which it was sent. */
  size: number;
  /** The decoded block of HEADERS or PUSH_PROMISE. */
  headers: readonly HeaderField[] | undefined;
}

export interface HeaderFrame extends Pick<Frame, 'type' | 'flags' | 'streamId'> {
  readonly payload: Buffer;
  readonly headers: readonly (readonly [name: string, value: string])[];
}

/** Returns a function that reads the chunks of one direction. It throws ConnectionError. */
export function createFrameReader(prefaceBytes: number, onFrame: (frame: Frame) => void): (chunk: Buffer) => void {
  let missingBytes = prefaceBytes;
  let frame: Frame;
  const blocks = new HeaderBlocks((_id, fields) => (frame.headers = fields), HEADER_LIMITS);
  const parser = new FrameParser((part) => {
    const { type, flags, streamId, bytes, start, end } = part;
    const size = FRAME_HEADER_BYTES + end - start;
    if (blocks.isWithinBlock || type === FRAME.continuation) {
      blocks.continue(part);
      frame.size += size;
    } else frame = { type, flags, streamId, bytes, start, end, size, headers: undefined };
    if (type === FRAME.data) removePadding(frame, 0);
    else if (type === FRAME.headers || type === FRAME.pushPromise) {
      const prefixBytes = type === FRAME.headers ? priorityBytes(part) : PROMISED_ID_BYTES;
      blocks.begin(part, prefixBytes);
      frame.start = (frame.end = part.start) - prefixBytes;
    }
    if (!blocks.isWithinBlock) onFrame(frame);
  }, MAX_FRAME_BYTES);
  return (chunk) => {
    const skipped = Math.min(missingBytes, chunk.length);
    missingBytes -= skipped;
    parser.read(skipped === 0 ? chunk : chunk.subarray(skipped));
  };
}

export function readPayload({ bytes, start, end }: Frame): Buffer {
  return bytes.subarray(start, end);
}

export function endsStream({ type, flags }: Frame): boolean {
  return (type === FRAME.data || type === FRAME.headers) && (flags & FLAG.endStream) !== 0;
}

/** Returns the bytes of a DATA frame that count for flow control. Padding counts too. */
export function flowControlledBytes({ type, size }: Frame): number {
  return type === FRAME.data ? size - FRAME_HEADER_BYTES : 0;
}

/** Returns the promised stream of PUSH_PROMISE, or the last stream of GOAWAY. */
export function namedStreamId({ bytes, start, end }: Frame): number {
  return end - start < 4 ? 0 : bytes.readUInt32BE(start) & MAX_31_BITS;
}

export function encodeFrame(type: number, flags: number, streamId: number, payload: Buffer = NO_BYTES): Buffer {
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

/** Encodes HEADERS or PUSH_PROMISE without padding, and the CONTINUATION frames that a large block needs. */
export function encodeHeaderFrames({ type, flags, streamId, payload, headers }: HeaderFrame, encoder: HpackEncoder): Buffer {
  encoder.begin();
  for (const [name, value] of headers) encoder.add(name, value);
  const whole = Buffer.concat([payload, encoder.block.subarray(0, encoder.length)]);
  const count = Math.max(1, Math.ceil(whole.length / DEFAULT_FRAME_BYTES));
  const frames = Array.from({ length: count }, (_, at) => {
    const ownFlags = (at === 0 ? flags & (FLAG.endStream | FLAG.priority) : 0) | (at === count - 1 ? FLAG.endHeaders : 0);
    const piece = whole.subarray(at * DEFAULT_FRAME_BYTES, (at + 1) * DEFAULT_FRAME_BYTES);
    return encodeFrame(at === 0 ? type : FRAME.continuation, ownFlags, streamId, piece);
  });
  return Buffer.concat(frames);
}
