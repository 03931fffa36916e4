// Reads request bodies under a shared memory limit.

import type { IncomingMessage, ServerResponse } from 'node:http';
import { RpcError } from '../rpc/errors.ts';

export const LARGEST_BODY_BYTES = 1 << 20;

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
      if (size > LARGEST_BODY_BYTES) throw new RpcError('invalid-request', `the body is larger than ${LARGEST_BODY_BYTES} bytes`);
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
    return Buffer.concat(chunks).toString('utf8');
  }
}
