// An HTTP request that is ready to be sent: as text for HTTP/1.1, and as header fields for HTTP/2.

import { Readable } from 'node:stream';
import { secretsOfRequest, shownUrl } from '../../../runtime/hidden-values.ts';
import { rememberPathTokens } from '../../../runtime/path-tokens.ts';
import { type CallProtocol, findCallProtocol } from '../clients/call-protocol.ts';
import { findMissingValue, locateMissingValue, type MissingValue } from '../hints.ts';
import type { RequestLine } from '../operation.ts';
import { BlobContent, type HttpBody, httpBodyOf, isStream } from './body.ts';
import { isMethod, type ValidHttp, withHeaders, withType } from './options.ts';
import type { HttpRequest } from './inputs.ts';
import { type RequestParts, type RequestText, requestTextOf } from './http1/request-text.ts';
import { type Http2Message, toHttp2Message } from './http2/message.ts';
import { proxyHeaders } from './proxy.ts';
import { withPublishedHost } from './published-hosts.ts';
import type { RequestTarget } from './redirect-chain.ts';
import { isContentHeader, mayLeaveOrigin } from './redirect-rules.ts';
import { bytesOf } from './request.ts';
import type { ValidHttpTransport } from './transport-options.ts';
import { withUserAgent } from './user-agent.ts';

type Parts = Pick<ValidHttp, 'method' | 'headers' | 'expectStatus'> & {
  /** The options of the transport that will send the request, because a proxy changes the form of the request. */
  readonly transport: ValidHttpTransport;
  readonly origin: string;
  readonly path: string;
  readonly body: RequestParts['body'] | BlobContent | undefined;
};

/** Limits on the search for secrets in a request, which runs for each new message of a failure. */
const SEARCHED_BODY_BYTES = 32 * 2 ** 20;
const MAX_SECRETS = 100;

export class Outgoing {
  readonly method: string;
  readonly expectStatus: readonly number[] | undefined;
  readonly line: RequestLine;
  readonly #given: Parts;
  readonly #parts: RequestParts;
  #text: RequestText | undefined = undefined;
  #http2: Http2Message | undefined = undefined;
  #secrets: readonly string[] | undefined = undefined;
  #callProtocol: CallProtocol | undefined = undefined;
  /** The result of `findMissingValue`, or null before its first call. */
  #missingValue: string | null | undefined = null;

  constructor(given: Parts) {
    const { method, expectStatus, origin, path, headers, body = null } = given;
    const { proxy } = given.transport;
    // Without a tunnel, a proxy gets the whole URL (RFC 9112, section 3.2.2).
    const isToProxy = proxy !== undefined && isSentToProxy(given.transport, origin);
    this.#given = given;
    this.method = method;
    this.expectStatus = expectStatus;
    this.line = { method, url: origin + path };
    this.#parts = {
      method,
      path: isToProxy ? origin + path : path,
      host: origin.slice(origin.indexOf('//') + 2),
      headers: withUserAgent(isToProxy ? { ...proxyHeaders(proxy), ...headers } : withPublishedHost(origin, headers)),
      body: body instanceof BlobContent ? Readable.from(body) : body,
    };
  }

  /**
   * The request, serialized for HTTP/1.1.
   * @throws Error if HTTP cannot carry the request, such as a header with a line break
   */
  get text(): RequestText {
    return (this.#text ??= requestTextOf(this.#parts));
  }

  /** The request for HTTP/2. @throws Error like `text` */
  get http2(): Http2Message {
    return (this.#http2 ??= toHttp2Message(this.origin, this.#parts, this.text));
  }

  get path(): string {
    return this.#given.path;
  }

  get origin(): string {
    return this.#given.origin;
  }

  /** Whether the request may be sent again if its connection closes without a response. */
  get canRepeat(): boolean {
    return this.method === 'GET' || this.method === 'HEAD';
  }

  /** False if the body is a stream, which is empty after it was sent. */
  get canResendBody(): boolean {
    return !(this.#given.body instanceof Readable);
  }

  get callProtocol(): CallProtocol {
    const { path, body } = this.#given;
    return (this.#callProtocol ??= findCallProtocol(path, Buffer.isBuffer(body) ? body : undefined));
  }

  /** @param path includes the query. Default: the request stays as it is */
  withPath(path: string | undefined): Outgoing {
    return path === undefined ? this : new Outgoing({ ...this.#given, path });
  }

  /** Returns this request as it is sent after redirects. Another origin gets only headers that hold no secret. */
  redirectTo({ method, url, keepsBody, isForeign }: RequestTarget): Outgoing {
    const { headers, body, transport } = this.#given;
    const isDropped = (name: string): boolean => {
      if (/^proxy-authorization$/i.test(name) && isSentToProxy(transport, url.origin)) return false;
      return (!keepsBody && isContentHeader(name)) || (isForeign && !mayLeaveOrigin(name));
    };
    return new Outgoing({
      ...this.#given,
      method,
      body: keepsBody ? body : null,
      origin: url.origin,
      path: url.pathname + url.search,
      headers: Object.fromEntries(Object.entries(headers).filter(([name]) => !isDropped(name))),
    });
  }

  /**
   * The secret values of this request, which error messages must not quote. Computed on demand, because only failures need them.
   */
  get secrets(): readonly string[] {
    if (this.#secrets !== undefined) return this.#secrets;
    const { path, headers, body } = this.#parts;
    const text = Buffer.isBuffer(body) ? body.toString('utf8', 0, SEARCHED_BODY_BYTES) : undefined;
    return (this.#secrets = secretsOfRequest(path, headers, text).slice(0, MAX_SECRETS));
  }

  /** Returns a hint if the URL or a header was made from a value that was not set. */
  findMissingValue(): string | undefined {
    if (this.#missingValue === null) this.#missingValue = findMissingValue(this.#given.path, this.#given.headers);
    return this.#missingValue;
  }

  locateMissingValue(): MissingValue | undefined {
    return this.findMissingValue() === undefined ? undefined : locateMissingValue(this.#given.path, this.#given.headers);
  }

  /** The request as it is sent, apart from the headers that frame it. */
  get parts(): RequestParts {
    return this.#parts;
  }
}

/** Whether a proxy reads the request, because there is no tunnel. */
function isSentToProxy({ proxy, http2 }: ValidHttpTransport, origin: string): boolean {
  return proxy !== undefined && http2 !== true && origin.startsWith('http:');
}

export function fixedRequest(workload: ValidHttp, url: URL): Outgoing {
  const { method, headers, expectStatus, body } = workload;
  const path = url.pathname + url.search;
  return new Outgoing({ method, expectStatus, transport: workload, origin: url.origin, path, headers, body: bytesOf(body) });
}

const PARTS = ['path', 'method', 'headers', 'body'] satisfies (keyof HttpRequest)[];

/** Builds the request that a scenario's `request()` has returned. @throws TypeError that explains what is wrong */
export function madeRequest(workload: ValidHttp, url: URL, made: unknown): Outgoing {
  if (typeof made !== 'object' || made === null)
    throw new TypeError(`request() must return an object such as { path: '/items/5' }, not ${String(made)}`);
  const unknown = Object.keys(made).find((key) => !(PARTS as readonly string[]).includes(key));
  if (unknown !== undefined) throw new TypeError(`request() returned '${unknown}', but a request has only ${PARTS.join(', ')}`);
  // Copy the value, because a row of a CSV file throws for the parts that it lacks.
  const { path, headers, body: given, method: chosen }: HttpRequest = { ...made };
  const body = given === undefined ? undefined : httpBodyOf(given);
  if (given !== undefined && body === undefined)
    throw new TypeError('the body that request() returned is neither text, bytes, a stream, a form nor JSON');
  if (path !== undefined && (typeof path !== 'string' || !path.startsWith('/')))
    throw new TypeError(
      `the path that request() returned must begin with '/', not '${typeof path === 'string' ? shownUrl(path) : typeof path}'`,
    );
  if (path !== undefined) rememberPathTokens(path);
  const impliesPost = body !== undefined && workload.body === undefined && workload.method === 'GET';
  const usual = impliesPost ? 'POST' : workload.method;
  const method = chosen === undefined ? usual : chosen;
  if (!isMethod(method)) throw new TypeError(`the method that request() returned must be one such as GET or PUT, not ${method}`);
  // Set the length if it is known. Otherwise a stream is sent with chunked encoding, which WSGI servers and others do not read.
  const length = body?.length === undefined ? undefined : { 'content-length': String(body.length) };
  const all = withType(withHeaders(workload.headers, headers ?? {}), body?.type);
  return new Outgoing({
    method,
    expectStatus: workload.expectStatus,
    transport: workload,
    origin: url.origin,
    path: path === undefined ? url.pathname + url.search : encodedPath(path),
    headers: length === undefined ? all : withHeaders(length, all),
    body: body === undefined ? bytesOf(workload.body) : sentBody(body),
  });
}

/** Percent-encodes the characters that a URL must not contain, and keeps existing escapes. Drops a fragment. */
function encodedPath(path: string): string {
  return path
    .replace(/#.*/s, '')
    .replaceAll(/[^!-~]+|["<>`{}]|%(?![\da-f]{2})/gi, (text) => encodeURIComponent(text.toWellFormed()));
}

/** Streams that were sent, and are empty now. */
const spent = new WeakSet<AsyncIterable<Uint8Array>>();

export function sentBody({ content }: HttpBody): Buffer | BlobContent | Readable {
  if (content instanceof BlobContent) return content;
  if (!isStream(content)) return Buffer.from(content as string);
  if (spent.has(content)) throw new TypeError('request() returned a stream that was sent before: make one for each request');
  spent.add(content);
  const sent = Readable.from(content);
  if (content instanceof Readable) {
    // Nothing reads the stream before there is a connection, so it needs two listeners. Without the first, an early error would
    // end the process. Without the second, a request that is never sent would leave its file open.
    content.on('error', () => {});
    sent.once('close', () => content.destroy());
  }
  return sent;
}
