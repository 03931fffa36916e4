// Reads the arguments of a script's request.

import { parseK6Duration } from '../../duration.ts';
import type { Tags } from '../../series.ts';
import type { ScriptUser } from '../../user.ts';
import { missingAuthentication } from '../missing.ts';
import { compress, encodeBody } from './body.ts';
import { CookieJar, toCookieValue } from './cookie-jar.ts';

/** The result of http.url`...`. Its name has '${}' for each value. */
export class NamedUrl {
  readonly url: string;
  readonly name: string;

  constructor(url: string, name: string) {
    this.url = url;
    this.name = name;
  }

  toString(): string {
    return this.url;
  }
}

const HIGHEST_STATUS = 999;

/** The result of `http.expectedStatuses`. */
export class ExpectedStatuses {
  readonly statuses: readonly number[];

  constructor(given: readonly unknown[]) {
    if (given.length === 0) throw new TypeError('http.expectedStatuses needs at least one status');
    this.statuses = given.flatMap((each) => {
      const { min, max } = (typeof each === 'number' ? { min: each, max: each } : (each ?? {})) as Record<
        string,
        number | undefined
      >;
      if (min === undefined || max === undefined || !Number.isInteger(min) || !Number.isInteger(max))
        throw new TypeError('http.expectedStatuses takes statuses, and objects such as { min: 200, max: 299 }');
      const first = Math.max(0, min);
      return Array.from({ length: Math.min(max, HIGHEST_STATUS) - first + 1 }, (_, at) => first + at);
    });
  }

  /** Checks a response callback. Null means that no status counts as a failure. */
  static from(callback: unknown): ExpectedStatuses | null {
    if (callback === null || callback instanceof ExpectedStatuses) return callback;
    throw new TypeError('a response callback must be the result of http.expectedStatuses, or null');
  }
}

export const DEFAULT_STATUSES = new ExpectedStatuses([{ min: 200, max: 399 }]);

/** The state of one user's module `k6/http`. */
export interface ScriptClient {
  /** The statuses that count as success, unless a request names others. */
  expected: ExpectedStatuses | null;
  request(method: unknown, url: unknown, body: unknown, params: unknown): unknown;
}

export interface RequestCookie {
  readonly name: string;
  readonly value: string;
  /** Whether it replaces a cookie of the jar with the same name. */
  readonly replace: boolean;
}

export interface ScriptRequest {
  readonly client: ScriptClient;
  readonly method: string;
  readonly url: string;
  /** The tag `name`, if the script has given one. */
  readonly name: string | undefined;
  /** With names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | undefined;
  readonly cookies: readonly RequestCookie[];
  readonly jar: CookieJar;
  readonly redirects: number;
  /** Undefined for the default. */
  readonly timeoutMs: number | undefined;
  readonly responseType: 'text' | 'binary' | 'none';
  readonly expected: ExpectedStatuses | null;
  readonly tags: Tags | undefined;
  /** The group in which the request was made. An asynchronous request may end outside it. */
  readonly group: string;
}

interface Params {
  readonly auth?: unknown;
  readonly compression?: string;
  readonly cookies?: Readonly<Record<string, unknown>> | null;
  readonly headers?: Readonly<Record<string, unknown>> | null;
  readonly jar?: unknown;
  readonly redirects?: unknown;
  readonly responseCallback?: unknown;
  readonly responseType?: unknown;
  readonly tags?: Tags | null;
  readonly timeout?: unknown;
}

const PARAMS: ReadonlySet<string> = new Set<keyof Params>([
  'auth',
  'compression',
  'cookies',
  'headers',
  'jar',
  'redirects',
  'responseCallback',
  'responseType',
  'tags',
  'timeout',
]);
const NO_PARAMS: Params = {};
const NO_COOKIES: readonly RequestCookie[] = [];

export function prepareRequest(
  user: ScriptUser,
  client: ScriptClient,
  method: unknown,
  url: unknown,
  content: unknown,
  given: unknown,
): ScriptRequest {
  user.requireRunning('a request');
  const { options } = user.script;
  const params: Params = typeof given === 'object' && given !== null ? given : NO_PARAMS;
  for (const name in params)
    if (!PARAMS.has(name))
      user.note(`a request has the parameter '${name}', which k6 ignores too; correct its name, or remove it`);
  const missing = missingAuthentication(params.auth);
  if (missing !== undefined) throw user.refuse(missing);
  const { responseType = options.discardResponseBodies ? 'none' : 'text', tags } = params;
  if (responseType !== 'text' && responseType !== 'binary' && responseType !== 'none')
    throw new TypeError("responseType must be 'text', 'binary' or 'none'");

  const headers: Record<string, string> = {};
  if (options.userAgent !== undefined) headers['user-agent'] = options.userAgent;
  if (options.noConnectionReuse) headers['connection'] = 'close';
  const body = encodeBody(content, (name) =>
    user.note(
      `the field '${name}' of a form is an object, and was sent as JSON; to send the whole body as JSON, use JSON.stringify`,
    ),
  );
  if (body?.type !== undefined) headers['content-type'] = body.type;
  for (const name in params.headers) headers[name.toLowerCase()] = toHeaderValue(params.headers[name]);
  // The client writes the true length, as k6 does.
  if ('content-length' in headers) delete headers['content-length'];
  const compressions =
    body !== undefined && params.compression ? params.compression.split(',').map((name) => name.trim()) : undefined;
  if (compressions !== undefined) headers['content-encoding'] = compressions.join(', ');
  const name = tags?.['name'] ?? (url instanceof NamedUrl ? url.name : undefined);
  return {
    client,
    method: String(method).toUpperCase(),
    url: String(url),
    name: name === undefined ? undefined : String(name),
    headers,
    body: body && (compressions === undefined ? body.bytes : compress(body.bytes, compressions)),
    cookies: params.cookies ? Object.entries(params.cookies).map(toRequestCookie) : NO_COOKIES,
    jar: params.jar instanceof CookieJar ? params.jar : user.jar,
    redirects: params.redirects === undefined ? options.maxRedirects : Number(params.redirects),
    timeoutMs:
      params.timeout === undefined ? undefined : parseK6Duration(params.timeout, 'the timeout of a request') || undefined,
    responseType,
    expected: params.responseCallback === undefined ? client.expected : ExpectedStatuses.from(params.responseCallback),
    tags: tags ?? undefined,
    group: user.group,
  };
}

/** k6 sends text as UTF-8, and our client sends one byte for each character. */
function toHeaderValue(value: unknown): string {
  const text = String(value);
  return /\P{ASCII}/u.test(text) ? Buffer.from(text).toString('latin1') : text;
}

/** A list, as `cookiesForURL` returns it, becomes text like any other value. */
function toRequestCookie([name, given]: [string, unknown]): RequestCookie {
  const { value, replace } = (
    typeof given === 'object' && given !== null && !Array.isArray(given) ? given : { value: given }
  ) as Record<string, unknown>;
  return { name, value: toCookieValue(value ?? ''), replace: replace === true };
}
