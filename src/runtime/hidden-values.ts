// Decides which values of a request or an environment may be shown. A value is hidden unless it is
// known to be harmless, because no list of secret names is complete.

import { existsSync } from 'node:fs';
import { attempt, tryParseJson } from './attempt.ts';
import { hidePathTokens } from './path-tokens.ts';
import { HIDDEN, MAX_SECRETS, rememberLoadSecret } from './secrets.ts';
import { isSecretName } from './secret-names.ts';

/**
 * Receives the hidden values that are distinct enough to be looked for in other texts.
 * @param name of the value's field, or ''
 */
export type OnSecret = (secret: string, name: string) => void;
const ignore: OnSecret = () => {};

const HARMLESS_HEADER =
  /^(accept(-(charset|encoding|language|version))?|content-(type|encoding|language)|cache-control|connection|host|origin|pragma|range|te|user-agent)$/i;
/** Matches parameter names whose value may be shown if it consists of short words, as in `sort=name`. */
const HARMLESS_NAME = /^(sort|order|sort_?by|order_?by|format|fields|include|lang|locale|type|status|version)$/i;
/** Matches the parameters with which a database's URL names a Unix socket. Errors and advice must be able to show its path. */
const SOCKET_NAME = /^(host|(unix_?)?socket(_?path)?)$/i;
const HARMLESS_VALUE = /^(true|false|null|-?\d{0,5}(\.\d{1,6})?)$/i;
/** Matches example passwords. They protect nothing, and hiding them would garble logs and messages. */
const COMMON_WORD = /^(admin|changeme|default|example|guest|mysql|pass|password|postgres|redis|root|secret|test|token|user)$/i;
/**
 * If a hidden value is longer than this, its placeholder shows its size, so that runs with different payloads are not treated as
 * the same.
 */
const LARGE = 4_096;
/** A longer body is shown only by its size, even if it is JSON or a form. Results would otherwise grow with the body. */
const MAX_SHOWN_BODY_LENGTH = 64 * 2 ** 10;
const MIN_COOKIE_PART = 16;
/** A shorter secret of the environment may be a word of a path by chance, and hiding it would rename the scenario. */
const MIN_PATH_SECRET_LENGTH = 12;
/**
 * Matches the names of fields that hold ids and names. Such values help to explain errors, so they are not hidden when `setup`
 * returns them.
 */
const NAMES_A_THING = /(^|[_-])(ids?|names?|ID)$|[a-z](Ids?|IDs?|Names?)$|^(username|tenant)$/;
/** Matches values that are not tokens: a number, a date, words, a sentence, a path, a URL or an e-mail address. */
const NO_TOKEN = /^(-?[\d.]+|\d{4}-\d\d-\d\d(T[\d:.+-]+Z?)?|[A-Z]?[a-z_-]{1,19}|\/[a-z\d/_.-]*|[^@]+@[^@]+\.[a-z]+)$|\s|:\/\//;

function hide(name: string, value: string, onSecret: OnSecret): string {
  if (value === '' || value.startsWith(HIDDEN)) return value;
  if (value.length > LARGE) return `${HIDDEN} (${Math.round(value.length / 1_000)} kB)`;
  // A short number in a field that ends in 'code' or 'key' is more often a status or an id than a PIN.
  const isId = /^\d{1,5}$/.test(value) && /(code|key)$/i.test(name);
  const shortest = isSecretName(name) && !isId ? 4 : 8;
  if (value.length >= shortest && !COMMON_WORD.test(value) && !/^(true|false|null|undefined)$/i.test(value))
    onSecret(value, name);
  return HIDDEN;
}

function shown(name: string, value: string, onSecret: OnSecret): string {
  if (SOCKET_NAME.test(name) && value.startsWith('/')) return value;
  const isHarmless = HARMLESS_VALUE.test(value) || (HARMLESS_NAME.test(name) && /^[a-z,_ +-]{1,40}$/i.test(value));
  return isHarmless && !isSecretName(name) ? value : hide(name, value, onSecret);
}

/** Hides the user part of a URL, which is 'name:password' or a token. */
export function shownUser(user: string, onSecret: OnSecret = ignore): string {
  hide('password', user.slice(user.indexOf(':') + 1) || user.slice(0, -1), onSecret);
  return HIDDEN;
}

/** Hides the user, tokens in the path, and values of query and fragment. `url` may lack its scheme, or be a path. */
export function shownUrl(url: string, onSecret: OnSecret = ignore): string {
  const rest = hideUserAndQuery(url, onSecret);
  // The path of any other URL names a file or a database.
  const isWeb = /^(http|ws)s?:\/\//i.test(rest) || !/^[a-z][a-z\d+.:-]*:\/\//i.test(rest);
  if (!isWeb) return rest;
  // Without a scheme, the host would count as a part of the path.
  const start = /^(\/|[a-z]+:\/\/)/i.test(rest) ? '' : 'http://';
  const report = (token: string): void => {
    onSecret(token, '');
    if (token.includes('%')) onSecret(decoded(token.replaceAll('+', '%2B')), '');
  };
  return hidePathTokens(start + rest, report).slice(start.length);
}

/**
 * Hides the tokens and the secrets of the environment in a URL's path, for names and files that no exit cleans.
 * @param url a whole URL or a path, without a query
 */
export function hidePathSecrets(url: string): string {
  const secrets = secretsOfEnvironment(process.env).filter(({ length }) => length >= MIN_PATH_SECRET_LENGTH);
  const [, origin = '', path = ''] = /^(\w+:\/\/[^/]*)?(.*)$/s.exec(hidePathTokens(url)) ?? [];
  return origin + secrets.reduce((rest, secret) => rest.replaceAll(secret, HIDDEN), path);
}

/** Like `shownUrl`, for a URL whose path may have ids that messages or tags need. */
export function hideUserAndQuery(url: string, onSecret: OnSecret = ignore): string {
  return url
    .replace(/^([a-z][a-z\d+.-]*:\/\/|(?=[^/?#@\s]*:))([^/?#\s]+)@/i, (_, scheme: string, user: string) => {
      return `${scheme}${shownUser(decoded(user.replaceAll('+', '%2B')), onSecret)}@`;
    })
    .replaceAll(/([?#])([^#]*)/g, (_, mark: string, query: string) => mark + shownQuery(query, onSecret));
}

/** Hides the values of 'a=1&b=2'. */
export function shownQuery(query: string, onSecret: OnSecret = ignore): string {
  return query.replaceAll(/[^&]+/g, (pair) => {
    // A part without a name may be a token. A part that ends in the '=' padding of base64 has no name either.
    const [, name, value = ''] = /^([\w.%[\]$-]{1,60})=(?!=*$)(.*)$/s.exec(pair) ?? [];
    if (name === undefined) return /^[a-z_-]{1,12}=?$/i.test(pair) ? pair : hide('', pair, onSecret);
    const kept = shown(decoded(name), decoded(value), onSecret);
    if (!kept.startsWith(HIDDEN)) return pair;
    hide(name, value, onSecret);
    return `${name}=${kept}`;
  });
}

/** Whether a header of this name never holds a secret. Any other header may, whatever its name. */
export function isHarmlessHeader(name: string): boolean {
  return HARMLESS_HEADER.test(name);
}

/** Hides the value of an HTTP header or of gRPC metadata. */
export function shownHeader(name: string, value: string, onSecret: OnSecret = ignore): string {
  if (isHarmlessHeader(name)) return value;
  // Also report parts of the value, because a server may echo only the token, the password, or one cookie.
  const [, scheme, credentials] = /^(\w+) +(\S+)$/.exec(value) ?? [];
  if (credentials !== undefined) hide(name, credentials, onSecret);
  if (credentials !== undefined && /^basic$/i.test(scheme ?? ''))
    shownUser(Buffer.from(credentials, 'base64').toString(), onSecret);
  for (const [, key = '', part = ''] of value.matchAll(/(?:^|[\s;,])([\w.-]+)="?([^\s;,"]+)/g)) shown(key, part, onSecret);
  return shown(name, value, onSecret);
}

/** Hides the values of plain data, and keeps its shape. */
export function shownData(data: unknown, onSecret: OnSecret = ignore, name = ''): unknown {
  if (typeof data === 'string') return shown(name, data, onSecret);
  if (typeof data === 'number' || typeof data === 'bigint') return shown(name, String(data), onSecret) === HIDDEN ? HIDDEN : data;
  if (Array.isArray(data)) return data.map((item) => shownData(item, onSecret, name));
  if (typeof data !== 'object' || data === null) return data;
  // Everything nested under a secret name is secret.
  const nameOf = (key: string): string => (isSecretName(name) ? name : key);
  return Object.fromEntries(Object.entries(data).map(([key, item]) => [key, shownData(item, onSecret, nameOf(key))]));
}

/** Hides the values of a body of JSON or of a form. Any other body, and a very long one, is hidden as a whole. */
export function shownBody(body: string, onSecret: OnSecret = ignore): string {
  if (body.length > MAX_SHOWN_BODY_LENGTH) {
    if (onSecret !== ignore) reportSecretsOfBody(body, onSecret);
    return hide('', body, onSecret);
  }
  const data = tryParseJson(body);
  if (data === undefined) return shownText(body, onSecret);
  const kept = JSON.stringify(shownData(data, onSecret));
  return kept === JSON.stringify(data) ? body : kept;
}

/** Reports the secrets that `shownBody` hides. Of those without a secret name, it reports only as many as can be remembered. */
function reportSecretsOfBody(body: string, onSecret: OnSecret): void {
  const data = tryParseJson(body);
  if (data === undefined) return void shownText(body, onSecret);
  const found = new Set<string>();
  const report: OnSecret = (secret, name) => {
    found.add(secret);
    onSecret(secret, name);
  };
  forEachValue(data, '', undefined, (name, value) => {
    if (found.size < MAX_SECRETS || isSecretName(name)) shown(name, value, report);
  });
}

/** Like `shownBody`, for a body that is not JSON. */
function shownText(body: string, onSecret: OnSecret): string {
  if (/^[\w.%[\]-]+=[^\n]*$/.test(body)) return shownQuery(body, onSecret);
  // Finds the credentials of XML, YAML, GraphQL and multipart forms.
  for (const [, name = '', value = ''] of body.matchAll(/\b([\w-]{1,40})\b(?=["']?(?:[>=:]|\r\n\r\n) ?["']?([^\s"'<>,;&)]+))/g))
    if (isSecretName(name)) hide(name, value, onSecret);
  return hide('', body, onSecret);
}

/**
 * Returns the secrets among environment variables: values with a secret name, and credentials in
 * URLs.
 * @param used names that a scenario reads. Their values are secret unless they look harmless.
 * @param isShown whether the value of a field inside a variable is no secret
 */
export function secretsOfEnvironment(
  environment: Readonly<Record<string, unknown>>,
  used: readonly string[] = [],
  isShown?: (field: string, value: string) => boolean,
): string[] {
  const found: string[] = [];
  const onSecret: OnSecret = (secret, field) => {
    if (isShown?.(field, secret) !== true) found.push(secret);
  };
  for (const [name, value] of Object.entries(environment)) {
    if (typeof value !== 'string') continue;
    if (/^OTEL_.*HEADERS$/.test(name)) shownQuery(value.replaceAll(',', '&'), onSecret);
    else if (/^[a-z][a-z\d+.:-]*:\/\//i.test(value)) {
      hideUserAndQuery(value.replace(/^jdbc:/, ''), onSecret);
      // The path of a webhook URL is its secret.
      if (isSecretName(name) || /hook/i.test(name)) for (const part of value.split('/').slice(3)) hide('', part, onSecret);
    } else if (isSecretName(name) || (used.includes(name) && !/^([a-z]+|[\d.]+[a-z]{0,2}|([\w.-]+:\d+,?)+)$/.test(value))) {
      if (!existsSync(value)) shownHeader(isSecretName(name) ? 'secret' : '', value, onSecret);
    }
  }
  return found;
}

/**
 * Remembers a secret that the load uses, so that it is hidden in output. Skips values that are too short or too common to search
 * for.
 */
export function rememberValue(name: string, value: string): void {
  if (value.length > LARGE) rememberLoadSecret(value);
  else hide(name, value, rememberLoadSecret);
}

/** Remembers the value of a cookie, also as the server sees it: decoded, and without its signature. */
export function rememberCookie(name: string, value: string): void {
  rememberValue(name, value);
  if (!/[%".:|]/.test(value)) return;
  const plain = attempt(() => decodeURIComponent(value.replaceAll('"', ''))) ?? value;
  if (plain !== value) rememberValue(name, plain);
  for (const part of plain.split(/[.:|]/)) if (part.length >= MIN_COOKIE_PART && part !== plain) rememberLoadSecret(part);
}

/** Remembers the values of a row that are under a secret name, at any depth. */
export function rememberSecretsOfRow(row: unknown): void {
  forEachValue(row, '', new Set(), (name, value) => {
    if (isSecretName(name)) rememberValue(name, value);
  });
}

/** Remembers the result of `setup`: values under a secret name, and others that may be tokens. */
export function rememberSecretsOfSetup(result: unknown): void {
  forEachValue(result, '', new Set(), (name, value) => {
    if (/^[a-z][a-z\d+.-]*:\/\//i.test(value)) hideUserAndQuery(value, rememberLoadSecret);
    const [, credentials] = /^(?:Bearer|Basic|Token) (\S+)$/i.exec(value) ?? [];
    if (credentials !== undefined) rememberValue(name, credentials);
    else if (/cookie/i.test(name) && value.includes('=')) shownHeader(name, value, rememberLoadSecret);
    else if (isSecretName(name) || (!NAMES_A_THING.test(name) && !NO_TOKEN.test(value))) rememberValue(name, value);
  });
}

/**
 * Visits all strings and numbers with their field names. Everything nested under a secret name gets that name.
 * @param seen undefined if the data cannot have a cycle
 */
function forEachValue(
  data: unknown,
  name: string,
  seen: Set<object> | undefined,
  visit: (name: string, value: string) => void,
): void {
  if (typeof data === 'string' || typeof data === 'number' || typeof data === 'bigint') return visit(name, String(data));
  if (typeof data !== 'object' || data === null || ArrayBuffer.isView(data) || seen?.has(data) === true) return;
  seen?.add(data);
  if (Array.isArray(data) || data instanceof Set) for (const item of data) forEachValue(item, name, seen, visit);
  else
    for (const [key, item] of data instanceof Map ? data : Object.entries(data))
      forEachValue(item, isSecretName(name) ? name : String(key), seen, visit);
}

/** Returns the secrets of one request. Those with a secret name come first. @param isWanted selects secrets by their names */
export function secretsOfRequest(
  url: string,
  headers: Readonly<Record<string, unknown>>,
  body?: string,
  isWanted: (name: string) => boolean = () => true,
): string[] {
  const named: string[] = [];
  const others: string[] = [];
  const onSecret: OnSecret = (secret, name) => {
    if (isWanted(name)) (isSecretName(name) ? named : others).push(secret);
  };
  hideUserAndQuery(url, onSecret);
  for (const [name, value] of Object.entries(headers)) shownHeader(name, String(value), onSecret);
  if (body !== undefined) reportSecretsOfBody(body, onSecret);
  return named.concat(others);
}

export function decoded(text: string): string {
  return attempt(() => decodeURIComponent(text.replaceAll('+', ' '))) ?? text;
}
