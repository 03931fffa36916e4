// Finds many strings in a text with one pass over it. Source: Karp and Rabin, "Efficient randomized pattern-matching algorithms".

import { assert } from './assert.ts';

/** The first characters of a string choose the lengths that are tried at a position, so no string may be shorter. */
export const MIN_SEARCH_LENGTH = 4;
/** Any large odd number. Two strings with the same hash cost only a comparison. */
const BASE = 0x01000193;

export class TextSearch {
  readonly #lengthsByStart = new Map<number, Set<number>>();
  readonly #byHash = new Map<number, string[]>();
  /** BASE to the power of each length. */
  readonly #powers = new Map<number, number>();

  /** @param wanted strings of at least `MIN_SEARCH_LENGTH` characters */
  constructor(wanted: Iterable<string>) {
    for (const each of new Set(wanted)) {
      assert(each.length >= MIN_SEARCH_LENGTH, 'a string is too short for a search');
      const hashes = hashPrefixes(each);
      const start = hashes[MIN_SEARCH_LENGTH] as number;
      const whole = hashes[each.length] as number;
      this.#lengthsByStart.set(start, (this.#lengthsByStart.get(start) ?? new Set<number>()).add(each.length));
      this.#byHash.set(whole, [...(this.#byHash.get(whole) ?? []), each]);
      if (!this.#powers.has(each.length)) this.#powers.set(each.length, raiseBase(each.length));
    }
  }

  /** Returns the wanted strings that the text contains, each with the offset that `indexOf` would give. */
  findIn(text: string): Map<string, number> {
    const found = new Map<string, number>();
    if (this.#byHash.size === 0) return found;
    const hashes = hashPrefixes(text);
    const hashAt = (at: number, length: number, power: number): number =>
      ((hashes[at + length] as number) - Math.imul(hashes[at] as number, power)) | 0;
    const startPower = raiseBase(MIN_SEARCH_LENGTH);
    for (let at = 0; at + MIN_SEARCH_LENGTH <= text.length; at++) {
      const lengths = this.#lengthsByStart.get(hashAt(at, MIN_SEARCH_LENGTH, startPower));
      if (lengths === undefined) continue;
      for (const length of lengths) {
        if (at + length > text.length) continue;
        const alike = this.#byHash.get(hashAt(at, length, this.#powers.get(length) as number)) ?? [];
        for (const each of alike) if (!found.has(each) && text.startsWith(each, at)) found.set(each, at);
      }
    }
    return found;
  }
}

/** Returns the hash of each prefix, by its length. */
function hashPrefixes(text: string): Int32Array {
  const hashes = new Int32Array(text.length + 1);
  for (let at = 0; at < text.length; at++) hashes[at + 1] = Math.imul(hashes[at] as number, BASE) + text.charCodeAt(at);
  return hashes;
}

function raiseBase(exponent: number): number {
  let power = 1;
  for (let step = 0; step < exponent; step++) power = Math.imul(power, BASE);
  return power;
}
