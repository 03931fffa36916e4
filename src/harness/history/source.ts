// Reads a history's bytes from a file, a pipe or standard input, whatever their encoding.

import { createReadStream, statSync } from 'node:fs';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';

export const STANDARD_INPUT = '-';

const CHUNK_BYTES = 128 * 1024;

export interface HistorySource {
  /** Path or 'standard input', for messages. */
  readonly name: string;
  /**
   * All bytes, decompressed, as UTF-8 without a byte-order mark. Can be called again until a call
   * is the `last`: a pipe gives its bytes only once, so they are kept until then.
   * @throws Node's error when the source cannot be read; zlib's when compressed bytes are damaged
   */
  chunks(last?: boolean): AsyncIterable<Buffer>;
}

export function sourceOf(path: string): HistorySource {
  const name = path === STANDARD_INPUT ? 'standard input' : path;
  const open = () => (path === STANDARD_INPUT ? process.stdin : createReadStream(path, { highWaterMark: CHUNK_BYTES }));
  const isFile = path !== STANDARD_INPUT && (statSync(path, { throwIfNoEntry: false })?.isFile() ?? true);
  if (isFile) return { name, chunks: () => plain(open()) };
  const pipe = new Pipe(open);
  return { name, chunks: (last = false) => plain(pipe.chunks(last)) };
}

/** Keeps bytes that arrive only once, so that they can be read again. */
class Pipe {
  readonly #open: () => AsyncIterable<Buffer>;
  #arriving: AsyncIterator<Buffer> | undefined;
  #kept: Buffer[] = [];

  constructor(open: () => AsyncIterable<Buffer>) {
    this.#open = open;
  }

  async *chunks(last: boolean): AsyncGenerator<Buffer> {
    const kept = this.#kept;
    if (last) this.#kept = [];
    for (const chunk of kept) yield chunk;
    this.#arriving ??= this.#open()[Symbol.asyncIterator]();
    for (;;) {
      const next = await this.#arriving.next();
      if (next.done === true) return;
      if (!last) this.#kept.push(next.value);
      yield next.value;
    }
  }
}

/** Undoes gzip, and the encoding that a byte-order mark names: PowerShell writes UTF-16. */
async function* plain(bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const [magic, arrived] = await begin(bytes, 2);
  const isCompressed = magic[0] === 0x1f && magic[1] === 0x8b;
  // An error of either stream ends the iteration.
  const text = isCompressed
    ? (pipeline(Readable.from(arrived), createGunzip({ chunkSize: CHUNK_BYTES }), () => undefined) as AsyncIterable<Buffer>)
    : arrived;
  const [mark, all] = await begin(text, 3);
  const encoding =
    mark[0] === 0xff && mark[1] === 0xfe ? 'utf-16le' : mark[0] === 0xfe && mark[1] === 0xff ? 'utf-16be' : undefined;
  if (encoding !== undefined) {
    const decoder = new TextDecoder(encoding);
    for await (const chunk of all) yield Buffer.from(decoder.decode(chunk, { stream: true }));
    return;
  }
  let skip = mark[0] === 0xef && mark[1] === 0xbb && mark[2] === 0xbf ? 3 : 0;
  for await (const chunk of all) {
    yield skip === 0 ? chunk : chunk.subarray(skip);
    skip = 0;
  }
}

/** The first chunk, of at least `length` bytes if available, and the whole stream including it. */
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
