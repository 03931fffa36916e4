// Holds the text of a data file as UTF-8, in memory that threads share. A large file never becomes one string. Buffers are
// allocated at their largest possible size, because pages of shared memory that are never written take no memory.

import { isUtf8 } from 'node:buffer';
import { TextDecoder } from 'node:util';
import { attempt } from '../../../runtime/attempt.ts';
import { encodingOf } from '../../../runtime/saved-text.ts';

const [LF, CR, CTRL_Z] = [0x0a, 0x0d, 0x1a];
const BYTE_ORDER_MARK = Buffer.from('\uFEFF');
const CHUNK_BYTES = 1 << 15;
/**
 * Largest factor by which a file grows when converted to UTF-8. One byte of windows-1252, such as the euro sign, may become
 * three.
 */
const MAX_GROWTH = 3;
const ENCODING_REMEDY = `save the file as "CSV UTF-8", or name its encoding, such as encoding: 'windows-1252' or 'utf-16le'`;

export function sharedBytes(size: number): Buffer {
  return Buffer.from(new SharedArrayBuffer(size));
}

/**
 * Returns the file as UTF-8. It may change `bytes`, and return a part of them.
 * @param named the encoding of a file without a byte order mark. Default: UTF-8
 * @throws Error if the file is not text in that encoding
 */
export function toUtf8(bytes: Buffer, named: string | undefined): Buffer {
  refuseArchive(bytes);
  const decoder = new TextDecoder(encodingOf(bytes, named), { fatal: true });
  const text = decoder.encoding === 'utf-8' ? bytes : attempt(() => transcode(bytes, decoder));
  // UTF-16 and UTF-32 are valid in most other encodings too, but then have zero bytes beside each ASCII character.
  if (text === undefined || text.subarray(0, nextLine(text, 0)).includes(0))
    throw new Error(`the file is not ${decoder.encoding.toUpperCase()}: ${ENCODING_REMEDY}`);
  if (!isUtf8(text)) throw new Error(`line ${findInvalidLine(text)} is not UTF-8: ${ENCODING_REMEDY}`);
  return withoutMarks(text);
}

function findInvalidLine(bytes: Buffer): number {
  let line = 1;
  for (let at = 0; isUtf8(bytes.subarray(at, nextLine(bytes, at))); at = nextLine(bytes, at)) line++;
  return line;
}

function refuseArchive(bytes: Buffer): void {
  const start = bytes.toString('hex', 0, 4);
  if (start === '504b0304' || start === 'd0cf11e0')
    throw new Error('the file is a workbook or an archive: save it as "CSV UTF-8"');
  if (start.startsWith('1f8b')) throw new Error('the file is compressed with gzip: unpack it');
}

function transcode(bytes: Buffer, decoder: TextDecoder): Buffer {
  const text = sharedBytes(bytes.length * MAX_GROWTH);
  let length = 0;
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES)
    length += text.write(decoder.decode(bytes.subarray(at, at + CHUNK_BYTES), { stream: true }), length);
  length += text.write(decoder.decode(), length);
  return text.subarray(0, length);
}

/** Removes a final Ctrl-Z, which old tools write, and the byte order mark of each part of a concatenated file. */
function withoutMarks(all: Buffer): Buffer {
  const last = all.lastIndexOf(CTRL_Z);
  const bytes = last >= 0 && skipBlanks(all, last + 1) === all.length ? all.subarray(0, last) : all;
  let [length, from] = [0, 0];
  for (let at = bytes.indexOf(BYTE_ORDER_MARK); at >= 0; at = bytes.indexOf(BYTE_ORDER_MARK, at + 1)) {
    if (at !== from && !isLineEnd(bytes[at - 1])) continue;
    bytes.copyWithin(length, from, at);
    length += at - from;
    from = at + BYTE_ORDER_MARK.length;
  }
  return from === 0 ? bytes : bytes.copyWithin(length, from).subarray(0, length + bytes.length - from);
}

export function isLineEnd(byte: number | undefined): boolean {
  return byte === LF || byte === CR;
}

/** Returns 2 for CRLF, and 1 for any other end of a line. */
export function lineEndLength(bytes: Buffer, at: number): number {
  return bytes[at] === CR && bytes[at + 1] === LF ? 2 : 1;
}

/** Returns the offset at which the line ends, before its line break. */
export function endOfLine(bytes: Buffer, from: number): number {
  let at = from;
  while (at < bytes.length && !isLineEnd(bytes[at])) at++;
  return at;
}

export function nextLine(bytes: Buffer, from: number): number {
  const end = endOfLine(bytes, from);
  return end + lineEndLength(bytes, end);
}

/** Returns shared memory with room for the offset of every line. */
export function allocateIndex(bytes: Buffer): Uint32Array {
  let lines = 0;
  for (let at = 0; at < bytes.length; at = nextLine(bytes, at)) lines++;
  return new Uint32Array(new SharedArrayBuffer(lines * Uint32Array.BYTES_PER_ELEMENT));
}

/** Returns the length in bytes of the white space character at an offset, or 0 for another character. */
export function blankLength(bytes: Buffer, at: number): number {
  const byte = bytes[at] ?? 0;
  if (byte < 0x80) return byte === 0x20 || (byte >= 0x09 && byte <= CR) ? 1 : 0;
  const length = byte < 0xe0 ? 2 : 3;
  return /^\s$/.test(bytes.toString('utf8', at, at + length)) ? length : 0;
}

/** Returns the offset of the next character that is not white space. */
export function skipBlanks(bytes: Buffer, from: number): number {
  let at = from;
  while (blankLength(bytes, at) > 0) at += blankLength(bytes, at);
  return at;
}
