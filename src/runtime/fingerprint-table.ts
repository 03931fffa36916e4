// Finds any of very many secrets in a text. The table holds hashes in memory that threads share, so
// its size is fixed, and the time for a text does not depend on the number of secrets.

import { BEFORE_PIN } from './secret-names.ts';

/**
 * Slots of a bucket, which fills one cache line. The first half of a bucket is never overwritten, and the second half is a FIFO
 * queue.
 */
const SLOTS = 16;
const BUCKETS = 2 ** 18;

const MIN_SECRET_LENGTH = 4;
const MAX_SECRET_LENGTH = 8_192;
/**
 * The table also has entries for the first 8, 32, 128 ... characters of each secret, so that a search can stop at the first
 * prefix that is missing.
 */
const FIRST_PREFIX = 8;
const PREFIX_GROWTH = 4;
/** Mask that distinguishes the entry of a prefix from that of a whole secret. */
const PREFIX = 0x5bd1e995;

/** Matches a short number. It is more often a port, a year or a count than a PIN, unless a word such as 'pin' precedes it. */
const SHORT_NUMBER = /^[\d.:-]{1,7}$/;

/** Receives one entry of the table as two hashes: one selects the bucket, and the other is stored in it. */
export type OnEntry = (bucketHash: number, checkHash: number) => void;

/** Calls `onEntry` for each entry that `secret` needs. */
export function fingerprint(secret: string, onEntry: OnEntry): void {
  if (secret.length < MIN_SECRET_LENGTH || secret.length > MAX_SECRET_LENGTH) return;
  let bucket = 0;
  let check = 0;
  for (let at = 0, prefix = FIRST_PREFIX; at < secret.length; at++) {
    if (at === prefix) {
      onEntry(bucket, check ^ PREFIX);
      prefix *= PREFIX_GROWTH;
    }
    bucket = nextBucketHash(bucket, secret.charCodeAt(at));
    check = nextCheckHash(check, secret.charCodeAt(at));
  }
  onEntry(bucket, check);
}

/**
 * Returns memory for the slots, and for the in-use flag after them.
 * @param buckets a power of two
 */
export function tableMemory(buckets: number): SharedArrayBuffer {
  return new SharedArrayBuffer((buckets * SLOTS + 1) * 4);
}

/** A hash table of secrets' fingerprints. When a bucket is full, it keeps its oldest and its newest entries. */
export class FingerprintTable {
  readonly memory: SharedArrayBuffer;
  readonly #slots: Int32Array;
  readonly #isUsed: Int32Array;

  /** @param memory the memory of another thread's table, or new memory from `tableMemory` */
  constructor(memory: SharedArrayBuffer = tableMemory(BUCKETS)) {
    this.memory = memory;
    this.#slots = new Int32Array(memory, 0, memory.byteLength / 4 - 1);
    this.#isUsed = new Int32Array(memory, memory.byteLength - 4);
  }

  get isEmpty(): boolean {
    return this.#isUsed[0] === 0;
  }

  readonly add: OnEntry = (bucketHash, checkHash) => {
    if (this.isEmpty) this.#isUsed[0] = 1;
    const slots = this.#slots;
    const first = this.#firstSlot(bucketHash);
    // Zero marks a free slot.
    const entry = checkHash || 1;
    for (let at = first; at < first + SLOTS; at++) {
      const held = slots[at] || Atomics.compareExchange(slots, at, 0, entry);
      if (held === 0 || held === entry) return;
    }
    slots.copyWithin(first + SLOTS / 2, first + SLOTS / 2 + 1, first + SLOTS);
    slots[first + SLOTS - 1] = entry;
  };

  /**
   * Replaces each secret that is not part of a longer word. Also replaces the beginning of a secret that an ellipsis has cut off.
   */
  replace(text: string, replacement: string): string {
    let done = '';
    let from = 0;
    let afterEscape = 0;
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === 0x25 || code === 0x5c || code === 0x1b) afterEscape = at + escapeLength(text, at);
      if (code <= 0x20 || (at !== afterEscape && isInWord(text.charCodeAt(at - 1)))) continue;
      const end = this.#endOfSecret(text, at);
      if (end === at) continue;
      // A secret may begin inside another one, and end after it.
      if (at >= from) done += text.slice(from, at) + replacement;
      from = Math.max(from, end);
    }
    return done + text.slice(from);
  }

  /** Returns the end of the longest secret at `start`, or `start` if there is none. */
  #endOfSecret(text: string, start: number): number {
    let bucket = 0;
    let check = 0;
    let found = start;
    for (let end = start + 1, prefix = FIRST_PREFIX; end <= text.length; end++) {
      const length = end - start;
      bucket = nextBucketHash(bucket, text.charCodeAt(end - 1));
      check = nextCheckHash(check, text.charCodeAt(end - 1));
      const next = end < text.length ? text.charCodeAt(end) : 0;
      if (length >= MIN_SECRET_LENGTH && !isInWord(next) && this.#has(bucket, check) && !isPlainNumber(text, start, end))
        found = end;
      if (length === prefix) {
        if (!this.#has(bucket, check ^ PREFIX)) break;
        prefix *= PREFIX_GROWTH;
      }
      const isCutOff = length >= FIRST_PREFIX && (next === 0x2026 || (next === 0x2e && text.startsWith('...', end)));
      if (isCutOff && found === start && !/\s/.test(text.slice(start, end))) return end;
    }
    return found;
  }

  #has(bucketHash: number, checkHash: number): boolean {
    const first = this.#firstSlot(bucketHash);
    for (let at = first; at < first + SLOTS && this.#slots[at] !== 0; at++) if (this.#slots[at] === (checkHash || 1)) return true;
    return false;
  }

  #firstSlot(bucketHash: number): number {
    return bucketHash & (this.#slots.length - SLOTS);
  }
}

// Multiply and xorshift, with the constants of MurmurHash3's finaliser.
function nextBucketHash(hash: number, code: number): number {
  const product = Math.imul(hash + code + 1, 0x85ebca6b);
  return product ^ (product >>> 15);
}

function nextCheckHash(hash: number, code: number): number {
  const product = Math.imul(hash + code + 1, 0xc2b2ae35);
  return product ^ (product >>> 13);
}

/**
 * Whether a character is an ASCII letter or digit. Other letters count as word boundaries, because Chinese and Japanese put no
 * space before a value.
 */
function isInWord(code: number): boolean {
  return (code >= 0x30 && code <= 0x39) || ((code | 0x20) >= 0x61 && (code | 0x20) <= 0x7a);
}

/**
 * Returns the length of the escape sequence at `at` ('%20', '\n', a colour code). Such a sequence ends in a letter or digit, but
 * still counts as a word boundary.
 */
function escapeLength(text: string, at: number): number {
  if (text[at] === '%') return 3;
  if (text[at] === '\\' && text[at + 1] !== 'u') return 2;
  // oxlint-disable-next-line no-control-regex
  return /^(?:\u001b|\\u001b)\[[\d;]*m/i.exec(text.slice(at, at + 30))?.[0].length ?? 6;
}

function isPlainNumber(text: string, start: number, end: number): boolean {
  return SHORT_NUMBER.test(text.slice(start, end)) && !BEFORE_PIN.test(text.slice(Math.max(0, start - 12), start));
}
