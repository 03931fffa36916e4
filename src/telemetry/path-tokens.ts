// Finds the tokens in the path of a URL, such as that of /reset/Zq7Kx91mPw4Tn8Rb. No name marks them as secrets, so their form decides.

import { isSecretName } from '../runtime/secret-names.ts';
import { HIDDEN, rememberLoadSecret, rememberPathSecret } from '../runtime/secrets.ts';
import { isWord } from '../runtime/tokens.ts';
import { looksRandom } from './random-text.ts';

/** Matches the origin, if there is one, and the path. */
const URL_PARTS = /^([a-z][a-z\d+.-]*:\/\/[^/?#]*)?([^?#]*)/i;
/** Matches a run of the characters of base64, or else an escape, whose digits must not count as the start of a run. */
const CANDIDATE = /(?:[\w+~-]|%2[bf]){8,}|%[\da-f]{2}/gi;
const THREE_DIGITS = /^(?:\D*\d){3}/;
/** Matches numbers up to 64 bits, and the part of a timestamp between two hyphens or colons. */
const NUMBER_OR_TIME = /^(\d{1,20}|\d+T\d+Z?)$/;
/** Matches what is more often an id than a secret: a short value, a UUID, MongoDB's ObjectId or a ULID. */
const ID = /^([\w+~-]{8,11}|[\da-fA-F]{8}(-[\da-fA-F]{4}){3}-[\da-fA-F]{12}|[\da-f]{24}|0[\dA-Z]{25})$/;
/** A token with fewer than three digits needs this length to be told from an abbreviation. */
const MIN_LETTERS = 16;
/** No word has this length. */
const LONG = 32;

function isToken(text: string): boolean {
  const hasDigits = THREE_DIGITS.test(text);
  if (!hasDigits && text.length < MIN_LETTERS) return false;
  if (text.split(/[_+~-]|%2[bf]/i).every((part) => isWord(part) || NUMBER_OR_TIME.test(part)))
    return hasDigits && (isSecretName(text) || (text.length >= LONG && ID.test(text)));
  if (hasDigits) return true;
  // Long words of other languages look random too, but they have no capitals or digits inside.
  return (/.[A-Z\d]/.test(text) || text.length >= LONG) && looksRandom(text);
}

/** @param url a whole URL, or a path with or without a query */
export function findPathTokens(url: string): string[] {
  const [, , path = ''] = URL_PARTS.exec(url) ?? [];
  return path.match(CANDIDATE)?.filter(isToken) ?? [];
}

/** Hides the tokens in the path of any URL, also of one that the load has not requested. */
export function hidePathTokens(url: string): string {
  return url.replace(URL_PARTS, (_, origin: string = '', path: string) => {
    return origin + path.replaceAll(CANDIDATE, (text) => (isToken(text) ? HIDDEN : text));
  });
}

/**
 * From now on, `hideSecrets` hides the tokens of this URL. A likely id is hidden only in paths, because messages such as 'order X
 * was lost' need it.
 * @param shownPath a path that names its load, and whose tokens must therefore stay
 */
export function rememberPathTokens(url: string, shownPath = ''): void {
  for (const token of findPathTokens(url)) {
    if (shownPath.includes(token)) continue;
    if (ID.test(token)) rememberPathSecret(token);
    else rememberLoadSecret(token);
    if (token.includes('%')) rememberLoadSecret(decodeURIComponent(token));
  }
}
