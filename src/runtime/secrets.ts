// Remembers the secrets of this process, and hides them in free text, where a server, a log or an
// error may repeat them. `hidden-values.ts` decides which values are secrets.

import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { fingerprint, FingerprintTable, type OnEntry } from './fingerprint-table.ts';
import { CREDENTIAL, UNQUOTED_CREDENTIAL } from './secret-names.ts';
import { formEncoded, HIDDEN, hideOne, Spellings, spellingsOf } from './secret-spellings.ts';

export { HIDDEN };

/** Keys of the environment data through which threads inherit the secrets that were remembered before they started. */
const INHERITED = 'windtunnel.secrets';
const INHERITED_TABLE = 'windtunnel.fingerprints';
/** Limit on remembered secrets, which bounds the time to search a text. A large body can have any number of secret values. */
export const MAX_SECRETS = 1_000;

/** What stands between a name and its quoted value: the name's own quote, the separator, a list's bracket, a colour, Python's b. */
const BEFORE_VALUE = String.raw`(?:\\?["'])?(?: ?(?:=>|[:=])|(?<=\('[\w-]{1,60}'),)\s{0,20}(?:\[\s{0,20})?(?:\x1b\[\d\dm)?b?`;

/** Patterns for values whose context marks them as possible credentials. The first group of each match is kept. */
const NAMED = [
  // A long value in a URL's query. Access logs and labels may repeat the URLs that a user's function requested.
  /([?&][\w.%[\]-]{1,60}=)[^\s&#"'<>\\]{8,}/g,
  /(\b(?:cookie|authorization|x-api-key)["']?: ?["']?)[^\r\n"']{8,}/gi,
  // The login of a URL. A search that began with the scheme would try every word.
  /(:\/\/)(?<=\b[a-z][a-z\d+.-]{0,30}:\/\/)[^\s/?#@"'<>]{1,500}(?=@)/gi,
  /(\b(?:Bearer|Basic) )(?![a-z][a-z-]*(?:[\s.,:=]|$))[\w.~+/-]{8,}=*/g,
  new RegExp(String.raw`(${UNQUOTED_CREDENTIAL}=)(?!>|b?\\?["'])[^\s&;,"'<>]+`, 'gi'),
  // A quoted value, as in JSON and as Node, Python and Ruby print objects: "token":"a", token: 'a', token='a', 'token' => 'a'.
  new RegExp(String.raw`(${CREDENTIAL}${BEFORE_VALUE}(["'\x60]))(?:(?!\2)[^\\\n]|\\.){1,4000}`, 'gi'),
  // The same within a JSON string.
  new RegExp(String.raw`(${CREDENTIAL}${BEFORE_VALUE}\\")(?:[^"\\\n]|\\[^"]){1,4000}`, 'gi'),
  // The text that V8 quotes around a syntax error in JSON. The start of an HTML or XML page is kept, because it is harmless and
  // explains the error.
  /(Unexpected token '.{1,2}', )(?!\\?"<(?:!doctype|html|\?xml))(?:\.\.\.)?\\?".{1,120}?(?= is not valid JSON)/gis,
];

const secrets = new Set<string>(getEnvironmentData(INHERITED) as string[] | undefined);
let spellings = new Spellings(secrets);

const inheritedMemory = getEnvironmentData(INHERITED_TABLE) as SharedArrayBuffer | undefined;
/** Hashes of the secrets that the load uses. Undefined until one is remembered, or a load generator starts. */
let table = inheritedMemory && new FingerprintTable(inheritedMemory);
/** Hashes of secrets that have not yet been sent to another process. Undefined if no process collects them. */
let unreported: number[] | undefined;

/** Names that `rememberSecrets` ignores in this thread. */
const publicNames = new Set<string>();
const PLAIN_NAME = /^[A-Za-z][a-z_-]{0,30}\d{0,2}$/;

/**
 * Declares names that reports show anyway, such as that of the project. A development password often equals such a name. Hiding
 * that word would garble paths and commands, and the gaps would give the password away. It stays hidden where its context marks it
 * as a credential, as in a URL's login. A name that does not consist of plain words is ignored.
 */
export function declarePublicNames(names: readonly string[]): void {
  const before = secrets.size;
  for (const name of names.filter((each) => PLAIN_NAME.test(each) && !tokenSpellings.includes(each))) {
    publicNames.add(name);
    secrets.delete(name);
  }
  if (secrets.size !== before) applySecrets();
}

/** From now on, `hideSecrets` hides these values, also in threads that start later. */
export function rememberSecrets(values: Iterable<string>): void {
  const before = secrets.size;
  for (const value of values) if (secrets.size < MAX_SECRETS && !publicNames.has(value)) secrets.add(value);
  if (secrets.size !== before) applySecrets();
}

function applySecrets(): void {
  spellings = new Spellings(secrets);
  setEnvironmentData(INHERITED, [...secrets]);
}

/** Spellings of the secrets that `hideTokens` hides. */
let tokenSpellings: string[] = [];

/** Like `rememberSecrets`, for values that no word or figure can be mistaken for. They are hidden in names too. */
export function rememberTokens(tokens: readonly string[]): void {
  rememberSecrets(tokens);
  tokenSpellings = [...new Set([...tokenSpellings, ...spellingsOf(tokens.filter((token) => secrets.has(token)))])];
}

/** Hides only the values of `rememberTokens` in this thread, so it is safe for any text. */
export function hideTokens(text: string): string {
  // With the line break, a name that only equals the start of a token does not count as cut off.
  return tokenSpellings.reduce(hideOne, `${text}\n`).slice(0, -1);
}

/**
 * Returns the table that threads share. Call it before a thread starts, so that each thread also hides the secrets that the other
 * thread finds.
 */
export function shareLoadSecrets(): FingerprintTable {
  if (table === undefined) setEnvironmentData(INHERITED_TABLE, (table = new FingerprintTable()).memory);
  return table;
}

const addEntry: OnEntry = (bucketHash, checkHash) => {
  shareLoadSecrets().add(bucketHash, checkHash);
  unreported?.push(bucketHash, checkHash);
};

/**
 * Like `rememberSecrets`, but for values of which a load can have very many: those of data files, tokens and cookies. They are
 * hidden as whole words, and in all threads at once.
 */
export function rememberLoadSecret(value: string): void {
  // Compute all encodings only for values with special characters, because a load may call this in every iteration.
  if (/[^!-~]|["\\<>&]/.test(value)) {
    for (const spelling of spellingsOf([value.trim()])) fingerprint(spelling, addEntry);
    return;
  }
  fingerprint(value, addEntry);
  if (/[^\w.!'()*~-]/.test(value)) fingerprint(encodeURIComponent(value), addEntry);
  if (/[!'()~]/.test(value)) fingerprint(formEncoded(value), addEntry);
  if (value.includes('/')) fingerprint(value.replaceAll('/', '\\/'), addEntry);
}

/** Stands before a secret of `rememberPathSecret` in the table, so that the secret alone is not found. */
const PATH_MARK = '\uFFFF';
const IN_PATH = /(?<=\/|%2F)[\w+~-]{8,36}/gi;

/** Like `rememberLoadSecret`, but the value is hidden only after a slash. It must have 8 to 36 characters that need no encoding. */
export function rememberPathSecret(value: string): void {
  fingerprint(PATH_MARK + value, addEntry);
}

/**
 * Starts collecting this thread's fingerprints (hashes of secrets) for another process. Returns a function that removes and
 * returns those collected so far.
 */
export function collectFingerprints(): () => Int32Array {
  const entries = (unreported ??= []);
  return () => Int32Array.from(entries.splice(0));
}

/** Remembers the secrets that `collectFingerprints` has found in another process. */
export function addFingerprints(entries: Int32Array): void {
  const { add } = shareLoadSecrets();
  for (let at = 0; at < entries.length; at += 2) add(entries[at] as number, entries[at + 1] as number);
}

/** Forgets all secrets. Test files share a process, and one file's password may be an ordinary word in the next. */
export function forgetSecrets(): void {
  secrets.clear();
  publicNames.clear();
  spellings = new Spellings([]);
  tokenSpellings = [];
  table = undefined;
  unreported = undefined;
  setEnvironmentData(INHERITED, undefined);
  setEnvironmentData(INHERITED_TABLE, undefined);
}

/** Whether any thread has remembered a secret of the load. */
export function hasLoadSecrets(): boolean {
  return table?.isEmpty === false;
}

/** Hides only the secrets of the load. The text never gets longer. */
export function hideLoadSecrets(text: string): string {
  const known = table;
  if (known === undefined || known.isEmpty) return text;
  const hideInPath = (value: string): string => (known.replace(PATH_MARK + value, '') === '' ? HIDDEN : value);
  return known.replace(text, HIDDEN).replace(IN_PATH, hideInPath);
}

/** A request that is sent again and again passes the same list to `hideSecrets` for each of its failures. */
const spellingsOfLists = new WeakMap<readonly string[], Spellings>();

function findSpellings(list: readonly string[]): Spellings {
  let found = spellingsOfLists.get(list);
  if (found === undefined) spellingsOfLists.set(list, (found = new Spellings(list)));
  return found;
}

/**
 * Replaces remembered secrets and named credentials by '***', also a secret that is cut off at the end of the text.
 * @param more secrets of this text alone, such as those of the request to which it is the response. The list must not change
 */
export function hideSecrets(text: string, more: readonly string[] = []): string {
  const withoutMore = more.length === 0 ? text : findSpellings(more).hideIn(text);
  const withoutKnown = hideLoadSecrets(spellings.hideIn(withoutMore));
  // Most texts have no match, and `search` finds that out in half the time of `replace`.
  return NAMED.reduce((rest, pattern) => (rest.search(pattern) < 0 ? rest : rest.replace(pattern, `$1${HIDDEN}`)), withoutKnown);
}
