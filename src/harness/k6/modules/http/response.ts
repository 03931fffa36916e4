// The response that a script gets. Its parts are made when the script first reads them.

import { STATUS_CODES } from 'node:http';
import { Cookie } from 'tough-cookie';
import type { Hop } from '../../../workloads/clients/hop.ts';
import type { Timings } from '../../../workloads/clients/inputs.ts';
import { toTimings } from '../../../workloads/clients/reply.ts';
import { DEADLINE_EXCEEDED } from '../../../workloads/http/answer.ts';
import type { Answer } from '../../../workloads/operation.ts';
import type { ScriptUser } from '../../user.ts';
import { toArrayBuffer } from '../bytes.ts';
import { findLink, findSubmission, type FormChoice, type LinkChoice } from '../html/navigation.ts';
import { Selection } from '../html/selection.ts';
import { MISSING_OF_RESPONSE } from '../missing.ts';
import { INVALID_URL } from './invalid-url.ts';
import { selectJson, UnsupportedSelector } from './json-selector.ts';
import type { ScriptRequest } from './request.ts';

const INVALID_URL_CODE = 1020;

/** k6's codes and texts for requests without a response, by our codes. */
const ERRORS: ReadonlyMap<string, readonly [code: number, text?: string]> = new Map([
  [INVALID_URL, [INVALID_URL_CODE]],
  [DEADLINE_EXCEEDED, [1050, 'request timeout']],
  ['ENOTFOUND', [1101, 'lookup: no such host']],
  ['EAI_AGAIN', [1100]],
  ['EPIPE', [1201, 'write: broken pipe']],
  ['ETIMEDOUT', [1211, 'dial: i/o timeout']],
  ['ECONNREFUSED', [1212, 'dial: connection refused']],
  ['ECONNRESET', [1220, 'read: connection reset by peer']],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', [1310]],
  ['SELF_SIGNED_CERT_IN_CHAIN', [1310]],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', [1310]],
  ['ERR_TLS_CERT_ALTNAME_INVALID', [1311]],
]);
const OTHER_ERROR = 1000;
const NOT_PARSED = Symbol('not parsed');

/** Writes the name of a header as k6 does: 'Content-Type'. */
function toCanonical(name: string): string {
  return name.replaceAll(/(?<=^|-)[a-z]/g, (letter) => letter.toUpperCase());
}

/** Reads the bytes of a header as UTF-8, as k6 does. */
function fromHeaderValue(text: string): string {
  return /\P{ASCII}/u.test(text) ? Buffer.from(text, 'latin1').toString() : text;
}

export function toScriptHeaders(headers: Hop['headers']): Record<string, string> {
  return Object.fromEntries(
    Object.entries(headers).map(([name, values = '']) => [toCanonical(name), fromHeaderValue([values].flat().join(', '))]),
  );
}

export class ScriptResponse {
  /** 0 if there was no complete response. */
  readonly status: number;
  readonly url: string;
  readonly error: string;
  readonly error_code: number;
  readonly #user: ScriptUser;
  readonly #request: ScriptRequest;
  readonly #hop: Hop | undefined;
  readonly #elapsedMs: number;
  #body: string | ArrayBuffer | null | undefined = undefined;
  #headers: Record<string, string> | undefined = undefined;
  #timings: Timings | undefined = undefined;
  #json: unknown = NOT_PARSED;

  constructor(user: ScriptUser, request: ScriptRequest, hop: Hop | undefined, answer: Answer, elapsedMs: number) {
    const failure = answer.outcome === 'ok' || answer.code === `HTTP_${hop?.status}` ? undefined : answer;
    const [code, text] = (failure && ERRORS.get(failure.code)) ?? [OTHER_ERROR];
    this.status = failure === undefined ? (hop?.status ?? 0) : 0;
    this.url = request.url;
    this.error = failure === undefined ? '' : (text ?? failure.message ?? failure.code);
    this.error_code = failure === undefined ? (this.status >= 400 ? 1000 + this.status : 0) : code;
    this.#user = user;
    this.#request = request;
    this.#hop = hop;
    this.#elapsedMs = elapsedMs;
  }

  get status_text(): string {
    return this.status === 0 ? '' : `${this.status} ${STATUS_CODES[this.status] ?? ''}`;
  }

  get proto(): string {
    return this.status === 0 ? '' : this.#user.host?.shared.transport.options.http2 === true ? 'HTTP/2.0' : 'HTTP/1.1';
  }

  get body(): string | ArrayBuffer | null {
    if (this.#body !== undefined) return this.#body;
    const { responseType } = this.#request;
    const bytes = responseType === 'none' || [0, 204, 304].includes(this.status) ? undefined : this.#hop?.body;
    return (this.#body = bytes === undefined ? null : responseType === 'binary' ? toArrayBuffer(bytes) : bytes.toString());
  }

  get headers(): Record<string, string> {
    return (this.#headers ??= toScriptHeaders(this.#hop?.headers ?? {}));
  }

  get cookies(): Record<string, object[]> {
    const cookies: Record<string, object[]> = {};
    for (const line of [this.#hop?.headers['set-cookie'] ?? []].flat()) {
      const cookie = Cookie.parse(line);
      if (cookie === undefined) continue;
      const { key: name, value, domain, path, httpOnly, secure, maxAge, expires } = cookie;
      const seconds = typeof maxAge === 'number' ? maxAge : 0;
      const limits = { max_age: seconds, maxAge: seconds, expires: expires instanceof Date ? expires.getTime() : 0 };
      (cookies[name] ??= []).push({
        name,
        value,
        domain: domain ?? '',
        path: path ?? '',
        httpOnly,
        http_only: httpOnly,
        secure,
        ...limits,
      });
    }
    return cookies;
  }

  get timings(): Timings {
    if (this.#timings !== undefined) return this.#timings;
    const measured = this.#hop?.measured;
    const timings = toTimings(measured);
    if (measured === undefined || measured.firstByteMs !== undefined || !measured.bytesSent) return (this.#timings = timings);
    // A request that was sent and got no response has waited until it failed.
    const duration = Math.max(timings.sending, this.#elapsedMs - timings.blocked - timings.connecting - timings.tls_handshaking);
    return (this.#timings = { ...timings, waiting: duration - timings.sending, duration });
  }

  get request(): object {
    const { method, url, body, cookies } = this.#request;
    const sent = this.#hop?.outgoing.parts.headers ?? this.#request.headers;
    return {
      method,
      url,
      body: body?.toString() ?? '',
      headers: Object.fromEntries(Object.entries(sent).map(([name, value]) => [toCanonical(name), [value]])),
      cookies: Object.groupBy(
        (sent['cookie']?.split('; ') ?? []).map((pair) => {
          const [name = '', ...value] = pair.split('=');
          return { name, value: value.join('='), replace: cookies.some((each) => each.name === name && each.replace) };
        }),
        ({ name }) => name,
      ),
    };
  }

  json(selector?: string | number): unknown {
    if (this.#json === NOT_PARSED) {
      const text = this.#text('JSON');
      try {
        this.#json = JSON.parse(text);
      } catch (error) {
        if (selector !== undefined) return undefined;
        throw new SyntaxError(
          `the response with status ${this.status} is not JSON; check the status and the Content-Type before you call json()`,
          { cause: error },
        );
      }
    }
    try {
      return selector === undefined ? this.#json : selectJson(this.#json, String(selector));
    } catch (error) {
      throw error instanceof UnsupportedSelector ? this.#user.refuse(error.message) : error;
    }
  }

  html(selector?: string): Selection {
    const page = Selection.parse(this.#user, this.#text('HTML'));
    return selector === undefined ? page : page.find(selector);
  }

  submitForm(choice?: FormChoice): unknown {
    return this.#request.client.request(...findSubmission(this.html(), this.url, choice));
  }

  clickLink(choice?: LinkChoice): unknown {
    return this.#request.client.request(...findLink(this.html(), this.url, choice));
  }

  #text(format: string): string {
    const { body, error } = this;
    if (body === null && this.error_code === INVALID_URL_CODE) throw new Error(`no request was sent: ${error}`);
    if (body === null)
      throw new Error(
        `the response has no body to parse as ${format}${error === '' ? "; if the script discards bodies, give this request responseType: 'text'" : `: ${error}; check the status before you parse the body`}`,
      );
    return typeof body === 'string' ? body : Buffer.from(body).toString();
  }

  static {
    for (const [name, problem] of MISSING_OF_RESPONSE)
      Object.defineProperty(this.prototype, name, {
        get(this: ScriptResponse) {
          throw this.#user.refuse(problem);
        },
      });
  }
}

const METHODS: ReadonlySet<string | symbol> = new Set(['json', 'html', 'submitForm', 'clickLink']);
const LAZY: ReadonlySet<string | symbol> = new Set([
  'status_text',
  'proto',
  'headers',
  'cookies',
  'body',
  'timings',
  'request',
  ...METHODS,
]);
const WRITABLE = { writable: true, enumerable: true, configurable: true };

function readProperty(response: ScriptResponse, key: string | symbol): unknown {
  const value = response[key as keyof ScriptResponse];
  return typeof value === 'function' && METHODS.has(key) && !Object.hasOwn(response, key) ? value.bind(response) : value;
}

const AS_OWN: ProxyHandler<ScriptResponse> = {
  get: readProperty,
  set: (response, key, value: unknown) => Reflect.defineProperty(response, key, { value, ...WRITABLE }),
  ownKeys: (response) => [...new Set([...Reflect.ownKeys(response), ...LAZY])],
  getOwnPropertyDescriptor: (response, key) =>
    Reflect.getOwnPropertyDescriptor(response, key) ??
    (LAZY.has(key) ? { value: readProperty(response, key), ...WRITABLE } : undefined),
  preventExtensions(response) {
    if (Object.isExtensible(response))
      for (const key of LAZY) Reflect.defineProperty(response, key, { value: readProperty(response, key), ...WRITABLE });
    return Reflect.preventExtensions(response);
  },
};

/** Makes all parts of a response its own properties, as in k6, so that a copy has them. Defining them on each would be slow. */
export function withOwnProperties(response: ScriptResponse): ScriptResponse {
  return new Proxy(response, AS_OWN);
}
