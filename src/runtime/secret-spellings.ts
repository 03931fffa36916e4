// Finds secrets in a text, in each encoding in which a program may repeat them.

export const HIDDEN = '***';

/** Secrets shorter than this are hidden only as whole words. Longer ones are found by this many of their first characters. */
const LONG = 8;
/** Up to this many spellings, a search for each is faster than an index. */
const MAX_UNINDEXED = 32;

/** An index knows spellings by this many of their first characters, of which the low bytes fill one integer. */
const KEY_LENGTH = 4;
/** A few thousand spellings leave most of so many slots empty. */
const SLOT_BITS = 16;

/** Finds the spellings that may be in a text. Unlike `TextSearch`, it allocates nothing for a text without any. */
class SpellingIndex {
  /** 1 in the slot of each spelling's key. */
  readonly #slots = new Uint8Array(2 ** SLOT_BITS);
  /** The positions in the list of spellings, by their first `LONG` characters. */
  readonly #byStart: ReadonlyMap<string, readonly number[]>;
  /** The positions of the spellings that are shorter than a key. */
  readonly #short: readonly number[];

  constructor(spellings: readonly string[]) {
    const positions = [...spellings.keys()];
    this.#byStart = Map.groupBy(positions, (at) => (spellings[at] as string).slice(0, LONG));
    this.#short = positions.filter((at) => (spellings[at] as string).length < KEY_LENGTH);
    for (const start of this.#byStart.keys()) {
      let key = 0;
      for (let at = 0; at < KEY_LENGTH; at++) key = extendKey(key, start, at);
      this.#slots[slotOf(key)] = 1;
    }
  }

  /** Returns the positions of the spellings whose first characters are in the text, in ascending order. */
  findIn(text: string): readonly number[] {
    let found: Set<readonly number[]> | undefined;
    let key = 0;
    for (let end = 0; end < text.length; end++) {
      key = extendKey(key, text, end);
      const start = end + 1 - KEY_LENGTH;
      if (start < 0 || this.#slots[slotOf(key)] === 0) continue;
      for (let length = KEY_LENGTH; length <= LONG; length++) {
        const positions = this.#byStart.get(text.slice(start, start + length));
        if (positions !== undefined) (found ??= new Set([this.#short])).add(positions);
      }
    }
    return found === undefined ? this.#short : [...found].flat().sort((a, b) => a - b);
  }
}

/** Returns the key of the characters that end at `at`, given the key of those that end just before. */
function extendKey(key: number, text: string, at: number): number {
  return (key << 8) | (text.charCodeAt(at) & 255);
}

/** Fibonacci hashing (Knuth, The Art of Computer Programming, section 6.4). */
function slotOf(key: number): number {
  return Math.imul(key, 0x9e3779b1) >>> (32 - SLOT_BITS);
}

/** The spellings of some secrets. The time to hide them in a text hardly depends on their number. */
export class Spellings {
  readonly #all: readonly string[];
  #index: SpellingIndex | undefined;
  #wasUsed = false;

  constructor(secrets: Iterable<string>) {
    this.#all = spellingsOf(secrets);
  }

  hideIn(text: string): string {
    // An index costs more than one search, and the secrets of a single request are often needed only once.
    const candidates = this.#wasUsed && this.#all.length > MAX_UNINDEXED ? this.#findCandidates(text) : this.#all;
    this.#wasUsed = true;
    return candidates.reduce(hideOne, text);
  }

  /** Returns the spellings whose first characters are in the text, longest first. */
  #findCandidates(text: string): string[] {
    this.#index ??= new SpellingIndex(this.#all);
    return this.#index.findIn(text).map((at) => this.#all[at] as string);
  }
}

/** Hides one spelling, also if it is cut off at the end of the text. */
export function hideOne(text: string, secret: string): string {
  const start = secret.slice(0, LONG);
  let [done, from] = ['', 0];
  for (let at = text.indexOf(start); at >= 0; at = text.indexOf(start, Math.max(from, at + 1))) {
    let end = at + start.length;
    while (end - at < secret.length && text[end] === secret[end - at]) end++;
    const isWhole = end - at === secret.length;
    // '/checkout' is not a part of 'checkout-5f3a9c'.
    const isFirstWord = () => /^[A-Za-z][a-z]{1,11}[-_]$/.test(secret.slice(0, end - at + 1));
    const isCutOff = (end === text.length && !isFirstWord()) || text[end] === '…';
    const isWord = () => !/[\p{L}\d]/u.test(`${text[at - 1] ?? ''}${text[end] ?? ''}`);
    if (secret.length >= LONG ? !isWhole && !isCutOff : !isWord()) continue;
    done += text.slice(from, at) + HIDDEN;
    from = end;
  }
  return done + text.slice(from);
}

export function formEncoded(value: string): string {
  return new URLSearchParams([['', value]]).toString().slice(1);
}

/** Returns the encodings in which programs may repeat the values, longest first. */
export function spellingsOf(values: Iterable<string>): string[] {
  const all = [...values].flatMap((value) => {
    const base64 = value.length >= LONG ? [Buffer.from(value).toString('base64').replace(/=+$/, '')] : [];
    // Most values are ids, tokens or e-mail addresses, which most encodings leave as they are.
    if (/^[\w.@-]+$/.test(value)) return [value, encodeURIComponent(value), ...base64];
    const json = JSON.stringify(value).slice(1, -1);
    const percent = encodeURIComponent(value.toWellFormed());
    return [
      value,
      json,
      // The value escaped twice, as in a JSON body that is quoted inside JSON.
      JSON.stringify(json).slice(1, -1),
      // PHP escapes slashes, and Python escapes all non-ASCII characters.
      json.replaceAll('/', '\\/'),
      json.replaceAll(/[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`),
      percent,
      formEncoded(value),
      value.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;'),
      // A secret with line breaks: error messages join its lines, and logs are searched line by line.
      value.replaceAll(/\s+/g, ' '),
      ...value.split(/\r?\n/).filter((line) => line.length >= 2 * LONG),
      ...base64,
    ];
  });
  return [...new Set(all)].filter((spelling) => spelling !== '').sort((a, b) => b.length - a.length);
}
