// Encodes the body of a script's request.

import zlib from 'node:zlib';
import { encodeMultipart, type FormPart } from '../../../workloads/http/multipart.ts';
import { toBuffer } from '../bytes.ts';

/** The result of `http.file`. */
export class FileData {
  readonly data: unknown;
  readonly filename: string;
  readonly content_type: string;

  constructor(data: unknown, filename = 'file', type = 'application/octet-stream') {
    this.data = data;
    this.filename = filename;
    this.content_type = type;
  }
}

export interface ScriptBody {
  readonly bytes: Buffer;
  /** Default for the header Content-Type. */
  readonly type?: string;
}

function toFilePart(name: string, { data, filename, content_type: type }: FileData): FormPart<Buffer> {
  return { name, filename, type, content: toBuffer(data, `the content of the file '${filename}'`) };
}

export function joinParts(
  parts: readonly FormPart<Buffer>[],
  given?: string,
): { readonly boundary: string; readonly bytes: Buffer } {
  const { boundary, pieces } = encodeMultipart(parts, given);
  return { boundary, bytes: Buffer.concat(pieces.map((piece) => (typeof piece === 'string' ? Buffer.from(piece) : piece))) };
}

/**
 * Returns text and bytes as they are, and an object as a form.
 * @param onNested called with the name of a field whose value is an object, which a form cannot carry
 */
export function encodeBody(body: unknown, onNested: (name: string) => void): ScriptBody | undefined {
  if (body === undefined || body === null) return undefined;
  const isForm = typeof body === 'object' && !(body instanceof ArrayBuffer) && !ArrayBuffer.isView(body) && !Array.isArray(body);
  if (!isForm) return { bytes: toBuffer(body, 'the body of a request') };
  const fields = Object.entries(body).flatMap(([name, values]) =>
    [values as unknown].flat().map((value) => [name, value] as const),
  );
  const textOf = (name: string, value: unknown): string => {
    if (value === null || value === undefined) return '';
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint') return String(value);
    if (typeof value === 'object') onNested(name);
    return JSON.stringify(value);
  };
  if (fields.some(([, value]) => value instanceof FileData)) {
    const { boundary, bytes } = joinParts(
      fields.map(([name, value]) =>
        value instanceof FileData ? toFilePart(name, value) : { name, content: textOf(name, value) },
      ),
    );
    return { bytes, type: `multipart/form-data; boundary=${boundary}` };
  }
  const form = new URLSearchParams(fields.map(([name, value]): [string, string] => [name, textOf(name, value)]));
  return { bytes: Buffer.from(form.toString()), type: 'application/x-www-form-urlencoded' };
}

type Compression = (bytes: Buffer) => Buffer;

const COMPRESSIONS: ReadonlyMap<string, Compression> = new Map<string, Compression>([
  ['gzip', zlib.gzipSync],
  ['deflate', zlib.deflateSync],
  ['br', zlib.brotliCompressSync],
  ['zstd', zlib.zstdCompressSync],
]);

/** Applies the compressions in order. */
export function compress(bytes: Buffer, names: readonly string[]): Buffer {
  return names.reduce((compressed, name) => {
    const apply = COMPRESSIONS.get(name);
    if (apply === undefined)
      throw new TypeError(`the compression must be one of ${[...COMPRESSIONS.keys()].join(', ')}, not '${name}'`);
    return apply(compressed);
  }, bytes);
}
