// Limits the size of a request, in the same way for the client, gRPC and HTTP.

import type { SqlValue } from '../store/bytes.ts';
import { MAX_COMMAND_BYTES, MAX_PARAMS } from '../store/command.ts';
import { RpcError } from './errors.ts';

/** Limit on a gRPC message and on an HTTP body. In JSON, the largest write needs up to six times its size. */
export const MAX_MESSAGE_BYTES = 16 << 20;

/** A read leaves 1 MiB of its message for the encoding of its parameters, and for its trace context. */
const MAX_BYTES = { write: MAX_COMMAND_BYTES, read: MAX_MESSAGE_BYTES - (1 << 20) };

/** @throws RpcError `invalid-request` if the SQL and the parameters are larger than any node accepts */
export function checkRequestSize(kind: 'read' | 'write', sql: string, params: readonly SqlValue[]): void {
  checkParameterCount(params);
  // A code unit takes at most three bytes, so short texts need no counting.
  if (sizeOf(sql, params, (text) => 3 * text.length) <= MAX_BYTES[kind]) return;
  const bytes = sizeOf(sql, params, (text) => Buffer.byteLength(text));
  if (bytes > MAX_BYTES[kind])
    throw new RpcError(
      'invalid-request',
      `the ${kind} has ${bytes} bytes, and the limit is ${MAX_BYTES[kind]}: send large values in parts`,
    );
}

/** @throws RpcError `invalid-request` */
export function checkParameterCount(params: readonly unknown[]): void {
  if (params.length > MAX_PARAMS)
    throw new RpcError('invalid-request', `the query has ${params.length} parameters; at most ${MAX_PARAMS} are allowed`);
}

function sizeOf(sql: string, params: readonly SqlValue[], sizeOfText: (text: string) => number): number {
  let bytes = sizeOfText(sql);
  for (const value of params) {
    if (typeof value === 'string') bytes += sizeOfText(value);
    else if (value instanceof Uint8Array) bytes += value.byteLength;
  }
  return bytes;
}
