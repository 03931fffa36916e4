// Finds the tokens in the path of a URL, such as that of /reset/Zq7Kx91mPw4Tn8Rb. No name marks them as secrets, so their form decides.

import { BEFORE_PATH_TOKEN, isSecretName } from './secret-names.ts';
import { HIDDEN, rememberLoadSecret, rememberPathSecret } from './secrets.ts';
import { isWord } from './tokens.ts';
import { looksRandom, looksUnpronounceable } from './random-text.ts';

/** Matches the origin, if there is one, and the path. */
const URL_PARTS = /^([a-z][a-z\d+.-]*:\/\/[^/?#]*)?([^?#]*)/i;
/** Matches a run of the characters of base64, or else an escape, whose digits must not count as the start of a run. */
const CANDIDATE = /(?:[\w+~-]|%2[bf]){8,}|%[\da-f]{2}/gi;
/** Like `CANDIDATE`, with the shorter tokens that only their place gives away. */
const SHORT_CANDIDATE = /(?:[\w+~-]|%2[bf]){6,}|%[\da-f]{2}/gi;
const THREE_DIGITS = /^(?:\D*\d){3}/;
/** Matches numbers up to 64 bits, and the part of a timestamp between two hyphens or colons. */
const NUMBER_OR_TIME = /^(\d{1,20}|\d+T\d+Z?)$/;
/** Matches what is more often an id than a secret: a short value, a UUID, MongoDB's ObjectId or a ULID. */
const ID = /^([\w+~-]{8,11}|[\da-fA-F]{8}(-[\da-fA-F]{4}){3}-[\da-fA-F]{12}|[\da-f]{24}|0[\dA-Z]{25})$/;
/** A token with fewer than three digits needs this length to be told from an abbreviation. */
const MIN_LETTERS = 16;
/** No word has this length. */
const LONG = 32;
/** From this length on, random letters of one case are more often a token than a word of another language. */
const MIN_ONE_CASE_LETTERS = 24;
/** Limit on the text that is searched before each candidate, so that a long path takes linear time. */
const MAX_CONTEXT_LENGTH = 200;

function isMadeOfWords(text: string): boolean {
  return text.split(/[_+~-]|%2[bf]/i).every((part) => isWord(part) || NUMBER_OR_TIME.test(part));
}

/**
 * A wider rule than `isToken`, for URLs that are shown. Hiding a name there costs little, but in a route's name it would merge two
 * routes.
 * @param before the part of the URL before the text
 */
function mayBeToken(text: string, before: string): boolean {
  if (text.length >= 8 && isToken(text)) return true;
  if (BEFORE_PATH_TOKEN.test(before)) return !isMadeOfWords(text) || /\d{12}/.test(text);
  if (isMadeOfWords(text) || !looksRandom(text)) return false;
  return /.[A-Z\d]/.test(text) || text.length >= MIN_ONE_CASE_LETTERS || looksUnpronounceable(text);
}

function isToken(text: string): boolean {
  const hasDigits = THREE_DIGITS.test(text);
  if (!hasDigits && text.length < MIN_LETTERS) return false;
  if (isMadeOfWords(text)) return hasDigits && (isSecretName(text) || (text.length >= LONG && ID.test(text)));
  if (hasDigits) return true;
  // Long words of other languages look random too, but they have no capitals or digits inside.
  return (/.[A-Z\d]/.test(text) || text.length >= LONG) && looksRandom(text);
}

/** @param url a whole URL, or a path with or without a query */
export function findPathTokens(url: string): string[] {
  const [, , path = ''] = URL_PARTS.exec(url) ?? [];
  return path.match(CANDIDATE)?.filter(isToken) ?? [];
}

/** Hides the tokens in the path of any URL, also of one that the load has not requested. Hiding them again changes nothing. */
export function hidePathTokens(url: string, onToken?: (token: string) => void): string {
  return url.replace(URL_PARTS, (_, origin: string = '', path: string) => {
    const hide = (text: string, at: number): string => {
      const offset = origin.length + at;
      if (!mayBeToken(text, url.slice(Math.max(0, offset - MAX_CONTEXT_LENGTH), offset))) return text;
      onToken?.(text);
      return HIDDEN;
    };
    return origin + path.replaceAll(SHORT_CANDIDATE, hide);
  });
}

/**
 * From now on, `hideSecrets` hides the tokens of this URL. A likely id is hidden only in paths, because messages such as 'order X
 * was lost' need it.
 */
export function rememberPathTokens(url: string): void {
  for (const token of findPathTokens(url)) {
    if (ID.test(token)) rememberPathSecret(token);
    else rememberLoadSecret(token);
    if (token.includes('%')) rememberLoadSecret(decodeURIComponent(token));
  }
}
