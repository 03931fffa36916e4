// Draws the keys of an application, and names from the words that the product's patterns look for.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { Random } from '../../../src/runtime/random.ts';

export const WORDS_FILE = join(import.meta.dirname, 'words.txt');
export const WORDS: readonly string[] = readFileSync(WORDS_FILE, 'utf8').trim().split(/\s+/);
const HASHES = WORDS.map((word) => crc32(word));

const NOUNS =
  'orders carts books shelves lamps chairs plants gifts hotels rooms trains movies songs albums cakes farms boats shoes coats desks'.split(
    ' ',
  );
const ADJECTIVES =
  'blue tiny rare cheap fancy rural urban royal sunny quiet fresh early smart round heavy lucky merry noble polar rapid salty spicy sweet vivid young'.split(
    ' ',
  );

export const SERVICE_KEYS = ['api', 'db', 'queue', 'worker', 'scheduler', 'mailer', 'stock', 'prices'];
/** The limit of PostgreSQL is 63. */
const MAX_NAME_LENGTH = 40;

/** Returns the key with this number: 'orders', then 'blue_orders', then 'blue_blue_orders'. */
export function makeKey(index: number): string {
  let key = NOUNS[index % NOUNS.length] as string;
  for (let rest = Math.floor(index / NOUNS.length); rest > 0; rest = Math.floor((rest - 1) / ADJECTIVES.length))
    key = `${ADJECTIVES[(rest - 1) % ADJECTIVES.length]}_${key}`;
  return key;
}

/** Gives each key a name of its own. */
export function drawNames(keys: readonly string[], random: Random): Record<string, string> {
  const taken = new Set(keys);
  const names: Record<string, string> = {};
  for (const key of keys) {
    const isService = SERVICE_KEYS.includes(key);
    const words = Array.from({ length: isService ? 2 : random.integer(1, 4) }, () => drawWord(random));
    const name = words.join(isService ? '-' : '_');
    if (name.length <= MAX_NAME_LENGTH && !taken.has(name)) names[key] = name;
    taken.add(name);
  }
  return names;
}

/** Takes the word with the highest hash, and not the one at an index, so that a new word changes the names of only a few seeds. */
function drawWord(random: Random): string {
  const salt = random.uint32();
  let best = 0;
  let highest = -Infinity;
  for (let at = 0; at < HASHES.length; at++) {
    const score = Math.imul((HASHES[at] as number) ^ salt, 0x9e_37_79_b1);
    if (score <= highest) continue;
    best = at;
    highest = score;
  }
  return WORDS[best] as string;
}
