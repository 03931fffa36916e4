// Reads request bodies under a shared memory limit.

import type { IncomingMessage, ServerResponse } from 'node:http';
import { RpcError } from '../rpc/errors.ts';
import { MAX_FIELDS } from '../rpc/frame-limits.ts';
import { MAX_MESSAGE_BYTES } from '../rpc/request-size.ts';

/** Limit on the total body size of all requests in progress. */
export const MAX_BODY_BYTES = 64 << 20;

export class BodyReader {
  #heldBytes = 0;

  /**
   * Returns the whole body. Its bytes count towards the shared memory limit until the response has ended.
   * @throws RpcError `invalid-request` for a body that is too large, `overloaded` when there is no
   * room
   */
  async read(request: IncomingMessage, response: ServerResponse): Promise<string> {
    const announced = Number(request.headers['content-length'] ?? 0);
    const chunks: Buffer[] = [];
    let bytes = 0;
    response.once('close', () => {
      this.#heldBytes -= bytes;
    });
    const check = (size: number) => {
      if (size > MAX_MESSAGE_BYTES) throw new RpcError('invalid-request', `the body is larger than ${MAX_MESSAGE_BYTES} bytes`);
    };
    check(announced);
    for await (const chunk of request as AsyncIterable<Buffer>) {
      check(bytes + chunk.length);
      if (this.#heldBytes + chunk.length > MAX_BODY_BYTES)
        throw new RpcError(
          'overloaded',
          `the node is overloaded: the bodies of requests in progress have reached the limit of ${MAX_BODY_BYTES} bytes`,
        );
      bytes += chunk.length;
      this.#heldBytes += chunk.length;
      chunks.push(chunk);
    }
    const body = Buffer.concat(chunks);
    if (body.length > MAX_FIELDS && countJsonValues(body) > MAX_FIELDS)
      throw new RpcError('invalid-request', `the body has more than ${MAX_FIELDS} values: send fewer parameters`);
    return body.toString('utf8');
  }
}

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const BEFORE_VALUE: ReadonlySet<number | undefined> = new Set(Buffer.from(',[{'));

/** Counts values without parsing them. Parsing millions of small values would keep the node from sending its heartbeats. */
function countJsonValues(json: Buffer): number {
  let count = 0;
  let isInString = false;
  for (let at = 0; at < json.length && count <= MAX_FIELDS; at++) {
    const byte = json[at];
    if (byte === QUOTE) isInString = !isInString;
    else if (isInString && byte === BACKSLASH) at++;
    else if (!isInString && BEFORE_VALUE.has(byte)) count++;
  }
  return count;
}
