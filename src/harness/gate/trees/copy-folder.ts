// Copies a folder of installed packages (node_modules) into the temporary checkout of another commit.

import { constants, copyFileSync, linkSync, mkdirSync, readdirSync, readlinkSync, realpathSync, symlinkSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { yieldToEventLoop } from '../../../runtime/yield-to-event-loop.ts';

export interface FolderCopy {
  /** Source folder, inside `root`. */
  readonly from: string;
  readonly to: string;
  /** Symlinks that point into this folder are rewritten to point into `toRoot`. */
  readonly root: string;
  readonly toRoot: string;
  /** Whether to hard-link files, which is ten times as fast. Safe only if the copy is never modified. */
  readonly shareFiles: boolean;
}

/** Files that package managers rewrite in place. These are always copied, never hard-linked. */
const REWRITTEN = /^\.(package-lock\.json|modules\.yaml|yarn-integrity|yarn-state\.yml)$/;

/** Caches of build tools. They are not copied, because they are large and specific to the source tree. */
const CACHE = /^\.(cache|vite|vitest|vitest-cache|vite-temp|turbo)$/;

/**
 * Copies a folder. Uses synchronous calls, and yields to the event loop before each subfolder. With tens of thousands of
 * asynchronous calls, libuv's thread pool once missed a wake-up on glibc 2.36, and the copy never ended.
 * @throws the signal's reason if it is aborted
 */
export async function copyFolder(copy: FolderCopy, signal: AbortSignal): Promise<void> {
  const { from, to, shareFiles } = copy;
  await yieldToEventLoop(signal);
  mkdirSync(to, { recursive: true });
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    if (CACHE.test(entry.name)) continue;
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) await copyFolder({ ...copy, from: source, to: target }, signal);
    else if (entry.isSymbolicLink()) symlinkSync(linkFor(source, target, copy), target);
    else if (entry.isFile()) copyOne(source, target, shareFiles && !REWRITTEN.test(entry.name));
  }
}

function copyOne(from: string, to: string, share: boolean): void {
  if (share) {
    try {
      linkSync(from, to);
      return;
    } catch {
      // Hard links fail across file systems and on some file systems. Fall back to a copy.
    }
  }
  copyFileSync(from, to, constants.COPYFILE_FICLONE);
}

/** Returns the target for a copied symlink. Links within the tree point into the copy; others keep their target. */
function linkFor(from: string, to: string, { root, toRoot }: FolderCopy): string {
  const target = readlinkSync(from);
  const place = resolve(realpathSync(dirname(from)), target);
  if (!isWithin(root, place)) return place;
  const own = join(toRoot, relative(root, place));
  return isAbsolute(target) ? own : relative(dirname(to), own) || '.';
}

export function isWithin(folder: string, path: string): boolean {
  const way = relative(folder, path);
  return way !== '..' && !way.startsWith(`..${sep}`) && !isAbsolute(way);
}
