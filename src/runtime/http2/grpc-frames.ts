// Messages on a gRPC stream: a byte that tells whether the message is compressed, its length in
// four bytes, and the message. Source: "gRPC over HTTP2", section Length-Prefixed-Message.

import { gunzipSync, inflateSync } from 'node:zlib';

const PREFIX_BYTES = 5;

/** Limit for a message, compressed or not. gRPC's own clients have the same default. */
export const DEFAULT_MAX_MESSAGE_BYTES = 4 << 20;

export class FrameError extends Error {
  override readonly name = 'FrameError';
  /** Whether the only problem is the size. */
  readonly tooLarge: boolean;

  constructor(message: string, tooLarge = false) {
    super(message);
    this.tooLarge = tooLarge;
  }
}

/**
 * Adds the five-byte prefix to a message.
 * @param message encoded, not compressed
 */
export function frameOf(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, PREFIX_BYTES);
  return frame;
}

/** Finds the messages of one stream, however the network split them. */
export class FrameReader {
  /**
   * Chunks of a message that is not complete. They are joined only when the message is complete, because joining after each of
   * many chunks would be slow.
   */
  #pieces: Buffer[] = [];
  #bytes = 0;
  #wantedBytes = PREFIX_BYTES;
  readonly #maxBytes: number;

  constructor(maxBytes = DEFAULT_MAX_MESSAGE_BYTES) {
    this.#maxBytes = maxBytes;
  }

  get isWithinMessage(): boolean {
    return this.#bytes > 0;
  }

  /**
   * Yields the messages that `chunk` completes, decompressed one at a time.
   * @param encoding the header grpc-encoding of the response
   * @throws FrameError
   */
  *read(chunk: Buffer, encoding: string): Generator<Buffer> {
    this.#pieces.push(chunk);
    this.#bytes += chunk.length;
    if (this.#bytes < this.#wantedBytes) return;
    let rest = this.#pieces.length === 1 ? chunk : Buffer.concat(this.#pieces);
    for (this.#wantedBytes = PREFIX_BYTES; rest.length >= PREFIX_BYTES; this.#wantedBytes = PREFIX_BYTES) {
      const [flag, length] = [rest[0] as number, rest.readUInt32BE(1)];
      if (length > this.#maxBytes) throw tooLarge(`of ${length} bytes`, this.#maxBytes);
      if (flag > 1) throw new FrameError(`the server sent a message whose compression flag is ${flag}, not 0 or 1`);
      this.#wantedBytes += length;
      if (rest.length < this.#wantedBytes) break;
      const message = rest.subarray(PREFIX_BYTES, this.#wantedBytes);
      rest = rest.subarray(this.#wantedBytes);
      yield flag === 0 ? message : decompressed(message, encoding, this.#maxBytes);
    }
    this.#pieces = rest.length === 0 ? [] : [rest];
    this.#bytes = rest.length;
  }
}

function decompressed(message: Buffer, encoding: string, maxBytes: number): Buffer {
  const limit = { maxOutputLength: maxBytes };
  try {
    if (encoding === 'gzip') return gunzipSync(message, limit);
    if (encoding === 'deflate') return inflateSync(message, limit);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE')
      throw tooLarge('that is larger when decompressed', maxBytes);
    throw new FrameError(`the server sent a message that is not valid ${encoding}`);
  }
  throw new FrameError(
    `the server sent a message compressed with '${encoding.slice(0, 100)}', which the client does not support`,
  );
}

function tooLarge(what: string, maxBytes: number): FrameError {
  return new FrameError(
    `the server sent a message ${what}; the limit is ${maxBytes} bytes (maxAnswerBytes raises it, as an option of a scenario's grpc workload or of grpc.call)`,
    true,
  );
}
