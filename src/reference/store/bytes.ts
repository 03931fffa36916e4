// The binary encoding of commands, results and log frames. Each value has exactly one encoding, so
// equal values have equal bytes on every replica.

import { isUtf8 } from 'node:buffer';
import { assert, AssertionError } from '../../runtime/assert.ts';

/** Integers are numbers if a double holds them exactly, otherwise bigints (64 bits, signed). */
export type SqlValue = null | number | bigint | string | Uint8Array;

/** The bytes are damaged, cut short, or from another version. */
export class BytesError extends Error {
  override readonly name = 'BytesError';
  readonly code = 'bad-bytes';
}

const TAG = { null: 0, naturalNumber: 1, negativeNumber: 2, int64: 3, float64: 4, text: 5, blob: 6 } as const;

const INT64_MIN = -(2n ** 63n);
const INT64_MAX = 2n ** 63n - 1n;

/** Returns why SQL cannot store the value, or undefined. */
export function problemOfValue(value: SqlValue): string | undefined {
  if (typeof value === 'number' && Number.isNaN(value)) return 'is NaN, which SQL cannot store: pass null';
  if (typeof value === 'bigint' && (value < INT64_MIN || value > INT64_MAX))
    return `is ${value}, beyond the 64 bits of an SQL integer`;
  return undefined;
}

/** Appends to a growing buffer. `reset()` keeps its memory. */
export class ByteWriter {
  #buffer: Buffer;
  #length = 0;

  /** @param initialBytes size of the first allocation, >= 16 */
  constructor(initialBytes = 256) {
    assert(initialBytes >= 16, `a writer starts with at least 16 bytes, not ${initialBytes}`);
    this.#buffer = Buffer.allocUnsafe(initialBytes);
  }

  get length(): number {
    return this.#length;
  }

  reset(): void {
    this.#length = 0;
  }

  finish(): Uint8Array {
    const copy = new Uint8Array(this.#length);
    copy.set(this.#buffer.subarray(0, this.#length));
    return copy;
  }

  /** Like `finish`, but without a copy. Valid until the next write or reset. */
  view(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  /** Whether exactly these bytes were written. */
  holds(bytes: Uint8Array): boolean {
    if (bytes.length !== this.#length) return false;
    for (let at = 0; at < bytes.length; at++) if (bytes[at] !== this.#buffer[at]) return false;
    return true;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#length++] = value;
  }

  /** Four bytes, little-endian, 0 to 2^32 - 1. */
  uint32(value: number): void {
    this.#reserve(4);
    this.#length = this.#buffer.writeUInt32LE(value, this.#length);
  }

  /** Eight bytes, little-endian, 0 to 2^53 - 1. */
  uint64(value: number): void {
    this.uint32(value >>> 0);
    this.uint32(Math.floor(value / 2 ** 32));
  }

  /** Overwrites four earlier bytes, for a length that is known only at the end. */
  setUint32(offset: number, value: number): void {
    assert(offset + 4 <= this.#length, `offset ${offset} was not written yet`);
    this.#buffer.writeUInt32LE(value, offset);
  }

  /** 0 to 2^53 - 1 in LEB128: seven bits per byte, least significant first. */
  varint(value: number): void {
    // Not assert(), which would build its message for every number.
    if (!Number.isSafeInteger(value) || value < 0)
      throw new AssertionError(`a varint must be an integer from 0 to 2^53 - 1, not ${value}`);
    this.#reserve(8);
    let rest = value;
    while (rest >= 0x80) {
      this.#buffer[this.#length++] = (rest & 0x7f) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#buffer[this.#length++] = rest;
  }

  text(value: string): void {
    // A code unit takes at most three bytes, so the length of a short text fits in one byte.
    if (value.length * 3 < 0x80) {
      this.#reserve(1 + value.length * 3);
      const bytes = this.#buffer.write(value, this.#length + 1, 'utf8');
      this.#buffer[this.#length] = bytes;
      this.#length += 1 + bytes;
      return;
    }
    const bytes = Buffer.byteLength(value, 'utf8');
    this.varint(bytes);
    this.#reserve(bytes);
    this.#length += this.#buffer.write(value, this.#length, 'utf8');
  }

  blob(value: Uint8Array): void {
    this.varint(value.length);
    this.bytes(value);
  }

  /** Like `blob`, but without the length. */
  bytes(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
  }

  /** Callers check the value with `problemOfValue` first. */
  value(value: SqlValue): void {
    if (value === null) this.byte(TAG.null);
    else if (typeof value === 'string') {
      this.byte(TAG.text);
      this.text(value);
    } else if (typeof value === 'object') {
      this.byte(TAG.blob);
      this.blob(value);
    } else if (typeof value === 'bigint') {
      const asNumber = Number(value);
      if (Number.isSafeInteger(asNumber)) this.#number(asNumber);
      else {
        this.#reserve(9);
        this.#buffer[this.#length] = TAG.int64;
        this.#length = this.#buffer.writeBigInt64LE(value, this.#length + 1);
      }
    } else this.#number(value);
  }

  #number(value: number): void {
    if (Number.isSafeInteger(value) && !Object.is(value, -0)) {
      this.byte(value < 0 ? TAG.negativeNumber : TAG.naturalNumber);
      this.varint(value < 0 ? -1 - value : value);
      return;
    }
    assert(!Number.isNaN(value), 'NaN is refused before it is written');
    this.#reserve(9);
    this.#buffer[this.#length] = TAG.float64;
    this.#length = this.#buffer.writeDoubleLE(value, this.#length + 1);
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafe(Math.max(needed, this.#buffer.length * 2));
    this.#buffer.copy(larger, 0, 0, this.#length);
    this.#buffer = larger;
  }
}

/** Reads what a ByteWriter wrote. Methods throw BytesError for malformed bytes. Blobs are views. */
export class ByteReader {
  readonly #buffer: Buffer;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  get offset(): number {
    return this.#offset;
  }

  get atEnd(): boolean {
    return this.#offset === this.#buffer.length;
  }

  /** Throws unless everything was read. */
  end(): void {
    if (!this.atEnd)
      throw new BytesError(`the data has ${this.#buffer.length - this.#offset} bytes too many at offset ${this.#offset}`);
  }

  byte(): number {
    return this.#buffer[this.#take(1)] as number;
  }

  uint32(): number {
    return this.#buffer.readUInt32LE(this.#take(4));
  }

  varint(): number {
    let value = 0;
    let scale = 1;
    for (;;) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (byte === 0 && scale > 1)
          throw new BytesError(`the number before offset ${this.#offset} is encoded with more bytes than needed`);
        if (value > Number.MAX_SAFE_INTEGER) throw new BytesError(`the number before offset ${this.#offset} is beyond 2^53`);
        return value;
      }
      scale *= 0x80;
      if (scale > 2 ** 49) throw new BytesError(`the number before offset ${this.#offset} is beyond 2^53`);
    }
  }

  /**
   * Reads the length of a list. Each item takes at least one byte, so a length above the remaining bytes is refused. Callers can
   * therefore safely allocate a list of that length.
   */
  count(): number {
    const count = this.varint();
    if (count > this.#buffer.length - this.#offset)
      throw new BytesError(
        `the list at offset ${this.#offset} declares ${count} items, but the remaining data is too short for them`,
      );
    return count;
  }

  /** Reads a number of items, then the items. Several times as fast as `Array.from`. */
  list<T>(item: () => T): T[] {
    const items: T[] = [];
    for (let left = this.count(); left > 0; left--) items.push(item());
    return items;
  }

  text(): string {
    const length = this.varint();
    const start = this.#take(length);
    const end = start + length;
    const text = this.#buffer.toString('utf8', start, end);
    // Decoding turns invalid UTF-8 into U+FFFD. Valid text may contain that character too, so check the bytes.
    if (text.includes('\uFFFD') && !isUtf8(this.#buffer.subarray(start, end)))
      throw new BytesError(`the text at offset ${start} is not UTF-8`);
    return text;
  }

  blob(): Uint8Array {
    const length = this.varint();
    const start = this.#take(length);
    return new Uint8Array(this.#buffer.buffer, this.#buffer.byteOffset + start, length);
  }

  value(): SqlValue {
    const tag = this.byte();
    switch (tag) {
      case TAG.null:
        return null;
      case TAG.naturalNumber:
        return this.varint();
      case TAG.negativeNumber: {
        const value = -1 - this.varint();
        if (!Number.isSafeInteger(value)) throw new BytesError(`the number before offset ${this.#offset} is beyond -2^53`);
        return value;
      }
      case TAG.int64: {
        const value = this.#buffer.readBigInt64LE(this.#take(8));
        if (Number.isSafeInteger(Number(value)))
          throw new BytesError(`the integer ${value} is encoded as an int64, but must be a varint because it is below 2^53`);
        return value;
      }
      case TAG.float64: {
        const value = this.#buffer.readDoubleLE(this.#take(8));
        const plainInteger = Number.isSafeInteger(value) && !Object.is(value, -0);
        if (plainInteger || Number.isNaN(value))
          throw new BytesError(
            `the value ${value} has an invalid encoding: a float64 must not hold NaN or an integer below 2^53`,
          );
        return value;
      }
      case TAG.text:
        return this.text();
      case TAG.blob:
        return this.blob();
      default:
        throw new BytesError(`the value at offset ${this.#offset - 1} has the unknown type tag ${tag}`);
    }
  }

  #take(bytes: number): number {
    const start = this.#offset;
    if (start + bytes > this.#buffer.length)
      throw new BytesError(`the data ends at offset ${this.#buffer.length}, in the middle of a value`);
    this.#offset = start + bytes;
    return start;
  }
}
