// Sends a request body that is a stream, and reads it no faster than the server takes it.

import type { Readable } from 'node:stream';
import { errors } from '../undici-parts.ts';

/**
 * Size up to which a body is kept, so that a request can be sent again if the server has not processed it. A server says so within
 * a round trip, and flow control lets little of a body leave in that time.
 */
const MAX_KEPT_BYTES = 4 * 2 ** 20;

export class Upload {
  /** All pieces so far. Undefined once they are too many to keep. */
  kept: Buffer[] | undefined = [];
  isComplete = false;
  readonly #source: Readable;
  readonly #length: number | undefined;
  #onSent: (() => void) | undefined = undefined;

  /** @param length bytes that the body must have, if the request says so */
  constructor(source: Readable, length: number | undefined) {
    this.#source = source;
    this.#length = length;
  }

  /**
   * Gives the body to `write`, and waits for `sent` after each piece. Call it once.
   * @throws the stream's error, or RequestContentLengthMismatchError
   */
  async run(write: (pieces: readonly Buffer[], isLast: boolean) => void): Promise<void> {
    let readBytes = 0;
    for await (const given of this.#source as AsyncIterable<Uint8Array | string>) {
      const piece = Buffer.from(given);
      if (piece.length === 0) continue;
      readBytes += piece.length;
      if (readBytes > (this.#length ?? Infinity)) throw new errors.RequestContentLengthMismatchError();
      if (readBytes > MAX_KEPT_BYTES) this.kept = undefined;
      this.kept?.push(piece);
      await new Promise<void>((resolve) => {
        this.#onSent = resolve;
        write([piece], false);
      });
    }
    if (readBytes < (this.#length ?? 0)) throw new errors.RequestContentLengthMismatchError();
    this.isComplete = true;
    write([], true);
  }

  /** Reports that all pieces so far have been sent. */
  sent(): void {
    this.#onSent?.();
  }

  stop(): void {
    this.kept = undefined;
    this.#source.destroy();
    this.sent();
  }
}
