// Recognises tokens by their form, for values whose name does not say whether they are secret.

import { existsSync } from 'node:fs';

/** Shorter values may be ids that a result needs. */
const MIN_LENGTH = 12;
/** A later word of a name in camel case. */
const NEXT_WORD = String.raw`([A-Z][a-z]{2,14}|To|By|Of|In|On|Up|Id|Ms|ID|API|URL|HTTP|JSON|[PV]\d)\d{0,3}`;
/** Matches an abbreviation, a number, or words with a few digits: 'e2e', '300ms', 'EUROPE', 'addToCart', 'oauth2Login'. */
const WORD = new RegExp(
  String.raw`^(\w{0,3}|\d{1,11}[a-z]{0,2}|[A-Z]{1,15}\d{0,3}|[A-Za-z][a-z]{1,14}\d{0,3}(${NEXT_WORD}){0,5})$`,
);
const DATE = /^\d{4}-?\d\d-?\d\dT\d*Z?$/;
/** Matches the start of a URL up to its path, or a whole host name. Hosts are shown, even if their names are random. */
const HOST = /\b[a-z][a-z\d+.-]{0,30}:\/\/[^/?#\s]*|^([a-z\d-]+\.)+[a-z]{2,12}(:\d+)?$/g;

export function isWord(text: string): boolean {
  return WORD.test(text);
}

/** Returns the parts of a value that are long, and are no words, numbers, dates, hosts or existing paths. */
export function findTokens(value: string, minLength = MIN_LENGTH): string[] {
  if (existsSync(value)) return [];
  const parts = value.replaceAll(HOST, ' ').split(/[^\w+~-]+/);
  return parts.filter((part) => part.length >= minLength && !DATE.test(part) && !part.split(/[_+~-]/).every(isWord));
}
