// Decides whether one name is a misspelling of another. A verdict rests on this, so it is much stricter than `didYouMean`:
// http_errors_total is no misspelling of http_requests_total, nor is http_5xx of http_4xx, or get_errors of set_errors.

import { editDistance } from './did-you-mean.ts';

/** One edit turns a shorter word into many others, such as 'get' into 'set'. */
const MIN_EDITED_LENGTH = 4;
/** A word of this length may have two edits. */
const LONG_WORD = 8;
const MIN_ABBREVIATION = 3;

/** Returns the name among `existing` that was probably meant by `name`, which does not exist. */
export function findMeant(name: string, existing: Iterable<string>): string | undefined {
  const words = splitWords(name);
  for (const other of existing) if (other !== name && isSameName(words, splitWords(other))) return other;
  return undefined;
}

function splitWords(name: string): string[] {
  const words = name.split(/[^\p{L}\d]+|(?<=\p{Ll})(?=\p{Lu})/u);
  return words.filter((word) => word !== '').map((word) => word.toLowerCase());
}

function isSameName(given: readonly string[], other: readonly string[]): boolean {
  if (given.length === 0) return false;
  if (given.join('') === other.join('') || given.toSorted().join() === other.toSorted().join()) return true;
  // Libraries put a namespace before a name, as in shop_http_errors_total. Many names end in the same two words.
  if (given.length > 2 && other.slice(-given.length).join() === given.join()) return true;
  const differing = given.flatMap((word, at) => (word === other[at] ? [] : [at]));
  const [at = 0] = differing;
  return given.length === other.length && differing.length === 1 && isSameWord(given[at] as string, other[at] as string);
}

function isSameWord(given: string, other: string): boolean {
  if (/\d/.test(given + other)) return false;
  const shorter = given.length < other.length ? given : other;
  if (shorter.length >= MIN_ABBREVIATION && given.startsWith(shorter) && other.startsWith(shorter)) return true;
  // A prefix such as 'un' or 'in' is two edits, and makes the opposite word.
  const maxEdits = shorter.length >= LONG_WORD && given[0] === other[0] ? 2 : 1;
  return Math.max(given.length, other.length) >= MIN_EDITED_LENGTH && editDistance(given, other) <= maxEdits;
}
