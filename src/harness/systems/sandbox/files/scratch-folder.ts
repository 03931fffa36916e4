// A temporary folder for files that a user's program writes.

import { rmSync } from 'node:fs';
import { attempt } from '../../../../runtime/attempt.ts';
import { discardFolderSync } from '../../../../runtime/clean-up.ts';
import { runProgramSync } from '../../../../runtime/program.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';

const remaining = new Set<string>();

/** Has `path` removed at the latest when the process exits, as after a second Ctrl-C. */
export function makeScratchFolder(path = makeTemporaryFolder('files')): string {
  if (remaining.size === 0) process.once('exit', removeRemaining);
  remaining.add(path);
  return path;
}

/** Never throws. */
export function removeScratchFolder(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch {
    // Only root can empty a read-only folder, such as those of Go's module cache.
    attempt(() => runProgramSync(['chmod', '-R', 'u+rwX', path]));
    discardFolderSync(path);
  }
  remaining.delete(path);
  if (remaining.size === 0) process.off('exit', removeRemaining);
}

function removeRemaining(): void {
  remaining.forEach(removeScratchFolder);
}
