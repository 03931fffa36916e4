// The messages of PostgreSQL's protocol, version 3. Source: "Message Formats" in its manual.

import { expectReadable } from '../wire-protocol.ts';

/** A message begins with its type and its length. The caller's first messages have no type. */
export const HEADER_BYTES = 5;
const DATA_ROW = 0x44;

/** The codes that stand in place of the version in a caller's first message. */
export const STARTUP_CODE = { cancel: 80_877_102, tls: 80_877_103, gss: 80_877_104 };

export function readType(bytes: Buffer, start: number): string {
  return String.fromCharCode(bytes[start] as number);
}

export function measureMessage(bytes: Buffer, start: number, typeBytes: 0 | 1): number | undefined {
  if (start + typeBytes + 4 > bytes.length) return undefined;
  const length = bytes.readInt32BE(start + typeBytes);
  expectReadable(length >= 4);
  return typeBytes + length;
}

/** See `Framing.skipRows`. */
export function skipDataRows(bytes: Buffer, start: number, totals: { rows: number; responseBytes: number }): number {
  const { length } = bytes;
  let at = start;
  let rows = 0;
  // A row that fits into a chunk has only two bytes of length.
  for (; at + HEADER_BYTES <= length && bytes[at] === DATA_ROW && bytes[at + 1] === 0 && bytes[at + 2] === 0; rows++) {
    const end = at + 1 + (((bytes[at + 3] as number) << 8) | (bytes[at + 4] as number));
    if (end > length) break;
    at = end;
  }
  totals.rows += rows;
  totals.responseBytes += at - start;
  return at;
}

/** Reads the name of a statement or portal. The result has one character for each byte. */
export function readName(bytes: Buffer, start: number, end: number): string {
  let at = start;
  while (at < end && bytes[at] !== 0) at++;
  return at === start ? '' : bytes.toString('latin1', start, at);
}

/** Reads a statement's text, which may be cut off at `end`. */
export function readText(bytes: Buffer, start: number, end: number): string {
  const zero = bytes.indexOf(0, start);
  return bytes.toString('utf8', start, zero < 0 ? end : Math.min(zero, end));
}

/** Reads the SQLSTATE of an ErrorResponse. */
export function readErrorCode(bytes: Buffer, start: number, end: number): string {
  const fields = bytes.toString('latin1', start, end).split('\0');
  return fields.find((field) => /^C[\dA-Z]{5}$/.test(field))?.slice(1) ?? 'error';
}

/** Reads the tag of a CommandComplete, such as 'INSERT 0 5'. Most tags are those of a SELECT, which need no string, and give ''. */
export function readTag(bytes: Buffer, start: number, end: number): string {
  return readType(bytes, start) === 'S' ? '' : readName(bytes, start, end);
}
