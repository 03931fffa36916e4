// The syntax of CSV, read from UTF-8 bytes. A reader can begin at any record, so a file needs only
// an index. It follows RFC 4180, and also takes a quotation mark inside a value, as in 5" disk.

import { blankLength, isLineEnd, lineEndLength } from './file-text.ts';

const QUOTE = 0x22;

export interface Dialect {
  readonly delimiter: string;
  /** Whether to remove the spaces around values. */
  readonly trims: boolean;
}

/** The error for invalid quoting. The message says what is wrong, but not where. */
export class QuoteError extends Error {}

export class RecordReader {
  /** Offset of the next record. */
  at = 0;
  /** Number of the line on which the last record ended, from 1. */
  line = 0;
  readonly #bytes: Buffer;
  readonly #delimiter: Buffer;
  readonly #trims: boolean;

  constructor(bytes: Buffer, { delimiter, trims }: Dialect) {
    this.#bytes = bytes;
    this.#delimiter = Buffer.from(delimiter);
    this.#trims = trims;
  }

  get isDone(): boolean {
    return this.at >= this.#bytes.length;
  }

  /**
   * Returns the values of the next record. An empty line has one empty value.
   * @throws QuoteError
   */
  read(): string[] {
    const cells = [this.#cell()];
    while (this.#isDelimiter(this.at)) {
      this.at += this.#delimiter.length;
      cells.push(this.#cell());
    }
    this.at += lineEndLength(this.#bytes, this.at);
    this.line++;
    return cells;
  }

  #cell(): string {
    this.#skipLayout();
    if (this.#bytes[this.at] !== QUOTE) return this.#trims ? this.#unquoted().trimEnd() : this.#unquoted();
    const value = this.#quoted();
    this.#skipLayout();
    if (this.#isCellEnd(this.at)) return value;
    if (this.#trims) throw new QuoteError('text follows a closing quotation mark');
    // The quotation marks are part of the value, as in "Best" offers.
    return `"${value}"${this.#unquoted()}`;
  }

  #unquoted(): string {
    const start = this.at;
    let end = start;
    while (!this.#isCellEnd(end)) end++;
    this.at = end;
    return this.#bytes.toString('utf8', start, end);
  }

  #quoted(): string {
    const bytes = this.#bytes;
    const start = this.at + 1;
    let isPlain = true;
    for (let at = start; at < bytes.length; at++) {
      if (isLineEnd(bytes[at])) {
        at += lineEndLength(bytes, at) - 1;
        this.line++;
      } else if (bytes[at] !== QUOTE) continue;
      else if (bytes[at + 1] === QUOTE) at++;
      else {
        this.at = at + 1;
        const text = bytes.toString('utf8', start, at);
        return isPlain ? text : text.replaceAll('""', '"');
      }
      isPlain = false;
    }
    throw new QuoteError('a quotation mark is never closed');
  }

  #skipLayout(): void {
    while (this.#trims && !this.#isCellEnd(this.at) && blankLength(this.#bytes, this.at) > 0)
      this.at += blankLength(this.#bytes, this.at);
  }

  #isCellEnd(at: number): boolean {
    return at >= this.#bytes.length || isLineEnd(this.#bytes[at]) || this.#isDelimiter(at);
  }

  #isDelimiter(at: number): boolean {
    const delimiter = this.#delimiter;
    for (let each = 0; each < delimiter.length; each++) if (this.#bytes[at + each] !== delimiter[each]) return false;
    return true;
  }
}
