// Encodes the header blocks of one connection. Source: RFC 7541, sections 5 and 6.
// A repeated field takes one byte, by the dynamic table. Strings are sent without the Huffman code, which would cost both sides time.

import { DEFAULT_TABLE_BYTES, DynamicTable, sizeOfField, STATIC_TABLE } from './header-table.ts';

/** Headers whose value differs in each request. In the table, they would only push out the others. */
const UNIQUE_HEADERS: ReadonlySet<string> = new Set(['traceparent']);
/** Upper bound for the bytes of a field besides its name and value, and of the table sizes that may begin a block. */
const MAX_OVERHEAD_BYTES = 16;

/** Builds one block at a time: call `begin`, then `add` for each field, and then read `block`. */
export class HpackEncoder {
  /** Serial numbers of the table's entries, by name and value. */
  readonly #serials = new Map<string, Map<string, number>>();
  readonly #table = new DynamicTable(({ name, value }) => {
    const values = this.#serials.get(name);
    values?.delete(value);
    if (values?.size === 0) this.#serials.delete(name);
  });
  #lastSerial = 0;
  /** The smallest size that the table has had since the last block. Undefined if its size has not changed. */
  #smallestTableBytes: number | undefined = undefined;
  /** The current block is the first `length` bytes. The next block overwrites it. */
  block: Buffer = Buffer.allocUnsafeSlow(1_024);
  length = 0;

  /** Applies the receiver's setting for the size of the table. */
  limitTable(allowedBytes: number): void {
    const maxBytes = Math.min(allowedBytes, DEFAULT_TABLE_BYTES);
    if (maxBytes === this.#table.maxBytes) return;
    this.#smallestTableBytes = Math.min(maxBytes, this.#smallestTableBytes ?? maxBytes);
    this.#table.resize(maxBytes);
  }

  begin(): void {
    this.length = 0;
    if (this.#smallestTableBytes === undefined) return;
    if (this.#smallestTableBytes < this.#table.maxBytes) this.#writeInteger(0x20, 0x1f, this.#smallestTableBytes);
    this.#writeInteger(0x20, 0x1f, this.#table.maxBytes);
    this.#smallestTableBytes = undefined;
  }

  /** Adds a field. Each character of its name and value is sent as one byte. */
  add(name: string, value: string): void {
    this.#reserve(name.length + value.length + MAX_OVERHEAD_BYTES);
    const serial = this.#serials.get(name)?.get(value);
    if (serial !== undefined) return this.#writeInteger(0x80, 0x7f, STATIC_TABLE.length + 1 + this.#lastSerial - serial);
    const isIndexed = !UNIQUE_HEADERS.has(name) && sizeOfField(name, value) <= this.#table.maxBytes / 2;
    this.block[this.length++] = isIndexed ? 0x40 : 0x00;
    this.#writeString(name);
    this.#writeString(value);
    if (!isIndexed) return;
    this.#table.add({ name, value });
    this.#serials.set(name, (this.#serials.get(name) ?? new Map<string, number>()).set(value, ++this.#lastSerial));
  }

  #writeString(text: string): void {
    this.#writeInteger(0x00, 0x7f, text.length);
    this.length += this.block.write(text, this.length, 'latin1');
  }

  /** @param prefix the bits of the first byte that belong to the integer. `pattern` has the others */
  #writeInteger(pattern: number, prefix: number, value: number): void {
    this.block[this.length++] = pattern | Math.min(value, prefix);
    if (value < prefix) return;
    let rest = value - prefix;
    for (; rest >= 0x80; rest >>>= 7) this.block[this.length++] = 0x80 | (rest & 0x7f);
    this.block[this.length++] = rest;
  }

  #reserve(bytes: number): void {
    if (this.length + bytes <= this.block.length) return;
    const grown = Buffer.allocUnsafeSlow(2 * (this.length + bytes));
    this.block.copy(grown, 0, 0, this.length);
    this.block = grown;
  }
}
