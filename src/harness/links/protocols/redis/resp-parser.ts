// Finds the values of RESP2 and RESP3 in a stream. Source: "Redis serialization protocol specification".

import { createHash, type Hash } from 'node:crypto';
import { expectReadable } from '../wire-protocol.ts';

/** Only the start of a string or a line is read. */
const MAX_WORD_BYTES = 128;
const [LINE_FEED, RETURN, MINUS, ZERO, DOLLAR] = [10, 13, 45, 48, 36];
/** From this many items on, a value's strings are skipped in a loop of their own, which is several times faster. */
const MANY_ITEMS = 8;

/** A whole command or reply. */
export interface RespValue {
  /** The first character, such as '*' for an array. */
  type: string;
  /** The elements of an aggregate, or the pairs of a map. 0 for null, and 1 for any other value. */
  elements: number;
  /** The elements of the aggregates at `RespListener.listDepth`. */
  listed: number;
  bytes: number;
  /** The first strings and numbers, as far as they were wanted. */
  readonly words: string[];
}

export interface RespListener {
  /** Whether a value that is no array is a command in one line, as people type it. */
  readonly takesInline: boolean;
  wantsWord(value: RespValue): boolean;
  /** Whether the string that comes next is wanted as its SHA-1, whatever its length. */
  wantsDigest?(value: RespValue): boolean;
  /** Whether this outermost array ends with its header, so that each of its elements is a value of its own. */
  splitsArray?(): boolean;
  /** Returns the depth of the aggregates whose elements `listed` counts, or 0 for none. 1 is directly within the outermost one. */
  listDepth?(value: RespValue): number;
  onValue(value: RespValue): void;
}

export class RespParser {
  readonly #listener: RespListener;
  #value = newValue();
  /** Items that the value still lacks. One count serves any depth, because an aggregate only adds its elements. */
  #missingItems = 1;
  /** Bytes that remain of a bulk string, with its line end. */
  #bulkBytes = 0;
  #word: string | undefined;
  #hash: Hash | undefined;
  #listDepth = 0;
  /** For each open aggregate above `#listDepth`, the value of `#missingItems` at its end. */
  readonly #ends: number[] = [];
  #partialLine: Buffer | undefined;

  constructor(listener: RespListener) {
    this.#listener = listener;
  }

  read(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      if (this.#missingItems > MANY_ITEMS) at = this.#skipStrings(bytes, at);
      const end = this.#bulkBytes > 0 ? this.#readBulk(bytes, at) : this.#readLine(bytes, at);
      this.#value.bytes += end - at;
      at = end;
      if (this.#missingItems > 0 || this.#bulkBytes > 0) continue;
      this.#listener.onValue(this.#value);
      this.#value = newValue();
      this.#missingItems = 1;
    }
  }

  /** Skips whole bulk strings, but not the last item of the value or the last byte of the chunk. */
  #skipStrings(bytes: Buffer, start: number): number {
    if (this.#bulkBytes > 0 || this.#partialLine !== undefined || this.#listener.wantsWord(this.#value)) return start;
    const { length } = bytes;
    let missing = this.#missingItems;
    let at = start;
    for (; missing > 1 && bytes[at] === DOLLAR; missing--) {
      let size = 0;
      let end = at + 1;
      while (end < length && size < length && (bytes[end] as number) >= ZERO) size = 10 * size + (bytes[end++] as number) - ZERO;
      if (end + size + 4 >= length || bytes[end] !== RETURN) break;
      at = end + size + 4;
    }
    this.#missingItems = missing;
    this.#value.bytes += at - start;
    return at;
  }

  #readBulk(bytes: Buffer, start: number): number {
    const end = Math.min(bytes.length, start + this.#bulkBytes);
    if (this.#hash !== undefined) this.#hash.update(bytes.subarray(start, start + Math.max(0, this.#bulkBytes - 2)));
    else if (this.#word !== undefined)
      this.#word += bytes.toString('latin1', start, start + Math.min(this.#bulkBytes - 2, MAX_WORD_BYTES - this.#word.length));
    this.#bulkBytes -= end - start;
    if (this.#bulkBytes > 0) return end;
    expectReadable(bytes[end - 1] === LINE_FEED);
    if (this.#word !== undefined) this.#value.words.push(this.#hash?.digest('hex') ?? this.#word);
    return end;
  }

  #readLine(bytes: Buffer, start: number): number {
    let end = start;
    while (end < bytes.length && bytes[end] !== LINE_FEED) end++;
    const [earlier, keptEnd] = [this.#partialLine, Math.min(end, start + MAX_WORD_BYTES)];
    if (end < bytes.length && earlier === undefined) this.#onLine(bytes, start, keptEnd);
    else {
      const line = Buffer.concat([earlier ?? Buffer.alloc(0), bytes.subarray(start, keptEnd)]).subarray(0, MAX_WORD_BYTES);
      this.#partialLine = end < bytes.length ? undefined : line;
      if (end < bytes.length) this.#onLine(line, 0, line.length);
    }
    return Math.min(end + 1, bytes.length);
  }

  #onLine(bytes: Buffer, start: number, end: number): void {
    const value = this.#value;
    const type = String.fromCharCode(bytes[start] ?? LINE_FEED);
    // Attributes come before the value that they describe.
    const isOutermost = value.type === '' || (value.type === '|' && this.#missingItems === 1);
    if (isOutermost) value.type = type;
    this.#missingItems--;
    if (isOutermost && type !== '*' && this.#listener.takesInline) {
      value.elements = value.words.push(...(bytes.toString('latin1', start, end).match(/\S+/g) ?? []));
      return;
    }
    const missingAfter = this.#missingItems;
    const elements = this.#readItem(type, bytes, start + 1, end);
    if (isOutermost) value.elements = elements;
    if (this.#missingItems === missingAfter || type === '|') return;
    if (isOutermost && type === '*' && this.#listener.splitsArray?.() === true) this.#missingItems = 0;
    else if (isOutermost) this.#listDepth = this.#listener.listDepth?.(value) ?? 0;
    if (isOutermost) this.#ends.length = 0;
    if (this.#listDepth > 0) this.#countListed(elements, missingAfter);
  }

  /** Call this when an aggregate begins. @param missingAfter the items that the value lacks beyond this aggregate */
  #countListed(elements: number, missingAfter: number): void {
    const ends = this.#ends;
    while ((ends.at(-1) ?? -1) > missingAfter) ends.pop();
    if (ends.length > this.#listDepth) return;
    if (ends.length === this.#listDepth) this.#value.listed += elements;
    ends.push(missingAfter);
  }

  /** Returns the item's number of elements. */
  #readItem(type: string, bytes: Buffer, start: number, end: number): number {
    switch (type) {
      case '$':
      case '=':
      case '!':
        if (bytes[start] === MINUS) return 0;
        this.#bulkBytes = readLength(bytes, start, end) + 2;
        this.#word = this.#listener.wantsWord(this.#value) ? '' : undefined;
        this.#hash =
          this.#word !== undefined && this.#listener.wantsDigest?.(this.#value) === true ? createHash('sha1') : undefined;
        return 1;
      case '*':
      case '~':
      case '>':
      case '%':
      case '|': {
        const length = bytes[start] === MINUS ? 0 : readLength(bytes, start, end);
        this.#missingItems += type === '|' ? 2 * length + 1 : type === '%' ? 2 * length : length;
        return length;
      }
      default:
        expectReadable('+-:_,#('.includes(type));
        if (this.#listener.wantsWord(this.#value)) this.#value.words.push(bytes.toString('latin1', start, end).trimEnd());
        return type === '_' ? 0 : 1;
    }
  }
}

function newValue(): RespValue {
  return { type: '', elements: 0, listed: 0, bytes: 0, words: [] };
}

function readLength(bytes: Buffer, start: number, end: number): number {
  expectReadable(end - start > 1 && end - start < 13 && bytes[end - 1] === RETURN);
  let length = 0;
  for (let at = start; at < end - 1; at++) {
    const digit = (bytes[at] as number) - ZERO;
    expectReadable(digit >= 0 && digit <= 9);
    length = 10 * length + digit;
  }
  return length;
}
