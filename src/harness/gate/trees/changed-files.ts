// Finds the paths that differ between the trees of BASE and HEAD, installed packages and built files included.

import { lstatSync, readdirSync, readFileSync, readlinkSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { yieldToEventLoop } from '../../../runtime/yield-to-event-loop.ts';

export interface ChangedPath {
  /** Relative to the trees. */
  readonly path: string;
  /** The entry that each tree has at the path. If both have a folder, the lists of its entries differ. */
  readonly base: Stats | undefined;
  readonly head: Stats | undefined;
}

/** Vite's list of the packages that it has bundled has a hash of the tree's own path. The bundles themselves are compared. */
const VITE_METADATA = /node_modules\/\.vite(st)?\/.*\/_metadata\.json$/;

/**
 * Compares two trees by content. Uses synchronous calls for the reason that `copyFolder` gives.
 * @param equal remembers equal files between calls, so that a later call reads only those that were written since
 * @throws the signal's reason, or the error of a folder that cannot be read
 */
export async function findChangedPaths(
  base: string,
  head: string,
  equal: Set<string>,
  signal: AbortSignal,
): Promise<ChangedPath[]> {
  const changed: ChangedPath[] = [];
  const compare = async (path: string, one: Stats | undefined, other: Stats | undefined): Promise<void> => {
    const [isFolder, isOtherFolder] = [one?.isDirectory() === true, other?.isDirectory() === true];
    if (!isFolder && !isOtherFolder) {
      const version = [path, one?.ino, one?.ctimeMs, one?.size, other?.ino, other?.ctimeMs, other?.size].join();
      if (VITE_METADATA.test(path)) return;
      if (equal.has(version) || isEqual(base, head, path, one, other)) equal.add(version);
      else changed.push({ path, base: one, head: other });
      return;
    }
    await yieldToEventLoop(signal);
    const before = new Set(isFolder ? readdirSync(join(base, path)) : []);
    const after = new Set(isOtherFolder ? readdirSync(join(head, path)) : []);
    const names = new Set([...before, ...after]);
    if (isFolder !== isOtherFolder || names.size > Math.min(before.size, after.size))
      changed.push({ path, base: one, head: other });
    for (const name of names) {
      const inner = join(path, name);
      const statsIn = (tree: string, entries: ReadonlySet<string>) =>
        entries.has(name) ? lstatSync(join(tree, inner), { throwIfNoEntry: false }) : undefined;
      await compare(inner, statsIn(base, before), statsIn(head, after));
    }
  };
  await compare('.', lstatSync(base), lstatSync(head));
  return changed;
}

function isEqual(base: string, head: string, path: string, one: Stats | undefined, other: Stats | undefined): boolean {
  if (one === undefined || other === undefined || one.mode !== other.mode) return false;
  const targetIn = (tree: string) => readlinkSync(join(tree, path)).replace(tree, '');
  if (one.isSymbolicLink()) return targetIn(base) === targetIn(head);
  if (!one.isFile() || one.size !== other.size) return false;
  return attempt(() => readFileSync(join(base, path)).equals(readFileSync(join(head, path)))) === true;
}
