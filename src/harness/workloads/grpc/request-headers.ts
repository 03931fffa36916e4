// The HTTP/2 headers of a gRPC call. Source: "gRPC over HTTP2", section Requests.

import { ScenarioError } from '../../options/options.ts';
import type { HpackEncoder } from '../../../runtime/http2/hpack-encoder.ts';

/** Headers by their names in lower case. They replace the client's own headers of the same names. */
export type RequestHeaders = Readonly<Record<string, string | readonly string[] | undefined>>;

export interface CallHead {
  /** Path of the method: '/package.Service/Method'. */
  readonly path: string;
  /** Whole milliseconds that remain until the deadline. */
  readonly timeoutMs: number;
  readonly headers: RequestHeaders;
  /** Replaces the header of this name. */
  readonly traceparent?: string | undefined;
}

/**
 * Returns the headers that carry a call's metadata.
 * @throws ScenarioError if HTTP/2 cannot carry an entry. The message does not quote the value, which may be a secret
 */
export function encodeMetadata(metadata: Readonly<Record<string, unknown>>): Record<string, string | string[]> {
  const entries = Object.entries(metadata).filter(([, given]) => given !== undefined);
  return Object.fromEntries(
    entries.map(([key, given]) => {
      if (!/^(:authority|[\w!#$%&'*+.^`|~-]+)$/.test(key))
        throw new ScenarioError([
          `the metadata key '${key}' is not a valid name of a header: use lower case letters, digits, '_', '.' and '-'`,
        ]);
      const encode = (value: unknown): string => {
        const text = String(value);
        if (/[\r\n]/.test(text) || text.includes('\0'))
          throw new ScenarioError([`the value of the metadata '${key}' has a line break or a zero byte: remove that character`]);
        // gRPC sends binary values without base64 padding.
        return key.endsWith('-bin') ? text.replace(/=+$/, '') : text;
      };
      return [key.toLowerCase(), Array.isArray(given) ? given.map(encode) : encode(given)];
    }),
  );
}

export function addRequestHeaders(
  encoder: Pick<HpackEncoder, 'add'>,
  server: { readonly endpoint: string; readonly tls: unknown },
  { path, timeoutMs, headers, traceparent }: CallHead,
): void {
  const authority = headers[':authority'] ?? (headers['host'] === undefined ? server.endpoint : undefined);
  encoder.add(':method', 'POST');
  encoder.add(':scheme', server.tls === undefined ? 'http' : 'https');
  encoder.add(':path', path);
  if (authority !== undefined) encoder.add(':authority', authority.toString());
  if (headers['te'] === undefined) encoder.add('te', 'trailers');
  if (headers['content-type'] === undefined) encoder.add('content-type', 'application/grpc');
  if (headers['grpc-accept-encoding'] === undefined) encoder.add('grpc-accept-encoding', 'identity,gzip,deflate');
  // A timeout has at most eight digits.
  if (headers['grpc-timeout'] === undefined)
    encoder.add('grpc-timeout', timeoutMs < 1e8 ? `${timeoutMs}m` : `${Math.ceil(timeoutMs / 1_000)}S`);
  if (headers['user-agent'] === undefined) encoder.add('user-agent', 'windtunnel');
  if (traceparent !== undefined) encoder.add('traceparent', traceparent);
  for (const name in headers) {
    const values = headers[name];
    if (values === undefined || name === ':authority' || (name === 'traceparent' && traceparent !== undefined)) continue;
    if (typeof values === 'string') encoder.add(name, values);
    else for (const value of values) encoder.add(name, value);
  }
}
