// Seeded random numbers. Nothing outside runtime/ calls Math.random, so a seed repeats a run.

import { randomBytes } from 'node:crypto';
import { assert } from './assert.ts';
import { hashText, seedOfHash } from './seed-hash.ts';

/**
 * sfc32 (Chris Doty-Humphrey, PractRand): 128 bits of state, passes BigCrush. Not for secrets.
 * @example
 * ```ts
 * import { Random } from '@windtunnel/harness/random';
 * const die = new Random(42).integer(1, 6); // the same in every run
 * ```
 */
export class Random {
  #a: number;
  #b: number;
  #c: number;
  #counter = 1;
  readonly seed: number;

  /** @param seed an integer from 0 to 2^53 - 1. */
  constructor(seed: number) {
    // The message is built only on failure, because every iteration of a flow makes a generator.
    if (!Number.isSafeInteger(seed) || seed < 0) assert(false, `a seed is an integer from 0 to 2^53 - 1, not ${seed}`);
    this.seed = seed;
    this.#a = 0;
    this.#b = seed | 0;
    this.#c = Math.floor(seed / 2 ** 32) | 0;
    // Discard the first numbers, which still resemble the seed. The algorithm's author prescribes at least 12 rounds.
    for (let round = 0; round < 15; round++) this.uint32();
  }

  /** A uniformly distributed integer from 0 to 2^32 - 1. */
  uint32(): number {
    const sum = (((this.#a + this.#b) | 0) + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = (this.#c << 21) | (this.#c >>> 11);
    this.#c = (this.#c + sum) | 0;
    return sum >>> 0;
  }

  /** A uniformly distributed number, 0 <= x < 1, with 53 random bits. */
  float(): number {
    return ((this.uint32() >>> 5) * 2 ** 26 + (this.uint32() >>> 6)) / 2 ** 53;
  }

  /** A uniformly distributed integer, `low` <= x <= `high`. */
  integer(low: number, high: number): number {
    // Builds the message only when it is needed: trace sampling calls this for every operation.
    if (!(high >= low)) assert(false, `an empty range: ${low} to ${high}`);
    return low + Math.floor(this.float() * (high - low + 1));
  }

  /** True with probability `p`. */
  chance(p: number): boolean {
    return this.float() < p;
  }

  /** An exponentially distributed number, such as a gap of a Poisson process. */
  exponential(mean: number): number {
    return -Math.log(1 - this.float()) * mean;
  }

  /** One of the items, each equally likely. Throws on an empty list. */
  pick<T>(items: readonly T[]): T {
    assert(items.length > 0, 'cannot pick from an empty list');
    return items[this.integer(0, items.length - 1)] as T;
  }

  /** A shuffled copy (Fisher-Yates). */
  shuffle<T>(items: readonly T[]): T[] {
    const copy = [...items];
    for (let i = copy.length - 1; i > 0; i--) {
      const j = this.integer(0, i);
      [copy[i], copy[j]] = [copy[j] as T, copy[i] as T];
    }
    return copy;
  }

  /** Returns a generator whose numbers depend only on this one's seed and the label. */
  fork(label: string): Random {
    return new Random(seedOfHash(hashText(`${this.seed}/${label}`)));
  }
}

/**
 * Returns a seed for a run whose user gave none. Print it, so that the run can be repeated.
 * @example
 * ```ts
 * import { freshSeed, Random } from '@windtunnel/harness/random';
 * const random = new Random(freshSeed());
 * ```
 */
export function freshSeed(): number {
  return randomBytes(6).readUIntBE(0, 6);
}
