// Writes a request whose body is large, a stream, or sent in chunks.

import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { errors } from '../undici-parts.ts';

/**
 * Writes the request. Nothing is sent until the body yields data, so a file that cannot be opened sends no partial request.
 * Resolves when all is written, or the socket is destroyed. Rejects with the stream's error.
 * @param length undefined means chunked encoding
 * @param onWritten gets the number of bytes of each write
 */
export async function upload(
  socket: Socket,
  head: string,
  body: Buffer | Readable,
  length: number | undefined,
  onWritten: (count: number) => void,
): Promise<void> {
  const writeText = (text: string): void => {
    socket.write(text, 'latin1');
    onWritten(text.length);
  };
  let [before, sentBytes] = [head, 0];
  for await (const piece of (Buffer.isBuffer(body) ? [body] : body) as AsyncIterable<Uint8Array | string> | Buffer[]) {
    const size = Buffer.byteLength(piece);
    if (socket.destroyed) return;
    if (size === 0) continue;
    sentBytes += size;
    if (length !== undefined && sentBytes > length) throw new errors.RequestContentLengthMismatchError();
    socket.cork();
    writeText(length === undefined ? `${before}${size.toString(16)}\r\n` : before);
    socket.write(piece);
    onWritten(size);
    if (length === undefined) writeText('\r\n');
    socket.uncork();
    before = '';
    if (socket.writableNeedDrain) await drained(socket);
  }
  if (length !== undefined && sentBytes < length) throw new errors.RequestContentLengthMismatchError();
  const rest = length === undefined ? `${before}0\r\n\r\n` : before;
  if (rest !== '' && !socket.destroyed) writeText(rest);
}

function drained(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      socket.off('drain', done).off('close', done);
      resolve();
    };
    socket.on('drain', done).on('close', done);
  });
}
