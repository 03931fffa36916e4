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

/** Receives a message: `bytes` from `start` to `end`. Returns true to stop reading the stream for good. */
export type MessageListener = (bytes: Buffer, start: number, end: number) => boolean;

/** Finds the messages of one stream, however the network split them. */
export class FrameReader {
  /**
   * Chunks of a message that is not complete. They are joined only when the message is complete, because joining after each of
   * many chunks would be slow.
   */
  readonly #pieces: Buffer[] = [];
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
   * Gives `onMessage` the messages that a chunk completes, decompressed one at a time. A stream may have many small messages, so
   * they are passed as ranges, which need no object.
   * @param chunk its bytes from `start` to `end` are read
   * @param encoding the header grpc-encoding of the response
   * @returns whether `onMessage` has stopped the reading
   * @throws FrameError
   */
  read(chunk: Buffer, start: number, end: number, encoding: string, onMessage: MessageListener): boolean {
    let at = start;
    // Copy only what the incomplete message lacks. Its prefix may be incomplete too, so this can take two steps.
    while (this.#bytes > 0) {
      const next = Math.min(end, at + this.#wantedBytes - this.#bytes);
      this.#pieces.push(chunk.subarray(at, next));
      this.#bytes += next - at;
      at = next;
      if (this.#bytes < this.#wantedBytes) return false;
      const joined = Buffer.concat(this.#pieces.splice(0));
      if (this.#readFromPrefix(joined, 0, joined.length, encoding, onMessage)) return true;
    }
    return this.#readFromPrefix(chunk, at, end, encoding, onMessage);
  }

  #readFromPrefix(bytes: Buffer, start: number, end: number, encoding: string, onMessage: MessageListener): boolean {
    let at = start;
    this.#bytes = 0;
    for (this.#wantedBytes = PREFIX_BYTES; end - at >= PREFIX_BYTES; this.#wantedBytes = PREFIX_BYTES) {
      const flag = bytes[at] as number;
      const length = bytes.readUInt32BE(at + 1);
      if (length > this.#maxBytes) throw tooLarge(`of ${length} bytes`, this.#maxBytes);
      if (flag > 1) throw new FrameError(`the server sent a message whose compression flag is ${flag}, not 0 or 1`);
      this.#wantedBytes += length;
      if (end - at < this.#wantedBytes) break;
      at += this.#wantedBytes;
      const plain = flag === 0 ? undefined : decompressed(bytes.subarray(at - length, at), encoding, this.#maxBytes);
      const isStopped = plain === undefined ? onMessage(bytes, at - length, at) : onMessage(plain, 0, plain.length);
      if (isStopped) return true;
    }
    this.#bytes = end - at;
    if (at < end) this.#pieces.push(bytes.subarray(at, end));
    return false;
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
