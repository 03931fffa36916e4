// Finds the errors that JSON-RPC servers report with the status 200.

import { attempt } from '../../../runtime/attempt.ts';
import { peek } from '../../../runtime/peek.ts';
import { MAX_BODY_BYTES } from '../../result/routes/find-operation.ts';

export const JSON_RPC_ERROR = 'JSON_RPC_ERROR';

const VERSION_KEY = Buffer.from('"jsonrpc"');

export function isJsonRpcRequest(body: Buffer | undefined): boolean {
  if (body === undefined || body.length > MAX_BODY_BYTES || !body.includes(VERSION_KEY)) return false;
  const [call] = parseMessages(body);
  return peek(call, 'jsonrpc') !== undefined && typeof peek(call, 'method') === 'string';
}

/** Returns the first error of a response or of a batch of responses. A success of JSON-RPC 1.0 has `error: null`. */
export function findJsonRpcError(body: Buffer | string): string | undefined {
  if (!body.includes('"error"')) return undefined;
  const error = parseMessages(body)
    .map((response) => peek(response, 'error'))
    .find(Boolean);
  if (error === undefined || typeof error === 'string') return error;
  const message = peek(error, 'message');
  const code = peek(error, 'code');
  return typeof message === 'string' && typeof code === 'number' ? `${message} (${code})` : JSON.stringify(error);
}

function parseMessages(body: Buffer | string): unknown[] {
  return [attempt((): unknown => JSON.parse(body.toString()))].flat();
}
