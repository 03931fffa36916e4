// Stores finished work in typed arrays. As objects, every request would live for seconds, and the
// garbage collector would copy it twice and mark it many times.

import { assert } from '../runtime/assert.ts';

const NUMBERS = 14;
const DIGITS = 64;
const SHARED = 3;

/**
 * A row has room for 14 numbers, 64 digits of ids and 3 shared values. Read the values of each kind
 * in the order in which they were written.
 */
export class Rows {
  readonly #numbers: Float64Array;
  readonly #digits: Buffer;
  readonly #shared: unknown[] = [];
  #row = 0;
  #nextNumber = 0;
  #nextDigit = 0;
  #nextShared = 0;

  constructor(capacity: number) {
    this.#numbers = new Float64Array(capacity * NUMBERS);
    this.#digits = Buffer.alloc(capacity * DIGITS);
  }

  /** Moves to the start of a row, from 0 to `capacity` - 1. */
  seek(row: number): this {
    const end = this.#row + 1;
    assert(
      this.#nextNumber <= end * NUMBERS && this.#nextDigit <= end * DIGITS && this.#nextShared <= end * SHARED,
      'work fits in its row',
    );
    this.#row = row;
    this.#nextNumber = row * NUMBERS;
    this.#nextDigit = row * DIGITS;
    this.#nextShared = row * SHARED;
    return this;
  }

  write(value: number | undefined): this {
    this.#numbers[this.#nextNumber++] = value ?? NaN;
    return this;
  }

  read(): number {
    return this.#numbers[this.#nextNumber++] as number;
  }

  readOptional(): number | undefined {
    const value = this.read();
    return Number.isNaN(value) ? undefined : value;
  }

  writeId(id: string): this {
    const start = this.#nextDigit;
    for (let at = 0; at < id.length; at++) this.#digits[start + at] = id.charCodeAt(at);
    this.#nextDigit += id.length;
    return this;
  }

  readId(digits: 16 | 32): string {
    return this.#digits.toString('latin1', this.#nextDigit, (this.#nextDigit += digits));
  }

  /** For values that live long anyway, such as the text of a statement. */
  writeShared(value: unknown): this {
    this.#shared[this.#nextShared++] = value;
    return this;
  }

  readShared(): unknown {
    return this.#shared[this.#nextShared++];
  }
}
