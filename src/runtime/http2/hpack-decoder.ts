// Decodes the header blocks of one connection. Source: RFC 7541, sections 5 and 6.
// The packages for HPACK are unmaintained, and put no limit on a decoded header list.

import { DEFAULT_TABLE_BYTES, DynamicTable, type HeaderField, sizeOfField } from './header-table.ts';
import { decodeHuffman } from './huffman.ts';
import { HTTP2_ERROR } from './numbers.ts';
import { ConnectionError } from './connection-error.ts';

export interface HeaderLimits {
  /** Limit for the headers or trailers of one message, both as sent and decoded. */
  readonly maxHeaderBytes: number;
  /** Largest dynamic table that the sender may choose. */
  readonly maxTableBytes: number;
}

export const DEFAULT_HEADER_LIMITS: HeaderLimits = { maxHeaderBytes: 64 * 2 ** 10, maxTableBytes: DEFAULT_TABLE_BYTES };
/** No valid length or index needs more than four continuation bytes, of seven bits each. */
const MAX_INTEGER_SHIFT = 21;

/** Limits on the strings that are remembered for the next block. */
const MAX_RECENT_STRINGS = 32;
const MAX_RECENT_BYTES = 256;

interface RecentString {
  /** The string as it was sent, with its length. */
  readonly encoded: Uint8Array;
  readonly text: string;
}

export function headersTooLarge(maxBytes: number): ConnectionError {
  return new ConnectionError(HTTP2_ERROR.enhanceYourCalm, `headers or a status message of more than ${maxBytes >> 10} KiB`);
}

export class HpackDecoder {
  readonly #table = new DynamicTable();
  readonly #maxHeaderBytes: number;
  readonly #maxTableBytes: number;
  /**
   * The strings of the previous blocks, by their order in a block. Servers such as nginx repeat their headers in full in every
   * response, and comparing them is much faster than decoding them.
   */
  readonly #recent: (RecentString | undefined)[] = [];
  #strings = 0;
  #at = 0;
  #end = 0;

  constructor({ maxHeaderBytes, maxTableBytes }: HeaderLimits = DEFAULT_HEADER_LIMITS) {
    this.#maxHeaderBytes = maxHeaderBytes;
    this.#maxTableBytes = maxTableBytes;
  }

  /**
   * Decodes one whole block. Every block must be decoded, also that of a cancelled stream, because each may change the table.
   * @throws ConnectionError
   */
  decode(bytes: Buffer, start: number, end: number): HeaderField[] {
    const fields: HeaderField[] = [];
    let size = 0;
    this.#strings = 0;
    this.#at = start;
    this.#end = end;
    while (this.#at < end) {
      const first = bytes[this.#at] as number;
      if ((first & 0xe0) === 0x20) {
        this.#resize(this.#readInteger(bytes, 0x1f), fields);
        continue;
      }
      const field = first >= 0x80 ? this.#lookUp(this.#readInteger(bytes, 0x7f)) : this.#readLiteral(bytes, first >= 0x40);
      size += sizeOfField(field.name, field.value);
      if (size > this.#maxHeaderBytes) throw headersTooLarge(this.#maxHeaderBytes);
      fields.push(field);
    }
    return fields;
  }

  #resize(maxBytes: number, fieldsSoFar: readonly HeaderField[]): void {
    if (fieldsSoFar.length > 0) throw invalid('a table size after a field');
    if (maxBytes > this.#maxTableBytes)
      throw invalid(`a table size of ${maxBytes} bytes, above the limit of ${this.#maxTableBytes}`);
    this.#table.resize(maxBytes);
  }

  #lookUp(index: number): HeaderField {
    const field = this.#table.at(index);
    if (field === undefined) throw invalid(`the unknown index ${index}`);
    return field;
  }

  #readLiteral(bytes: Buffer, isIndexed: boolean): HeaderField {
    const index = this.#readInteger(bytes, isIndexed ? 0x3f : 0x0f);
    const name = index === 0 ? this.#readString(bytes) : this.#lookUp(index).name;
    const field = { name, value: this.#readString(bytes) };
    if (isIndexed) this.#table.add(field);
    return field;
  }

  #readString(bytes: Buffer): string {
    const first = this.#at;
    const isHuffman = (bytes[first] as number) >= 0x80;
    const length = this.#readInteger(bytes, 0x7f);
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#end) throw invalid('an incomplete field');
    const place = this.#strings++;
    const recent = this.#recent[place];
    if (recent !== undefined && isRepeat(recent.encoded, bytes, first, this.#at)) return recent.text;
    const text = isHuffman ? decodeHuffman(bytes, start, this.#at) : bytes.toString('latin1', start, this.#at);
    if (place < MAX_RECENT_STRINGS && length <= MAX_RECENT_BYTES)
      this.#recent[place] = { encoded: new Uint8Array(bytes.subarray(first, this.#at)), text };
    return text;
  }

  /** @param prefix the bits of the first byte that belong to the integer */
  #readInteger(bytes: Buffer, prefix: number): number {
    let value = this.#readByte(bytes) & prefix;
    if (value < prefix) return value;
    for (let shift = 0; shift <= MAX_INTEGER_SHIFT; shift += 7) {
      const byte = this.#readByte(bytes);
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw invalid('an integer that is too large');
  }

  #readByte(bytes: Buffer): number {
    if (this.#at >= this.#end) throw invalid('an incomplete field');
    return bytes[this.#at++] as number;
  }
}

function isRepeat(earlier: Uint8Array, bytes: Buffer, start: number, end: number): boolean {
  if (earlier.length !== end - start) return false;
  for (let at = start; at < end; at++) if (bytes[at] !== earlier[at - start]) return false;
  return true;
}

function invalid(what: string): ConnectionError {
  return new ConnectionError(HTTP2_ERROR.compression, `a header block with ${what}`);
}
