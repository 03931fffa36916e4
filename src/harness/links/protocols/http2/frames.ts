// The HTTP/2 frames that a link reads, and the few that it sends itself. Source: RFC 9113, sections 4 and 6.

import { FrameParser } from '../../../../runtime/http2/frame-parser.ts';
import type { HpackEncoder } from '../../../../runtime/http2/hpack-encoder.ts';
import {
  DEFAULT_FRAME_BYTES,
  FLAG,
  FRAME,
  FRAME_HEADER_BYTES,
  MAX_31_BITS,
  MAX_FRAME_BYTES,
} from '../../../../runtime/http2/numbers.ts';
import type { Header } from '../../recorder/request-traits.ts';

export const NO_BYTES: Buffer = Buffer.alloc(0);

/** A frame. A frame with headers includes its CONTINUATION frames, because no other frame may come between them. */
export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  /** The frame as it was sent. */
  readonly bytes: Buffer;
  /** The payload without its padding and its header block. */
  readonly payload: Buffer;
  /** The decoded block of HEADERS or PUSH_PROMISE. */
  readonly headers: readonly Header[] | undefined;
}

export interface HeaderFrame extends Omit<Frame, 'bytes'> {
  readonly headers: readonly Header[];
}

/** Whether the bytes are whole frames, or none. */
export function endsWithWholeFrame(bytes: Buffer): boolean {
  let lastEnd = 0;
  new FrameParser(({ end }) => (lastEnd = end), MAX_FRAME_BYTES).read(bytes);
  return lastEnd === bytes.length;
}

export function endsStream({ type, flags }: Frame): boolean {
  return (type === FRAME.data || type === FRAME.headers) && (flags & FLAG.endStream) !== 0;
}

/** Returns the bytes of a DATA frame that count for flow control. Padding counts too. */
export function flowControlledBytes({ type, bytes }: Frame): number {
  return type === FRAME.data ? bytes.length - FRAME_HEADER_BYTES : 0;
}

/** Returns the promised stream of PUSH_PROMISE, or the last stream of GOAWAY. */
export function namedStreamId({ payload }: Frame): number {
  return payload.length < 4 ? 0 : payload.readUInt32BE(0) & MAX_31_BITS;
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
