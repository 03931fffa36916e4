// Writes and reads HdrHistogram's compressed V2 encoding. The library builds and scans an array of all buckets for each histogram,
// which is too slow for a run with thousands of routes. It also loads its own zlib and a WebAssembly module.

import { deflateSync, inflateSync } from 'node:zlib';

const COOKIE = 0x1c849313;
const COMPRESSED_COOKIE = 0x1c849314;
const HEADER_BYTES = 40;
const SIGNIFICANT_DIGITS = 3;

/**
 * Returns the base64 text of a histogram whose lowest value is 1.
 * @param counts the buckets that have samples, in ascending order
 * @param highest a value that no sample exceeds
 */
export function encodeHistogram(counts: Iterable<readonly [bucket: number, count: number]>, highest: number): string {
  const payload: number[] = [];
  let next = 0;
  for (const [bucket, count] of counts) {
    // A negative number stands for that many empty buckets.
    if (bucket > next) appendZigZag(payload, bucket - next === 1 ? 0 : next - bucket);
    appendZigZag(payload, count);
    next = bucket + 1;
  }
  const plain = Buffer.alloc(HEADER_BYTES + payload.length);
  plain.writeInt32BE(COOKIE, 0);
  plain.writeInt32BE(payload.length, 4);
  // The index offset here and the conversion ratio below are written as hdr-histogram-js writes them.
  plain.writeInt32BE(1, 8);
  plain.writeInt32BE(SIGNIFICANT_DIGITS, 12);
  plain.writeBigInt64BE(1n, 16);
  plain.writeBigInt64BE(BigInt(highest), 24);
  plain.writeBigInt64BE(1n, 32);
  plain.set(payload, HEADER_BYTES);
  // The default buffers of zlib take longer to set up than a small histogram takes to compress.
  const compressed = deflateSync(plain, { memLevel: 4, chunkSize: 1_024 });
  const frame = Buffer.alloc(8);
  frame.writeInt32BE(COMPRESSED_COOKIE, 0);
  frame.writeInt32BE(compressed.length, 4);
  return Buffer.concat([frame, compressed]).toString('base64');
}

/** Appends a whole number in ZigZag LEB128. Counts may exceed 32 bits, so this uses no shifts. */
function appendZigZag(bytes: number[], value: number): void {
  let rest = value < 0 ? -2 * value - 1 : 2 * value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push(128 + (rest % 128));
  bytes.push(rest);
}

/**
 * Reverses `encodeHistogram`, and returns the buckets that have samples.
 * @throws Error if the text is damaged, or if its buckets have another size
 */
export function decodeHistogram(text: string): [bucket: number, count: number][] {
  const frame = Buffer.from(text, 'base64');
  if (frame.readInt32BE(0) !== COMPRESSED_COOKIE) throw new Error('the compressed header is missing');
  const plain = inflateSync(frame.subarray(8));
  if (plain.readInt32BE(0) !== COOKIE) throw new Error('the header is missing');
  if (plain.readInt32BE(12) !== SIGNIFICANT_DIGITS || plain.readBigInt64BE(16) !== 1n)
    throw new Error(`the histogram must have ${SIGNIFICANT_DIGITS} significant digits, and 1 as its lowest value`);
  const counts: [number, number][] = [];
  let bucket = 0;
  for (const value of readZigZags(plain, HEADER_BYTES, HEADER_BYTES + plain.readInt32BE(4))) {
    if (value > 0) counts.push([bucket, value]);
    bucket += value < 0 ? -value : 1;
  }
  return counts;
}

/** Reverses `appendZigZag`. Throws RangeError if the bytes end too early. */
function* readZigZags(bytes: Buffer, start: number, end: number): Generator<number> {
  for (let at = start; at < end;) {
    let value = 0;
    for (let weight = 1, byte = 128; byte >= 128; weight *= 128) {
      byte = bytes.readUInt8(at++);
      value += (byte % 128) * weight;
    }
    yield value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }
}
