// Reads the bodies of the receiver's requests, over HTTP and gRPC, in limited memory.

import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { errorMessage } from '../../../runtime/error-message.ts';
import { OtlpError } from '../otlp/otlp-error.ts';

export interface ReceiverLimits {
  /** Limits for one request, compressed and uncompressed. */
  readonly bodyBytes: number;
  readonly unpackedBytes: number;
  /** Limit for all requests that are being read, before decompression. */
  readonly pendingBytes: number;
  /** Milliseconds from the first byte of a request to its last. */
  readonly requestMs: number;
  readonly connections: number;
}

export const RECEIVER_LIMITS: ReceiverLimits = {
  bodyBytes: 4 * 2 ** 20,
  unpackedBytes: 16 * 2 ** 20,
  pendingBytes: 32 * 2 ** 20,
  requestMs: 10_000,
  connections: 256,
};

const unpack = promisify(gunzip);

/** Refuses a request. The HTTP status tells the sender whether to try again. */
export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** Reads and decompresses request bodies, and limits the total size of the bodies in memory. */
export class BodyReader {
  readonly #limits: ReceiverLimits;
  #pendingBytes = 0;
  /** Requests are decompressed one at a time, because each small request may expand to a large size. */
  #unpacking: Promise<unknown> = Promise.resolve();

  constructor(limits: ReceiverLimits) {
    this.#limits = limits;
  }

  /** Decompresses a body. `encoding` is the value of the sender's compression header. */
  async unpacked(packed: Buffer, encoding = 'identity'): Promise<Buffer> {
    if (encoding === 'identity') return packed;
    if (encoding !== 'gzip') throw new Refusal(415, `the content encoding must be gzip or none, not '${encoding}'`);
    this.#pendingBytes += packed.length;
    const unpacked = this.#unpacking.then(() => this.#unpack(packed)).finally(() => (this.#pendingBytes -= packed.length));
    this.#unpacking = unpacked.then(
      () => {},
      () => {},
    );
    return unpacked;
  }

  /**
   * Reads a request's body. Uses events, because leaving a `for await` loop would destroy the connection before an error response
   * is sent.
   */
  receive(request: Readable): Promise<Buffer> {
    const { bodyBytes, pendingBytes } = this.#limits;
    const chunks: Buffer[] = [];
    let bytes = 0;
    return new Promise<Buffer>((resolve, reject) => {
      const refuse = (refusal: Refusal) => {
        request.removeAllListeners('data');
        // Discard the rest of the body.
        request.resume();
        reject(refusal);
      };
      request.on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        this.#pendingBytes += chunk.length;
        if (bytes > bodyBytes) refuse(new Refusal(413, `a request may have at most ${bodyBytes} bytes: send smaller batches`));
        else if (this.#pendingBytes > pendingBytes)
          refuse(new Refusal(503, 'the receiver is reading too many requests at once: send this one again later'));
        else chunks.push(chunk);
      });
      request.once('end', () => resolve(Buffer.concat(chunks)));
      request.once('close', () => reject(new OtlpError(`the request ended after ${bytes} bytes, before its body was complete`)));
    }).finally(() => (this.#pendingBytes -= bytes));
  }

  async #unpack(packed: Buffer): Promise<Buffer> {
    const { unpackedBytes } = this.#limits;
    try {
      return await unpack(packed, { maxOutputLength: unpackedBytes });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE')
        throw new Refusal(413, `a request may have at most ${unpackedBytes} bytes when unpacked: send smaller batches`);
      throw new OtlpError(
        `the request body is not gzip (${packed.length} bytes): ${errorMessage(error)}. Compress it, or leave out the header that says gzip`,
        { cause: error },
      );
    }
  }
}

export function refusalOf(error: unknown): Refusal {
  if (error instanceof Refusal) return error;
  return error instanceof OtlpError
    ? new Refusal(400, error.message)
    : new Refusal(500, `the receiver failed: ${errorMessage(error)}`);
}
