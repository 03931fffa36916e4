// Finds what a request asks for where one path serves many things: a GraphQL operation, a JSON-RPC method, or a page.

import { attempt } from '../../../runtime/attempt.ts';
import { peek } from '../../../runtime/peek.ts';
import { isPathValue } from '../../../telemetry/path-values.ts';
import { looksRandom } from '../../../runtime/random-text.ts';
import { isWord } from '../../../runtime/tokens.ts';

/** A larger body is an upload, and parsing it would slow the generator down. */
export const MAX_BODY_BYTES = 2 ** 18;
const OPERATION_FIELD = /"(?:query|operationName|jsonrpc)"/;
const GRAPHQL_OPERATION =
  /(?:^|\})\s*(?:(?:query|mutation|subscription)\s+(\w+)|(?:query|mutation|subscription)?\s*(?:\([^)]*\))?\s*\{\s*(?:\w+\s*:\s*)?(\w+))/;
/** Matches the start of a selection, which a search for 'query shoes' or for '{job="api"}' lacks. */
const GRAPHQL_SELECTION = /\{\s*(?:#|\.{3}|\w+\b\s*[\w({}:,@#.])/;

/**
 * Nothing in a request tells `action=history` from the search `q=history`. So a value is left out, like any that may be private,
 * unless frameworks dispatch on its parameter.
 */
const DISPATCH_PARAMETERS = ['action', 'controller', 'rest_route', '_route'];
/** These parameters choose a page in a front controller such as /index.php. Elsewhere they are usually options of one route. */
const SCRIPT_PARAMETERS = 'act cmd do method mod module op option page r route task view'.split(' ');
/** Rules out most queries without parsing them, because this runs for every request. */
const OPERATION_PARAMETER = new RegExp(
  `(?:^|[?&])(?:query|operationName|title|${[...DISPATCH_PARAMETERS, ...SCRIPT_PARAMETERS].join('|')})=\\D`,
  'i',
);
const SCRIPT_PATH = /^\/$|\.(?:php|cgi|pl|aspx?|ashx|jsp|do|cfm)$/i;
/** MediaWiki has its own pages among the titles of articles. */
const SPECIAL_PAGE = /^Special:[A-Za-z]+$/;
const SEPARATOR = /[_.:/-]/;
/** Matches camel case that begins with a word and goes on with words or abbreviations in capitals, as 'getPDFsByCVId' does. */
const WITH_ABBREVIATIONS = /^[A-Za-z][a-z]{2,14}(?:[A-Z]{2,6}s?(?![a-z])|[A-Z][a-z]{2,14}|By|Id|In|Of|On|To){1,6}$/;
const MAX_PAGE_WORDS = 3;
const MAX_BATCH_NAMES = 4;

export type RequestUrl = Pick<URL, 'pathname' | 'search'>;

/** @param body text, bytes, or the value of a JSON body */
export function findOperation({ pathname, search }: RequestUrl, body: unknown): string | undefined {
  const ofBody = body === undefined ? undefined : findCalledOperation(body);
  if (ofBody !== undefined || search === '' || !OPERATION_PARAMETER.test(search)) return ofBody;
  const parameters = Object.fromEntries(new URLSearchParams(search));
  return findCalledOperation(parameters) ?? findPage(pathname, parameters);
}

/** Returns the GraphQL operation or JSON-RPC method of a body. The order and the repeats in a batch make no new name. */
function findCalledOperation(body: unknown): string | undefined {
  const json = parseBody(body);
  if (!Array.isArray(json)) return nameCall(json);
  if (nameCall(json[0]) === undefined) return undefined;
  const names = new Set(json.flatMap((each) => nameCall(each) ?? []));
  return names.size > MAX_BATCH_NAMES ? 'batch' : [...names].sort().join('+');
}

/**
 * Returns the name of a GraphQL operation, or else its first field. A batch has all its names.
 * @param request the JSON body, or the parameters of a GET
 */
export function findOperationName(request: unknown): string | undefined {
  if (Array.isArray(request)) return request.flatMap((each) => findOperationName(each) ?? []).join('+') || undefined;
  const query = peek(request, 'query');
  const [, name, field] = (typeof query === 'string' && GRAPHQL_OPERATION.exec(query.replaceAll(/#.*/g, ''))) || [];
  // A persisted query has a hash in `extensions`, and no text.
  if ((name ?? field ?? peek(request, 'extensions')) === undefined) return undefined;
  const operationName = peek(request, 'operationName');
  return typeof operationName === 'string' && /^\w+$/.test(operationName) ? operationName : (name ?? field);
}

/** Whether the value of a field may become the name of a route. Such a value must not be remembered as a secret. */
export function mayNameOperation(field: string, value: string): boolean {
  const decoded = attempt(() => decodeURIComponent(value)) ?? value;
  if (field === 'operationName') return isOperationName(decoded);
  return choosesPage(field, decoded, true) && isPageName(decoded);
}

function choosesPage(parameter: string, value: string, isScript: boolean): boolean {
  if (DISPATCH_PARAMETERS.includes(parameter.toLowerCase())) return true;
  return isScript && (SCRIPT_PARAMETERS.includes(parameter.toLowerCase()) || (parameter === 'title' && SPECIAL_PAGE.test(value)));
}

function parseBody(body: unknown): unknown {
  if (typeof body !== 'string' && !(body instanceof Uint8Array)) return body;
  if (body.length > MAX_BODY_BYTES) return undefined;
  const text = typeof body === 'string' ? body : Buffer.from(body.buffer, body.byteOffset, body.length).toString('latin1');
  return OPERATION_FIELD.test(text) ? attempt((): unknown => JSON.parse(text)) : undefined;
}

function nameCall(call: unknown): string | undefined {
  if (typeof call !== 'object' || call === null || Array.isArray(call)) return undefined;
  const query = peek(call, 'query');
  if (typeof query === 'string' && !GRAPHQL_SELECTION.test(query)) return undefined;
  const name = peek(call, 'jsonrpc') === undefined ? findOperationName(call) : peek(call, 'method');
  return typeof name === 'string' && isOperationName(name) ? name : undefined;
}

function findPage(path: string, parameters: Readonly<Record<string, string>>): string | undefined {
  const isScript = SCRIPT_PATH.test(path);
  const words = Object.entries(parameters)
    .filter(([key, value]) => choosesPage(key, value, isScript) && isPageName(value))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, value]) => value);
  return words.slice(0, MAX_PAGE_WORDS).join(' ') || undefined;
}

/**
 * Whether a programmer wrote the name of a GraphQL operation or of a JSON-RPC method. These fields are meant for names, so
 * abbreviations such as 'jvm_gpgc_write' are accepted, although their letters look random. A token has a long part that is no word.
 */
function isOperationName(text: string): boolean {
  if (!isFreeOfIds(text)) return false;
  return !looksRandom(text) || text.split(SEPARATOR).every(isWordOrAbbreviation);
}

function isWordOrAbbreviation(part: string): boolean {
  // 'sdkMgmtCfg' looks random only as a whole. A run of letters of one case that does so is more likely a token.
  if (/^(?:[a-z]+|[A-Z]+)$/.test(part)) return !looksRandom(part);
  return isWord(part) || WITH_ABBREVIATIONS.test(part);
}

/** Whether a programmer wrote the value of a parameter that may choose a page. Other applications send tokens there. */
function isPageName(text: string): boolean {
  return isFreeOfIds(text) && !looksRandom(text);
}

function isFreeOfIds(text: string): boolean {
  if (!/^[A-Za-z_/][\w.:/-]{0,99}$/.test(text)) return false;
  return !text.split(/[_.:/-]|(?<=[a-z]{2})(?=[A-Z][a-z])/).some((word) => isPathValue(word, 'likely'));
}
