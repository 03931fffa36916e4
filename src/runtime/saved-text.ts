// Reads text that people saved. Windows editors put a byte order mark in front of UTF-8, and
// PowerShell's `>` writes UTF-16.

import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

/** The encoding that a byte order mark at the start of `bytes` names. Default: UTF-8. */
export function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  return bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : 'utf-8';
}

/** Returns the text without its byte order mark. */
export function decodeSavedText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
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
