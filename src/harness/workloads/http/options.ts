import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { type HttpBody, httpBodyOf, isStream } from './body.ts';
import { aFunction, integer, matching, options, trueOrFalse } from '../../options/options.ts';
import { maxAnswerBytes, requestOptions } from '../request-options.ts';
import { httpTransportOptions, type ValidHttpTransport } from './transport-options.ts';

/** The common methods. A request may have any other, except CONNECT. */
export const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'] as const;

/** Valid methods. CONNECT is refused, because it opens a tunnel, so its response never ends. */
const METHOD = /^(?!CONNECT$)[A-Z][A-Z\d_-]{0,39}$/;

export function isMethod(word: unknown): boolean {
  return typeof word === 'string' && METHOD.test(word);
}

export function onlyReads(method: string): boolean {
  return method === 'GET' || method === 'HEAD' || method === 'OPTIONS';
}

const body = z.unknown().transform((value, context): HttpBody | undefined => {
  if (value === undefined) return undefined;
  const found = httpBodyOf(value);
  if (found !== undefined && !isStream(found.content)) return found;
  const message =
    found === undefined
      ? 'must be text, bytes, a form or JSON'
      : 'must be reusable (return streams and files from a `request` function)';
  context.issues.push({ code: 'custom', message, input: value });
  return z.NEVER;
});

/** Expands a status class: '2xx' becomes 200 to 299. */
export function statusesOf(given: unknown): unknown[] {
  const hundreds = typeof given === 'string' ? /^([1-5])xx$/i.exec(given)?.[1] : undefined;
  return hundreds === undefined ? [given] : Array.from({ length: 100 }, (_, at) => Number(hundreds) * 100 + at);
}

export const http = deferred(() =>
  options({
    kind: z.literal('http'),
    url: matching(/^(\/|https?:\/\/)/, "a path such as '/query' or a URL that begins with http:// or https://").refine(
      (url) => URL.canParse(url, 'http://localhost'),
      'must be a URL',
    ),
    method: matching(METHOD, "a method in capitals such as 'GET' or 'PUT', other than 'CONNECT'").optional(),
    headers: z.record(z.string(), z.string('must be text'), 'must be an object of strings').default({}),
    body: body.optional(),
    request: aFunction().optional(),
    expectStatus: z
      .preprocess(
        (given) => (Array.isArray(given) ? given.flatMap(statusesOf) : given),
        z.array(integer(100, 599), 'must be a list of HTTP statuses').min(1, 'must be a list of HTTP statuses'),
      )
      .optional(),
    ...requestOptions,
    maxAnswerBytes,
    followRedirects: trueOrFalse().default(false),
    allowErrors: trueOrFalse().optional(),
    ...httpTransportOptions,
  }),
);

export interface ValidHttp extends ValidHttpTransport {
  readonly kind: 'http';
  readonly url: string;
  /** The service that gets the requests. Undefined means the system's HTTP servers. */
  readonly service?: string | undefined;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | { readonly base64: string } | undefined;
  /** Statuses that count as ok. Undefined means 200 to 299. */
  readonly expectStatus: readonly number[] | undefined;
  /** Whether a function in the scenario's module makes each request. */
  readonly isMade?: boolean | undefined;
  /** Whether a function in the scenario's module checks the responses. */
  readonly isChecked?: boolean | undefined;
  /** Time limit of a request. Undefined means the scenario's timeout. */
  readonly timeoutMs?: number | undefined;
  /** Limit for a body that the check receives. Undefined for the default. */
  readonly maxAnswerBytes?: number | undefined;
  readonly followRedirects?: boolean | undefined;
  readonly allowErrors?: boolean | undefined;
}

/** Returns plain data that can be sent to a generator. The generator gets the functions by loading the scenario's module. */
export function validHttp(input: z.output<typeof http>): ValidHttp {
  const {
    kind,
    url,
    method,
    headers,
    body: given,
    request,
    expectStatus,
    check,
    timeout,
    http2,
    followRedirects,
    ...same
  } = input;
  return {
    ...same,
    kind,
    url,
    method: method ?? (given === undefined ? 'GET' : 'POST'),
    headers: withType(headers, given?.type),
    body: given && asData(given.content),
    expectStatus,
    ...(request !== undefined && { isMade: true }),
    ...(check !== undefined && { isChecked: true }),
    ...(timeout !== undefined && { timeoutMs: timeout }),
    ...(http2 && { http2 }),
    ...(followRedirects && { followRedirects }),
  };
}

/** Adds the content type unless `headers` have one. */
export function withType(headers: Readonly<Record<string, string>>, type: string | undefined): Readonly<Record<string, string>> {
  return type === undefined ? headers : withHeaders({ 'content-type': type }, headers);
}

/** Merges headers. Later ones replace earlier ones of the same name, in any letter case. */
export function withHeaders(
  earlier: Readonly<Record<string, string>>,
  later: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  // This runs for each request that a function makes, so it makes no list of entries and no set.
  const replaced = Object.keys(later).map((name) => name.toLowerCase());
  const all: Record<string, string> = {};
  for (const name of Object.keys(earlier)) if (!replaced.includes(name.toLowerCase())) all[name] = earlier[name] as string;
  return Object.assign(all, later);
}

function asData(content: HttpBody['content']): ValidHttp['body'] {
  return typeof content === 'string' ? content : { base64: Buffer.from(content as Uint8Array).toString('base64') };
}
