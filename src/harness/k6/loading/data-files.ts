// The files that a script reads with `open`. A thread reads each once.

import { existsSync, readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { shortPath } from '../../../runtime/folders.ts';
import { decodeSavedText } from '../../../runtime/saved-text.ts';

const MAX_BYTES = 256 * 2 ** 20;

interface DataFile {
  readonly bytes: Buffer;
  text?: string;
}

export class DataFiles {
  readonly #files = new Map<string, DataFile>();

  get paths(): string[] {
    return [...this.#files.keys()];
  }

  /** Returns a file as text, or for the mode 'b' as bytes. @param folders where a relative path may start */
  open(given: string, mode: unknown, folders: readonly string[]): string | ArrayBuffer {
    const paths = given.startsWith('file:') ? [fileURLToPath(given)] : folders.map((folder) => resolve(folder, given));
    const path = paths.find((each) => this.#files.has(each) || existsSync(each));
    if (path === undefined)
      throw new Error(
        `open: there is no file ${shortPath(paths[0] ?? given)}; correct the path in open(), which is relative to the script`,
      );
    const file = this.#files.get(path) ?? this.#read(path);
    return mode === 'b' ? new Uint8Array(file.bytes).buffer : (file.text ??= decodeSavedText(file.bytes));
  }

  #read(path: string): DataFile {
    const stats = statSync(path);
    if (!stats.isFile())
      throw new Error(`open: ${shortPath(path)} is not a file; give open() the path of a file, not of a folder`);
    if (stats.size > MAX_BYTES)
      throw new Error(
        `open: ${shortPath(path)} is larger than the limit of ${MAX_BYTES / 2 ** 20} MiB; use a smaller file, or split it`,
      );
    const file = { bytes: readFileSync(path) };
    this.#files.set(path, file);
    return file;
  }
}
