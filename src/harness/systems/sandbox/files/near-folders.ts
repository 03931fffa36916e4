// Searches the upper levels of the file system, where servers keep their sockets and data. A search of all levels would take minutes.

import { accessSync, constants, lstatSync, readdirSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import { realPath } from '../../../../runtime/real-path.ts';
import { listServerSockets } from '../../sockets/server-sockets.ts';

/** From /var, this depth reaches /var/www/shop/uploads. */
const MAX_DEPTH = 3;
/** A folder with more entries is a store of packages or a cache. */
const MAX_ENTRIES = 500;

const writableFolders = new Map<string, readonly string[]>();

/** Returns the folders below `top` that this user may write to, although they lie in folders of other users. */
export function listWritableFolders(top: string): readonly string[] {
  // Only root writes to /usr, apart from /usr/local.
  if (top === '/usr') return listWritableFolders('/usr/local');
  return writableFolders.getOrInsertComputed(top, () => searchWritable(top));
}

function searchWritable(top: string): string[] {
  const found: string[] = [];
  walk(top, (folder) => {
    const stats = attempt(() => lstatSync(folder));
    if (stats === undefined) return false;
    const isOwn = stats.uid === process.getuid?.();
    const mayBeWritable = isOwn || (stats.mode & (constants.S_IWGRP | constants.S_IWOTH)) !== 0;
    if (mayBeWritable && attempt(() => (accessSync(folder, constants.W_OK), true)) === true) found.push(folder);
    return !isOwn;
  });
  return found;
}

/** Returns the Unix sockets that can be found. The kernel's list lacks those of containers, and those with relative names. */
export function listNearSockets(project: readonly string[]): string[] {
  const sockets = listServerSockets();
  for (const top of new Set(['/run', '/tmp', tmpdir(), homedir(), ...project].map(realPath)))
    walk(
      top,
      (folder) => !/\/(\.git|node_modules|\.cache|\.npm)$/.test(folder),
      (socket) => sockets.push(socket),
    );
  return [...new Set(sockets)];
}

/** @param enters says whether to look into a folder */
function walk(folder: string, enters: (folder: string) => boolean, onSocket?: (path: string) => void, depth = 0): void {
  if (!enters(folder) || depth === MAX_DEPTH) return;
  const entries = attempt(() => readdirSync(folder, { withFileTypes: true })) ?? [];
  for (const entry of entries) {
    if (entry.isSocket()) onSocket?.(join(folder, entry.name));
    if (entry.isDirectory() && entries.length <= MAX_ENTRIES) walk(join(folder, entry.name), enters, onSocket, depth + 1);
  }
}
