// Decodes the body of a response: its compression (RFC 9110, section 8.4) and its charset.

import { MIMEType } from 'node:util';
import zlib from 'node:zlib';
import { attempt } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { decodeSavedText } from '../../../runtime/saved-text.ts';
import type { HttpAnswer } from './inputs.ts';
import { AnswerTooLarge } from './answer-limits.ts';

type Headers = HttpAnswer['headers'];

interface Coding {
  readonly decode: (bytes: Buffer, options: { readonly maxOutputLength: number; readonly finishFlush?: number }) => Buffer;
  /** Value of zlib's `finishFlush` with which `decode` accepts a truncated body. */
  readonly flush: number;
}

const { Z_SYNC_FLUSH, BROTLI_OPERATION_FLUSH, ZSTD_e_flush } = zlib.constants;
const GZIP: Coding = { decode: zlib.gunzipSync, flush: Z_SYNC_FLUSH };
const CODINGS: ReadonlyMap<string, Coding> = new Map([
  ['gzip', GZIP],
  ['x-gzip', GZIP],
  ['deflate', { decode: inflate, flush: Z_SYNC_FLUSH }],
  ['br', { decode: zlib.brotliDecompressSync, flush: BROTLI_OPERATION_FLUSH }],
  ['zstd', { decode: zlib.zstdDecompressSync, flush: ZSTD_e_flush }],
]);

const MAX_CODINGS = 5;

/** Decompresses 'deflate' with or without the zlib header (RFC 1950, section 2.2), because some servers omit it. */
function inflate(bytes: Buffer, options: zlib.ZlibOptions): Buffer {
  const header = bytes.length < 2 ? 0 : bytes.readUInt16BE(0);
  const hasHeader = (header & 0x0f00) === 0x0800 && header % 31 === 0;
  return hasHeader ? zlib.inflateSync(bytes, options) : zlib.inflateRawSync(bytes, options);
}

/**
 * Undoes the Content-Encoding. Returns `body` itself if there is none. Unknown names are skipped,
 * because servers also write 'identity', 'none' or a charset there.
 * @param part 'beginning' if the body may have been cut
 * @throws AnswerTooLarge, or an Error if the body is not what the header says
 */
export function decompressed(body: Buffer, headers: Headers, maxBytes: number, part: 'whole' | 'beginning'): Buffer {
  const given = headers['content-encoding'];
  if (given === undefined || body.length === 0) return body;
  const names = String(given).toLowerCase().split(',');
  if (names.length > MAX_CODINGS) throw new Error(`the response has ${names.length} encodings; the limit is ${MAX_CODINGS}`);
  return names.reduceRight((bytes, name) => {
    const coding = CODINGS.get(name.trim());
    if (coding === undefined) return bytes;
    try {
      return coding.decode(bytes, { maxOutputLength: maxBytes, ...(part === 'beginning' && { finishFlush: coding.flush }) });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE')
        throw new AnswerTooLarge('the decompressed body has', maxBytes);
      throw new Error(`the body is not valid ${name.trim()}: ${errorMessage(error)}`, { cause: error });
    }
  }, body);
}

/** Returns the charset that the Content-Type names, if it is valid and names one. */
export function findCharset(headers: Headers): string | undefined {
  const type = headers['content-type'];
  if (type === undefined) return undefined;
  return attempt(() => new MIMEType(String(type)))?.params.get('charset') ?? undefined;
}

/** Returns the text of a body. As in browsers, a byte order mark overrides the charset, and an unknown charset is ignored. */
export function decodeBodyText(body: Buffer, headers: Headers): string {
  return attempt(() => decodeSavedText(body, findCharset(headers))) ?? decodeSavedText(body);
}
