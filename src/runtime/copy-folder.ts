// Copies large folders, such as installed packages. A copy shares no file with its source, so programs may write into it.

import {
  constants,
  copyFileSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  type Stats,
  symlinkSync,
  utimesSync,
} from 'node:fs';
import { join } from 'node:path';
import { yieldToEventLoop } from './yield-to-event-loop.ts';

export interface CopyRules {
  /** Whether to leave out a file or folder of the source. */
  readonly skips: (source: string) => boolean;
  /** Returns the target for the copy of a symbolic link. */
  readonly relink: (target: string, source: string, copy: string) => string;
  /** Called after each regular file, with the source's `stats`. */
  readonly onFile?: (source: string, copy: string, stats: Stats) => void;
  readonly signal: AbortSignal | undefined;
}

/**
 * Copies a folder without its sockets, pipes and devices. Files keep their times, by which build tools tell what is up to date.
 * Uses synchronous calls, and yields to the event loop before each subfolder. With tens of thousands of asynchronous calls,
 * libuv's thread pool once missed a wake-up on glibc 2.36, and the copy never ended.
 * @throws the signal's reason if it is aborted
 */
export async function copyFolder(from: string, to: string, rules: CopyRules): Promise<void> {
  await yieldToEventLoop(rules.signal);
  mkdirSync(to, { recursive: true });
  for (const name of readdirSync(from)) {
    const source = join(from, name);
    const copy = join(to, name);
    const stats = rules.skips(source) ? undefined : lstatSync(source, { throwIfNoEntry: false });
    if (stats === undefined) continue;
    if (stats.isDirectory()) {
      mkdirSync(copy, { recursive: true, mode: stats.mode | constants.S_IRWXU });
      await copyFolder(source, copy, rules);
    } else if (stats.isSymbolicLink()) symlinkSync(rules.relink(readlinkSync(source), source, copy), copy);
    else if (stats.isFile()) {
      copyWithTimes(source, copy, stats);
      rules.onFile?.(source, copy, stats);
    }
  }
}

/** Clones the file where the file system can. */
export function copyWithTimes(source: string, copy: string, { atimeMs, mtimeMs }: Stats): void {
  copyFileSync(source, copy, constants.COPYFILE_FICLONE | constants.COPYFILE_EXCL);
  utimesSync(copy, atimeMs / 1_000, mtimeMs / 1_000);
}
