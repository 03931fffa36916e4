// Serializes a request for HTTP/1.1. A request is validated and serialized once, however often it is sent.

import type { Readable } from 'node:stream';
import { errors } from '../undici-parts.ts';
import { FIELD_VALUE, TOKEN } from './answer-head.ts';

export interface RequestParts {
  readonly method: string;
  readonly path: string;
  /** The server's host and port, unless a header names another. */
  readonly host: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | Readable | null;
}

export interface RequestText {
  /** The request line and the headers, in Latin-1. More headers may follow. */
  readonly head: string;
  /** The empty line that ends the headers, followed by the body if it is small. */
  readonly tail: string;
  /** `head` and `tail` together. V8 copies joined strings when they are first written, and only then. */
  readonly whole: string;
  /** The body, if it is too large for `tail` or is a stream. */
  readonly body: Buffer | Readable | undefined;
  /** Bytes that the body must have. Undefined if it is sent in chunks. */
  readonly length: number | undefined;
  /** Value of the Host header. */
  readonly host: string;
  readonly wantsBody: boolean;
  /** Whether the request asks the server to close the connection. */
  readonly closes: boolean;
}

/** A body up to this size is written together with the headers. */
const SMALL_BODY_BYTES = 8 * 2 ** 10;

const NO_BYTES = Buffer.alloc(0);

/** The methods for which servers expect a Content-Length, even with an empty body. */
const WITH_BODY: ReadonlySet<string> = new Set(['POST', 'PUT', 'PATCH', 'QUERY', 'PROPFIND', 'PROPPATCH']);

/**
 * Validates and serializes a request.
 * @throws InvalidArgumentError or RequestContentLengthMismatchError
 */
export function requestTextOf({ method, path, host, headers, body }: RequestParts): RequestText {
  if (!TOKEN.test(method)) throw new errors.InvalidArgumentError('invalid request method');
  if (!/^[\x21-\xff]+$/.test(path)) throw new errors.InvalidArgumentError('invalid request path');
  let [lines, connection, isChunked] = ['', 'keep-alive', false];
  let stated: number | undefined;
  for (const name of Object.keys(headers)) {
    // The value may not be a string: callers in plain JavaScript may pass numbers and lists, or undefined to leave a header out.
    const given = headers[name] as unknown;
    if (!TOKEN.test(name)) throw new errors.InvalidArgumentError('invalid header key');
    const key = name.toLowerCase();
    for (const each of Array.isArray(given) ? (given as unknown[]) : given === undefined ? [] : [given]) {
      const value = each === null ? '' : typeof each === 'object' ? undefined : `${each as string | number}`;
      if (value === undefined || !FIELD_VALUE.test(value) || (key === 'content-length' && !/^\d+$/.test(value)))
        throw new errors.InvalidArgumentError(`invalid ${name} header`);
      if (key === 'host') host = value;
      else if (key === 'connection') connection = value;
      else if (key === 'content-length') stated = Number(value);
      else if (key !== 'transfer-encoding') lines += `${name}: ${value}\r\n`;
      else if (value.toLowerCase() === 'chunked') isChunked = true;
      else throw new errors.InvalidArgumentError(`invalid ${name} header`);
    }
  }
  const bytes = body === null ? NO_BYTES : Buffer.isBuffer(body) ? body : undefined;
  if (bytes !== undefined && bytes.length > 0 && stated !== undefined && stated !== bytes.length)
    throw new errors.RequestContentLengthMismatchError();
  const length = isChunked ? undefined : (bytes?.length ?? stated);
  if (length === undefined) lines += 'transfer-encoding: chunked\r\n';
  else if (length > 0 || WITH_BODY.has(method)) lines += `content-length: ${length}\r\n`;
  const isSmall = bytes !== undefined && length !== undefined && length <= SMALL_BODY_BYTES;
  const head = `${method} ${path} HTTP/1.1\r\nhost: ${host}\r\nconnection: ${connection}\r\n${lines}`;
  const tail = isSmall ? `\r\n${bytes.toString('latin1')}` : '\r\n';
  return {
    head,
    tail,
    whole: head + tail,
    body: isSmall ? undefined : (bytes ?? body ?? undefined),
    length,
    host,
    wantsBody: method !== 'HEAD',
    closes: /\bclose\b/i.test(connection),
  };
}
