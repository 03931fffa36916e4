// Gives the temporary checkout (tree) of a commit installed packages that share no file with any other folder.

import { existsSync, lstatSync, readdirSync, readlinkSync, realpathSync, renameSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { copyFolder, copyWithTimes } from '../../../runtime/copy-folder.ts';
import { isWithin } from '../../../runtime/real-path.ts';
import { yieldToEventLoop } from '../../../runtime/yield-to-event-loop.ts';

/** Caches of build tools. They are not copied, because they are large and specific to the source tree. */
const CACHE = /^\.(cache|vite|vitest|vitest-cache|vite-temp|turbo)$/;

/**
 * Copies node_modules. Symbolic links within `from` then point into `to`, and others keep their target.
 * @param places the folders that may have a node_modules, relative to `from`
 */
export async function copyPackages(from: string, to: string, places: readonly string[], signal: AbortSignal): Promise<void> {
  for (const modules of places.map((place) => join(place, 'node_modules'))) {
    if (!existsSync(join(from, modules))) continue;
    // node_modules may itself be a link.
    const real = realpathSync(join(from, modules));
    const relink = (target: string, source: string, copy: string): string => {
      const place = resolve(dirname(source), target);
      if (!isWithin(real, place) && !isWithin(from, place)) return place;
      const own = isWithin(real, place) ? join(to, modules, relative(real, place)) : join(to, relative(from, place));
      return isAbsolute(target) ? own : relative(dirname(copy), own) || '.';
    };
    await copyFolder(real, join(to, modules), { skips: (source) => CACHE.test(basename(source)), relink, signal });
  }
}

/** Whether node_modules exists, and none of its packages is a link to another place, as those of a workspace are. */
export function isSelfContained(modules: string): boolean {
  if (!existsSync(modules)) return false;
  const real = realpathSync(modules);
  const staysInside = (folder: string): boolean =>
    readdirSync(folder, { withFileTypes: true }).every((entry) => {
      const path = join(folder, entry.name);
      if (entry.isSymbolicLink()) return isWithin(real, resolve(folder, readlinkSync(path)));
      return !entry.isDirectory() || !entry.name.startsWith('@') || staysInside(path);
    });
  return staysInside(real);
}

/** Replaces hard links with copies. pnpm, bun and uv link packages to a store, which the user's own packages share. */
export async function breakHardLinks(folder: string, signal: AbortSignal): Promise<void> {
  await yieldToEventLoop(signal);
  try {
    for (const path of readdirSync(folder).map((name) => join(folder, name))) {
      const stats = lstatSync(path, { throwIfNoEntry: false });
      if (stats?.isDirectory() === true) await breakHardLinks(path, signal);
      else if (stats?.isFile() === true && stats.nlink > 1) {
        copyWithTimes(path, `${path}.windtunnel`, stats);
        renameSync(`${path}.windtunnel`, path);
      }
    }
  } catch (error) {
    // A build in a container leaves folders of another user, to which the tree's programs cannot write either.
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error;
  }
}
