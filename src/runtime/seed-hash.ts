// Derives seeds from text, for `Random.fork`: FNV-1a with two primes, so that both halves of a seed depend on the whole text.

export type SeedHash = readonly [high: number, low: number];

const EMPTY_HASH: SeedHash = [0x811c9dc5, 0x01000193];

/** @param before the hash of the text that comes before `text` */
export function hashText(text: string, before = EMPTY_HASH): SeedHash {
  let [high, low] = [before[0], before[1]];
  for (let at = 0; at < text.length; at++) {
    const code = text.codePointAt(at) as number;
    if (code > 0xffff) at++;
    high = Math.imul(high ^ code, 0x01000193);
    low = Math.imul(low ^ code, 0x85ebca6b);
  }
  return [high, low];
}

/** Returns an integer from 0 to 2^53 - 1. */
export function seedOfHash(hash: SeedHash): number {
  return (hash[0] >>> 11) * 2 ** 32 + (hash[1] >>> 0);
}
