// Reads a history's bytes from a file, a pipe or standard input, whatever their encoding.

import { constants, createReadStream, openSync, statSync } from 'node:fs';
import { Socket } from 'node:net';
import { addAbortSignal, pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { encodingOf } from '../../runtime/saved-text.ts';
import { Budget } from './budget.ts';

export const STANDARD_INPUT = '-';

/** Size of a read. At 128 KiB the text would be a large object for V8, which usually needs a full garbage collection. */
const CHUNK_BYTES = 64 * 1024;

/**
 * Decompressed bytes that are always allowed. Beyond this size, the output may be at most MAX_GROWTH times the input, which
 * guards against gzip bombs. Real histories grow 10 to 50 times.
 */
const FREE_BYTES = 32 * 1024 * 1024;
const MAX_GROWTH = 200;

/** The error for compressed input that is refused. */
class CompressionError extends Error {
  override readonly name = 'CompressionError';
  readonly code = 'history_compression';
}

export interface HistorySource {
  /** Path or 'standard input', for messages. */
  readonly name: string;
  readonly budget: Budget;
  /**
   * Yields all bytes, decompressed, as UTF-8 without a byte-order mark. It can be called repeatedly, until a call sets `last`. A
   * pipe gives its bytes only once, so they are kept in memory until then.
   * @throws Node's error when the source cannot be read; zlib's or CompressionError for compressed bytes; what the budget throws
   */
  chunks(last?: boolean): AsyncIterable<Buffer>;
  /** Closes a pipe that has not ended. */
  close(): void;
}

/**
 * Returns the source for a path, or for '-'.
 * @param budget default: without a time limit
 */
export function sourceOf(path: string, budget = new Budget()): HistorySource {
  const name = path === STANDARD_INPUT ? 'standard input' : path;
  const kind = path === STANDARD_INPUT ? undefined : statSync(path, { throwIfNoEntry: false });
  const open = (): Readable => {
    if (path === STANDARD_INPUT) return process.stdin;
    if (kind?.isFIFO() !== true) return createReadStream(path, { highWaterMark: CHUNK_BYTES });
    // Open the pipe as a socket. Reading it as a file would block a thread while no data comes, and the process could not exit.
    return new Socket({ fd: openSync(path, constants.O_RDONLY | constants.O_NONBLOCK), readable: true, writable: false });
  };
  if (path !== STANDARD_INPUT && (kind?.isFile() ?? true))
    return { name, budget, chunks: () => within(budget, plain(open())), close() {} };
  const pipe = new Pipe(() => addAbortSignal(budget.signal, open()));
  return { name, budget, chunks: (last = false) => within(budget, plain(pipe.chunks(last))), close: () => pipe.close() };
}

async function* within(budget: Budget, chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  try {
    for await (const chunk of chunks) {
      budget.check();
      yield chunk;
    }
  } catch (error) {
    // If the budget has aborted the read, throw its reason instead of the stream's generic abort error.
    budget.signal.throwIfAborted();
    throw error;
  }
}

/** Keeps the bytes of a pipe, which arrive only once, so that they can be read again. */
class Pipe {
  readonly #open: () => Readable;
  #stream: Readable | undefined;
  #readers = 0;
  #arriving: AsyncIterator<Buffer> | undefined;
  /**
   * The chunks, by position. They are promises, because an abandoned reader may still wait for a chunk that the next reader
   * needs.
   */
  readonly #kept = new Map<number, Promise<IteratorResult<Buffer>>>();

  constructor(open: () => Readable) {
    this.#open = open;
  }

  chunks(last: boolean): AsyncIterable<Buffer> {
    const reader = ++this.#readers;
    return this.#read(() => reader === this.#readers, last);
  }

  close(): void {
    this.#stream?.destroy();
  }

  async *#read(isLatest: () => boolean, last: boolean): AsyncGenerator<Buffer> {
    this.#stream ??= this.#open();
    this.#arriving ??= this.#stream[Symbol.asyncIterator]();
    for (let at = 0; isLatest(); at++) {
      const coming = this.#kept.get(at) ?? this.#arriving.next();
      if (last) this.#kept.delete(at);
      else this.#kept.set(at, coming);
      const next = await coming;
      if (next.done === true) return;
      yield next.value;
    }
  }
}

/**
 * Decompresses gzip, and converts to UTF-8 if a byte-order mark names another encoding. PowerShell writes UTF-16, for example.
 */
async function* plain(bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const [magic, arrived] = await begin(bytes, 2);
  const isCompressed = magic[0] === 0x1f && magic[1] === 0x8b;
  const [mark, all] = await begin(isCompressed ? decompressed(arrived) : arrived, 3);
  const encoding = encodingOf(mark);
  if (encoding !== 'utf-8') {
    const decoder = new TextDecoder(encoding);
    for await (const chunk of all) yield Buffer.from(decoder.decode(chunk, { stream: true }));
    yield Buffer.from(decoder.decode());
    return;
  }
  let skip = mark[0] === 0xef && mark[1] === 0xbb && mark[2] === 0xbf ? 3 : 0;
  for await (const chunk of all) {
    yield skip === 0 ? chunk : chunk.subarray(skip);
    skip = 0;
  }
}

async function* decompressed(bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const gunzip = createGunzip({ chunkSize: CHUNK_BYTES });
  let [arrived, size] = [0, 0];
  const compressed = Readable.from(bytes).map((chunk: Buffer) => {
    arrived += chunk.length;
    return chunk;
  });
  // The callback can ignore errors, because an error of either stream makes this loop throw.
  for await (const chunk of pipeline(compressed, gunzip, () => undefined) as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > FREE_BYTES && size > gunzip.bytesWritten * MAX_GROWTH)
      throw new CompressionError(
        `the file grows to more than ${MAX_GROWTH} times its size when decompressed; if it is a history, decompress it first`,
      );
    yield chunk;
  }
  // zlib silently stops at a zero byte after its data. A crash can leave such a hole in a file.
  if (arrived > gunzip.bytesWritten)
    throw new CompressionError(
      'the file has extra bytes after its gzip data, so it may be damaged. Copy or compress the history again',
    );
}

/** Peeks at a stream. Returns its first chunk, with at least `length` bytes if available, and the whole stream including it. */
async function begin(bytes: AsyncIterable<Buffer>, length: number): Promise<[first: Buffer, all: AsyncIterable<Buffer>]> {
  const iterator = bytes[Symbol.asyncIterator]();
  let first: Buffer = Buffer.alloc(0);
  while (first.length < length) {
    const next = await iterator.next();
    if (next.done === true) break;
    first = first.length === 0 ? next.value : Buffer.concat([first, next.value]);
  }
  return [first, prepended(first, iterator)];
}

async function* prepended(first: Buffer, rest: AsyncIterator<Buffer>): AsyncGenerator<Buffer> {
  try {
    yield first;
    for (;;) {
      const next = await rest.next();
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    await rest.return?.(undefined);
  }
}
