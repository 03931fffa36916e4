// Copies files into the context of a build.

import { chmodSync, copyFileSync, mkdirSync, statSync, symlinkSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { yieldToEventLoop } from '../../../runtime/yield-to-event-loop.ts';
import type { StoredPackage } from './package-store.ts';

/** Files to copy, each as its path in the build context and its path on this machine. */
type Files = readonly (readonly [string, string])[];

export function placed({ folder, place }: StoredPackage, paths: readonly string[]): Files {
  return paths.map((path) => [join(place, path), join(folder, path)]);
}

/**
 * Copies files and creates symbolic links below `root`. All files are made world-readable, because the image's user owns none of
 * them.
 */
export async function writeFiles(
  root: string,
  files: Files,
  links: ReadonlyMap<string, string>,
  signal: AbortSignal,
): Promise<void> {
  const made = new Set([root]);
  const makeFolder = (folder: string): void => {
    if (made.has(folder)) return;
    makeFolder(dirname(folder));
    mkdirSync(folder);
    chmodSync(folder, 0o755);
    made.add(folder);
  };
  // Synchronous calls take much less time for thousands of small files.
  for (const [at, [path, source]] of files.entries()) {
    if (at % 500 === 0) await yieldToEventLoop(signal);
    const target = join(root, path);
    makeFolder(dirname(target));
    copyFileSync(source, target);
    const { mode } = statSync(target);
    const readable = mode & 0o100 ? 0o755 : 0o644;
    if ((mode & 0o7777) !== readable) chmodSync(target, readable);
  }
  for (const [path, target] of links) {
    makeFolder(dirname(join(root, path)));
    symlinkSync(relative(dirname(path), target), join(root, path));
  }
}
