// Messages on a gRPC stream: a byte that tells whether the message is compressed, its length in
// four bytes, and the message. Source: "gRPC over HTTP2", section Length-Prefixed-Message.

import { gunzipSync, inflateSync } from 'node:zlib';

const PREFIX_BYTES = 5;

/** Limit for a message, compressed or not. The default of gRPC's own clients. */
const MAX_MESSAGE_BYTES = 4 << 20;

export class FrameError extends Error {
  override readonly name = 'FrameError';
  /** Whether the only problem is the size. */
  readonly tooLarge: boolean;

  constructor(message: string, tooLarge = false) {
    super(message);
    this.tooLarge = tooLarge;
  }
}

/** @param message encoded, not compressed */
export function frameOf(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, PREFIX_BYTES);
  return frame;
}

/** Finds the messages of one stream, however the network split them. */
export class FrameReader {
  #rest: Buffer = Buffer.alloc(0);

  get isWithinMessage(): boolean {
    return this.#rest.length > 0;
  }

  /**
   * Returns the messages that `chunk` completes, decompressed.
   * @param encoding the header grpc-encoding of the answer
   * @throws FrameError
   */
  read(chunk: Buffer, encoding: string): Buffer[] {
    let rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    const messages: Buffer[] = [];
    while (rest.length >= PREFIX_BYTES) {
      const length = rest.readUInt32BE(1);
      if (length > MAX_MESSAGE_BYTES) throw tooLarge(`of ${length} bytes`);
      if (rest.length < PREFIX_BYTES + length) break;
      const message = rest.subarray(PREFIX_BYTES, PREFIX_BYTES + length);
      messages.push(rest[0] === 0 ? message : decompressed(message, encoding));
      rest = rest.subarray(PREFIX_BYTES + length);
    }
    this.#rest = rest;
    return messages;
  }
}

function decompressed(message: Buffer, encoding: string): Buffer {
  const limit = { maxOutputLength: MAX_MESSAGE_BYTES };
  try {
    if (encoding === 'gzip') return gunzipSync(message, limit);
    if (encoding === 'deflate') return inflateSync(message, limit);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge('that is larger when decompressed');
    throw new FrameError(`the server sent a message that is not valid ${encoding}`);
  }
  throw new FrameError(`the server sent a message compressed with '${encoding}', which was not offered`);
}

function tooLarge(what: string): FrameError {
  return new FrameError(`the server sent a message ${what}; at most ${MAX_MESSAGE_BYTES} are read`, true);
}
