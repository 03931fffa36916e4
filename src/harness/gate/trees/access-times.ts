// Tells whether a file was read, by its access time. The kernel sets that time for every reader: module loaders, Vite, threads,
// child processes and native code. The usual mount option `relatime` sets it too, if it is older than the file's content.

import { closeSync, existsSync, lstatSync, lutimesSync, openSync, readdirSync, readSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';

/** The access time of a path that nobody has read since `markUnread`, in seconds since 1970. */
const UNREAD = 1_000_000;

/** Does nothing if the path is missing. */
export function markUnread(path: string): void {
  const stats = attempt(() => lstatSync(path));
  if (stats === undefined) return;
  lutimesSync(path, UNREAD, stats.mtimeMs / 1_000);
}

export function wasRead(path: string): boolean {
  const stats = attempt(() => lstatSync(path));
  return stats !== undefined && stats.atimeMs > UNREAD * 1_000;
}

/** Tries whether `wasRead` notices a read of this path, which it does not with `noatime`. True if the path is missing. */
export function showsReads(path: string): boolean {
  const stats = attempt(() => lstatSync(path));
  if (stats === undefined) return true;
  markUnread(path);
  if (wasRead(path)) return false;
  if (stats.isDirectory()) readdirSync(path);
  else if (stats.isSymbolicLink()) existsSync(path);
  else if (stats.isFile()) {
    const file = openSync(path, 'r');
    readSync(file, Buffer.alloc(1));
    closeSync(file);
  }
  return wasRead(path);
}
