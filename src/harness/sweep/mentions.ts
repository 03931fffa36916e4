// Looks for the names of variables in a project, so that a sweep can say early that nothing reads one.

import { opendir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';

/** A larger project is not searched, and nothing is claimed about it. */
const MAX_FILES = 5_000;
/** Larger files are data or bundles. */
const MAX_FILE_BYTES = 2 ** 20;
/** These folders have packages, builds, history or results. */
const SKIPPED_FOLDER = /^(node_modules|\.git|\.venv|venv|target|\d{8}T\d{6}Z-.*)$/;

/**
 * Returns the names that occur as words in the files or in the texts. Undefined if there are too many files.
 * @param paths files and folders
 */
export async function findMentions(
  names: readonly string[],
  paths: readonly string[],
  texts: readonly string[],
): Promise<Set<string> | undefined> {
  const mentioned = new Set<string>();
  const search = (text: string): void => {
    for (const name of names) if (new RegExp(String.raw`\b${name}\b`).test(text)) mentioned.add(name);
  };
  for (const text of texts) search(text);
  const waiting = [...paths];
  for (const [at, path] of waiting.entries()) {
    if (mentioned.size === names.length) break;
    if (at > MAX_FILES) return undefined;
    // A file that we may not read cannot be read by the user's programs either.
    const stats = await stat(path).catch(() => undefined);
    if (stats?.isFile() === true && stats.size <= MAX_FILE_BYTES) search(await readFile(path, 'utf8').catch(() => ''));
    if (stats?.isDirectory() !== true) continue;
    for await (const entry of await opendir(path).catch(() => []))
      if (!entry.isSymbolicLink() && !SKIPPED_FOLDER.test(entry.name)) waiting.push(join(path, entry.name));
  }
  return mentioned;
}
