// Stores finished work in typed arrays. As objects, every request would live for seconds, and the
// garbage collector would copy it twice and mark it many times.

import { assert } from '../runtime/assert.ts';
import { type BinaryTraceparent, TRACEPARENT_WORDS } from './binary-traceparent.ts';

const NUMBERS = 13;
const SHARED = 3;

/** Finished work without objects of its own. */
export interface Row<
  Numbers extends readonly number[] = readonly number[],
  Shared extends readonly unknown[] = readonly unknown[],
> {
  readonly caller: BinaryTraceparent;
  /** At most 13. NaN stands for an absent one. */
  readonly numbers: Numbers;
  /** At most 3 values that live long anyway, such as the text of a statement. */
  readonly shared: Shared;
}

export class Rows {
  readonly #callers: Int32Array;
  readonly #numbers: Float64Array;
  readonly #shared: unknown[];

  constructor(capacity: number) {
    // Filling makes the system provide the memory now, and not page by page under load.
    this.#callers = new Int32Array(capacity * TRACEPARENT_WORDS).fill(-1);
    this.#numbers = new Float64Array(capacity * NUMBERS).fill(NaN);
    this.#shared = [];
    this.#shared.length = capacity * SHARED;
  }

  /** @param place 0 to `capacity` - 1 */
  set(place: number, { caller, numbers, shared }: Row): void {
    assert(numbers.length <= NUMBERS && shared.length <= SHARED, 'work fits in its row');
    for (let at = 0; at < TRACEPARENT_WORDS; at++) this.#callers[place * TRACEPARENT_WORDS + at] = caller[at] as number;
    for (let at = 0; at < numbers.length; at++) this.#numbers[place * NUMBERS + at] = numbers[at] as number;
    for (let at = 0; at < shared.length; at++) this.#shared[place * SHARED + at] = shared[at];
  }

  /** The lists have their full length. Their ends may hold values of earlier rows. */
  get(place: number): Row {
    const word = (at: number) => this.#callers[place * TRACEPARENT_WORDS + at] as number;
    return {
      caller: [word(0), word(1), word(2), word(3), word(4), word(5), word(6)],
      numbers: [...this.#numbers.subarray(place * NUMBERS, (place + 1) * NUMBERS)],
      shared: this.#shared.slice(place * SHARED, (place + 1) * SHARED),
    };
  }
}

export const orAbsent = (number: number): number | undefined => (Number.isNaN(number) ? undefined : number);
