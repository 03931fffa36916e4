// Reads text that people saved. Windows editors put a byte order mark in front of UTF-8, and
// PowerShell's `>` writes UTF-16.

import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

/** Returns the encoding that a byte order mark at the start of `bytes` names, or `unmarked` if there is no mark. */
export function encodingOf(bytes: Uint8Array, unmarked = 'utf-8'): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be';
  if (bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf) return 'utf-8';
  return unmarked;
}

/** Returns the text without its byte order mark. @throws RangeError if it needs `unmarked`, and that is no encoding */
export function decodeSavedText(bytes: Uint8Array, unmarked?: string): string {
  return new TextDecoder(encodingOf(bytes, unmarked)).decode(bytes);
}

/** Reads a text file in UTF-8 or UTF-16. Rejects like `readFile`. */
export async function readSavedText(path: string | URL): Promise<string> {
  return decodeSavedText(await readFile(path));
}

/** Reads a text file in UTF-8 or UTF-16. Throws like `readFileSync`. */
export function readSavedTextSync(path: string | URL): string {
  return decodeSavedText(readFileSync(path));
}

/** Ends every line with LF. Windows ends lines with CRLF, and some programs of the Mac with CR alone, which many parsers do not know. */
export function withLineFeeds(text: string): string {
  return text.replaceAll(/\r\n?/g, '\n');
}
