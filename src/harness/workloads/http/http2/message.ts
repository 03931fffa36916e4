// The form of a request in HTTP/2. Source: RFC 9113, sections 8.2 and 8.3.1.

import type { Readable } from 'node:stream';
import type { HeaderField } from '../../../../runtime/http2/header-table.ts';
import type { RequestParts, RequestText } from '../http1/request-text.ts';

export interface Http2Message {
  /** The pseudo-headers, and then the headers. */
  readonly fields: readonly HeaderField[];
  /** The body, if it is in memory and not empty. */
  readonly pieces: readonly Buffer[];
  /** The body, if it is a stream. */
  readonly source: Readable | undefined;
  /** Bytes that the body must have. Undefined if the request does not say. */
  readonly length: number | undefined;
  readonly wantsBody: boolean;
}

/** Headers of an HTTP/1.1 connection, which HTTP/2 forbids. `:authority` replaces Host. */
const CONNECTION_HEADERS: ReadonlySet<string> = new Set([
  'connection',
  'host',
  'http2-settings',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
]);

/** Translates a request from its HTTP/1.1 text, so that both versions validate it and complete its headers in the same way. */
export function toHttp2Message(origin: string, { method, path, body }: RequestParts, text: RequestText): Http2Message {
  const fields: HeaderField[] = [
    { name: ':method', value: method },
    { name: ':scheme', value: origin.startsWith('https:') ? 'https' : 'http' },
    { name: ':authority', value: text.host },
    { name: ':path', value: path },
  ];
  for (const line of text.head.split('\r\n').slice(1, -1)) {
    const colon = line.indexOf(':');
    const name = line.slice(0, colon).toLowerCase();
    const value = line.slice(colon + 1).replaceAll(/^[\t ]+|[\t ]+$/g, '');
    const isForbidden = CONNECTION_HEADERS.has(name) || (name === 'te' && value !== 'trailers');
    if (!isForbidden) fields.push({ name, value });
  }
  const isInMemory = Buffer.isBuffer(body);
  return {
    fields,
    pieces: isInMemory && body.length > 0 ? [body] : [],
    source: isInMemory || body === null ? undefined : body,
    length: text.length,
    wantsBody: text.wantsBody,
  };
}
