// Writes protobuf's wire format (protobuf.dev/programming-guides/encoding) in one pass.

const WIRE = { varint: 0, fixed64: 1, delimited: 2, fixed32: 5 } as const;
const WORD = 2 ** 32;
/** Room for a tag and a number. */
const FIELD_BYTES = 16;

/** Cache of encoded strings. Most strings repeat: names of attributes and spans, and a few values. */
const encodedTexts = new Map<string, Uint8Array>();
const MAX_TEXTS = 1_024;
const LONGEST_TEXT = 256;

function utf8Of(text: string): Uint8Array {
  let bytes = encodedTexts.get(text);
  if (bytes !== undefined) return bytes;
  bytes = new TextEncoder().encode(text);
  if (encodedTexts.size >= MAX_TEXTS) encodedTexts.clear();
  if (text.length <= LONGEST_TEXT) encodedTexts.set(text, bytes);
  return bytes;
}

const digitOf = (code: number) => (code & 15) + 9 * (code >> 6);

/** Each method takes the number of a field, and then its value. */
export class ProtobufWriter {
  #bytes: Buffer;
  #at = 0;
  /** Where the content of each open message starts. */
  readonly #open: number[] = [];

  constructor(expectedBytes: number) {
    this.#bytes = Buffer.allocUnsafe(expectedBytes);
  }

  /** Opens a nested message, and reserves one byte for its length. `end` makes more room if the length needs it. */
  begin(field: number): this {
    this.#tag(field, WIRE.delimited, 0);
    this.#open.push(++this.#at);
    return this;
  }

  end(): this {
    const start = this.#open.pop() as number;
    const length = this.#at - start;
    if (length >= 0x80) {
      const furtherBytes = Math.floor((31 - Math.clz32(length)) / 7);
      this.#reserve(furtherBytes);
      this.#bytes.copyWithin(start + furtherBytes, start, this.#at);
    }
    this.#at = start - 1;
    this.#varint(length);
    this.#at += length;
    return this;
  }

  text(field: number, text: string): this {
    const bytes = utf8Of(text);
    this.#tag(field, WIRE.delimited, bytes.length);
    this.#varint(bytes.length);
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
    return this;
  }

  /** Writes the bytes that pairs of hexadecimal digits stand for. */
  hex(field: number, digits: string): this {
    this.#tag(field, WIRE.delimited, digits.length);
    this.#varint(digits.length >> 1);
    for (let at = 1; at < digits.length; at += 2)
      this.#bytes[this.#at++] = (digitOf(digits.charCodeAt(at - 1)) << 4) | digitOf(digits.charCodeAt(at));
    return this;
  }

  /** Writes a safe integer as int64. */
  integer(field: number, value: number): this {
    this.#tag(field, WIRE.varint, 0);
    if (value >= 0) this.#varint(value);
    else {
      for (let shift = 0n; shift < 63n; shift += 7n) this.#bytes[this.#at++] = Number((BigInt(value) >> shift) & 0x7fn) | 0x80;
      this.#bytes[this.#at++] = 1;
    }
    return this;
  }

  double(field: number, value: number): this {
    this.#tag(field, WIRE.fixed64, 0);
    this.#at = this.#bytes.writeDoubleLE(value, this.#at);
    return this;
  }

  fixed32(field: number, value: number): this {
    this.#tag(field, WIRE.fixed32, 0);
    this.#word(value);
    return this;
  }

  /** Writes a safe integer that is not negative. */
  fixed64(field: number, value: number): this {
    this.#tag(field, WIRE.fixed64, 0);
    this.#twoWords(value);
    return this;
  }

  /** Writes 64 bits that no number can hold, such as those of a particular NaN. */
  words(field: number, low: number, high: number): this {
    this.#tag(field, WIRE.fixed64, 0);
    this.#word(low);
    this.#word(high);
    return this;
  }

  packedFixed64(field: number, values: readonly number[]): this {
    this.begin(field).#reserve(8 * values.length);
    for (const value of values) this.#twoWords(value);
    return this.end();
  }

  packedDoubles(field: number, values: readonly number[]): this {
    this.begin(field).#reserve(8 * values.length);
    for (const value of values) this.#at = this.#bytes.writeDoubleLE(value, this.#at);
    return this.end();
  }

  /** Writes whole microseconds as a fixed64 of nanoseconds, which a double could not hold. */
  nanoseconds(field: number, us: number): this {
    this.#tag(field, WIRE.fixed64, 0);
    const low = (us >>> 0) * 1_000;
    this.#word(low);
    this.#word(Math.floor(us / WORD) * 1_000 + Math.floor(low / WORD));
    return this;
  }

  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#at);
  }

  #tag(field: number, wireType: number, contentBytes: number): void {
    this.#reserve(FIELD_BYTES + contentBytes);
    this.#varint((field << 3) | wireType);
  }

  #varint(value: number): void {
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.#bytes[this.#at++] = (rest & 0x7f) | 0x80;
    this.#bytes[this.#at++] = rest;
  }

  /** Writes the lowest 32 bits. */
  #word(value: number): void {
    for (let shift = 0; shift < 32; shift += 8) this.#bytes[this.#at++] = value >>> shift;
  }

  #twoWords(value: number): void {
    this.#word(value);
    this.#word(Math.floor(value / WORD));
  }

  #reserve(bytes: number): void {
    if (this.#at + bytes > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * (this.#at + bytes));
  }
}
