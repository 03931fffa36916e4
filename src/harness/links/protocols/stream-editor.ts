import { expectReadable } from './wire-protocol.ts';

/** Limit for one message. A link no longer reads a connection that exceeds it. */
const MAX_MESSAGE_BYTES = 64 << 20;
export const NO_BYTES: Buffer = Buffer.alloc(0);

/** Holds the bytes of one direction until a parser has found the end of their message, which is then kept or replaced. */
export class StreamEditor {
  readonly #chunks: Buffer[] = [];
  #heldBytes = 0;
  /** Bytes at the start of `#chunks` that pass unchanged. Negative if the start of the next message has passed ahead. */
  #keptBytes: number;
  readonly #output: Buffer[] = [];

  /** @param passedBytes the bytes that the receiver has got already, and that the parser has yet to read */
  constructor(passedBytes = 0) {
    this.#keptBytes = 0 - passedBytes;
  }

  get isAhead(): boolean {
    return this.#keptBytes < 0;
  }

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#heldBytes += chunk.length;
    expectReadable(this.#heldBytes <= MAX_MESSAGE_BYTES);
  }

  keep(size: number): void {
    this.#keptBytes += size;
  }

  /** Replaces the next message, which must not have passed ahead. If `edit` throws, the message stays as it is. */
  replace(size: number, edit: (message: Buffer) => Buffer | undefined): void {
    this.#moveKept();
    let message: Buffer | undefined = this.#shift(size);
    try {
      message = edit(message);
    } finally {
      if (message !== undefined) this.#output.push(message);
    }
  }

  /** Drops the next message, as far as it has not passed ahead. */
  drop(size: number): void {
    this.#moveKept();
    this.#shift(size + this.#keptBytes);
    this.#keptBytes = 0;
  }

  insert(message: Buffer): void {
    this.#moveKept();
    this.#output.push(message);
  }

  /** Lets the bytes of an incomplete message pass without waiting for its end. */
  passAhead(): void {
    this.#keptBytes -= this.#heldBytes;
    if (this.#heldBytes > 0) this.#output.push(this.#shift(this.#heldBytes));
  }

  /** Removes and returns the output, so that the messages of one chunk leave in one write. */
  take(): Buffer {
    this.#moveKept();
    return this.#output.length > 1 ? Buffer.concat(this.#output.splice(0)) : (this.#output.pop() ?? NO_BYTES);
  }

  #moveKept(): void {
    if (this.#keptBytes <= 0) return;
    this.#output.push(this.#shift(this.#keptBytes));
    this.#keptBytes = 0;
  }

  #shift(size: number): Buffer {
    const pieces: Buffer[] = [];
    for (let missing = size; missing > 0;) {
      const chunk = this.#chunks.shift() as Buffer;
      if (chunk.length > missing) this.#chunks.unshift(chunk.subarray(missing));
      pieces.push(chunk.length > missing ? chunk.subarray(0, missing) : chunk);
      missing -= chunk.length;
    }
    this.#heldBytes -= size;
    return pieces.length === 1 ? (pieces[0] as Buffer) : Buffer.concat(pieces);
  }
}
