// Seeded random numbers. Nothing outside runtime/ calls Math.random, so a seed repeats a run.

import { randomBytes } from 'node:crypto';
import { assert } from './assert.ts';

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
    return forkAt(hashText(FIRST_HASH, `${this.seed}/${label}`));
  }
}

/** The two halves of a new seed. */
type Hash = readonly [high: number, low: number];

const FIRST_HASH: Hash = [0x811c9dc5, 0x01000193];

/** Continues a hash: FNV-1a with two primes, so that both halves depend on the whole text. */
function hashText(hash: Hash, text: string): Hash {
  let [high, low] = [hash[0], hash[1]];
  for (let at = 0; at < text.length; at++) {
    const code = text.codePointAt(at) as number;
    if (code > 0xffff) at++;
    high = Math.imul(high ^ code, 0x01000193);
    low = Math.imul(low ^ code, 0x85ebca6b);
  }
  return [high, low];
}

function forkAt(hash: Hash): Random {
  return new Random((hash[0] >>> 11) * 2 ** 32 + (hash[1] >>> 0));
}

/**
 * Returns a function that equals `random.fork(prefix + number)`, but hashes the prefix only once.
 * @internal
 */
export function numberedForks(random: Random, prefix: string): (number: number) => Random {
  const hash = hashText(FIRST_HASH, `${random.seed}/${prefix}`);
  return (number) => forkAt(hashText(hash, String(number)));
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
