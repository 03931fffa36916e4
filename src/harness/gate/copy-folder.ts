// Copies a folder of installed packages for another tree.

import { constants } from 'node:fs';
import { copyFile, link, mkdir, readdir, readlink, realpath, symlink } from 'node:fs/promises';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';

export interface FolderCopy {
  /** Source folder, inside `root`. */
  readonly from: string;
  readonly to: string;
  /** Links into this folder become links into `toRoot`. */
  readonly root: string;
  readonly toRoot: string;
  /** Whether to hard-link files, ten times as fast. Only for copies that nobody changes. */
  readonly shareFiles: boolean;
}

/** Package managers write these in place, so they are never shared. */
const REWRITTEN = /^\.(package-lock\.json|modules\.yaml|yarn-integrity|yarn-state\.yml)$/;

/** Caches of build tools are large, and belong to the other tree. */
const CACHE = /^\.(cache|vite|vitest|vite-temp|turbo)$/;

export async function copyFolder(copy: FolderCopy): Promise<void> {
  const { from, to, shareFiles } = copy;
  await mkdir(to, { recursive: true });
  const entries = (await readdir(from, { withFileTypes: true })).filter(({ name }) => !CACHE.test(name));
  const files = entries.filter((entry) => entry.isFile()).map(({ name }) => name);
  await Promise.all(files.map((name) => copyOne(join(from, name), join(to, name), shareFiles && !REWRITTEN.test(name))));
  for (const entry of entries) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) await copyFolder({ ...copy, from: source, to: target });
    if (entry.isSymbolicLink()) await symlink(await linkFor(source, target, copy), target);
  }
}

async function copyOne(from: string, to: string, share: boolean): Promise<void> {
  // Fails across file systems, and on those without hard links.
  const isShared =
    share &&
    (await link(from, to).then(
      () => true,
      () => false,
    ));
  if (!isShared) await copyFile(from, to, constants.COPYFILE_FICLONE);
}

/** A link within the tree leads to the copy's own file, any other to the same place as before. */
async function linkFor(from: string, to: string, { root, toRoot }: FolderCopy): Promise<string> {
  const target = await readlink(from);
  const place = resolve(await realpath(dirname(from)), target);
  if (!isWithin(root, place)) return place;
  const own = join(toRoot, relative(root, place));
  return isAbsolute(target) ? own : relative(dirname(to), own) || '.';
}

export function isWithin(folder: string, path: string): boolean {
  const way = relative(folder, path);
  return way !== '..' && !way.startsWith(`..${sep}`) && !isAbsolute(way);
}
