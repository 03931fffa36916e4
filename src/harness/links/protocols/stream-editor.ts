import { expectReadable } from './wire-protocol.ts';

/** Limit for one message. A link no longer reads a connection that exceeds it. */
const MAX_MESSAGE_BYTES = 64 << 20;

/** Holds the bytes of one direction until a parser has found the end of their message, which is then kept or replaced. */
export class StreamEditor {
  readonly #chunks: Buffer[] = [];
  #heldBytes = 0;
  /** Bytes at the start of `#chunks` that pass unchanged. */
  #keptBytes = 0;
  #output: Buffer[] = [];

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#heldBytes += chunk.length;
    expectReadable(this.#heldBytes <= MAX_MESSAGE_BYTES);
  }

  keep(size: number): void {
    this.#keptBytes += size;
  }

  /** Replaces the next message. If `edit` throws, the message stays as it is. */
  replace(size: number, edit: (message: Buffer) => Buffer | undefined): void {
    this.#moveKept();
    let message: Buffer | undefined = this.#shift(size);
    try {
      message = edit(message);
    } finally {
      if (message !== undefined) this.#output.push(message);
    }
  }

  drop(size: number): void {
    this.replace(size, () => undefined);
  }

  /** Removes and returns the messages that were kept or replaced. */
  take(): Buffer {
    this.#moveKept();
    return join(this.#output.splice(0));
  }

  /** Like `take`, with the bytes of an incomplete message. */
  takeAll(): Buffer {
    this.#keptBytes = this.#heldBytes;
    return this.take();
  }

  #moveKept(): void {
    if (this.#keptBytes > 0) this.#output.push(this.#shift(this.#keptBytes));
    this.#keptBytes = 0;
  }

  #shift(size: number): Buffer {
    const pieces: Buffer[] = [];
    for (let missing = size; missing > 0;) {
      const chunk = this.#chunks.shift() as Buffer;
      if (chunk.length > missing) this.#chunks.unshift(chunk.subarray(missing));
      pieces.push(chunk.subarray(0, missing));
      missing -= chunk.length;
    }
    this.#heldBytes -= size;
    return join(pieces);
  }
}

function join(pieces: readonly Buffer[]): Buffer {
  return pieces.length === 1 ? (pieces[0] as Buffer) : Buffer.concat(pieces);
}
