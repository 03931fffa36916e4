// Reads package.json files, and other small files that may be missing.

import { dirname, join } from 'node:path';
import { jsonObjectIn } from '../../../runtime/attempt.ts';
import { readSavedText } from '../../../runtime/saved-text.ts';
import { runInTree } from './run-in-tree.ts';

export type Manifest = Readonly<Record<string, unknown>>;

/** The folder's package.json; empty if it is missing or not JSON. */
export async function manifestOf(folder: string): Promise<Manifest> {
  return parsed(await readOptionalFile(join(folder, 'package.json'))) ?? {};
}

/** Folders of the package.json files that git tracks, relative to `folder`. */
export async function manifestsBelow(folder: string, signal: AbortSignal): Promise<string[]> {
  const listed = await runInTree('git', ['ls-files', '-z', '--', 'package.json', '*/package.json'], { cwd: folder, signal });
  const files = listed.split('\0').filter((file) => file !== '' && !file.includes('node_modules/'));
  return files.map((file) => (dirname(file) === '.' ? '' : dirname(file)));
}

export function parsed(text: string | undefined): Manifest | undefined {
  return jsonObjectIn(text ?? '');
}

export async function readOptionalFile(path: string): Promise<string | undefined> {
  return readSavedText(path).catch(() => undefined);
}
