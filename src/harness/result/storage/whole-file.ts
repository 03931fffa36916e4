// Writes files atomically, even if this process ends meanwhile.

import { type FileHandle, open, rename, rm } from 'node:fs/promises';

/** Replaces `path` by what `write` writes. If that fails, rejects and changes nothing. */
export async function writeWhole(path: string, write: (file: FileHandle) => Promise<unknown>): Promise<void> {
  const temporary = `${path}.tmp-${process.pid}`;
  try {
    const file = await open(temporary, 'w');
    try {
      await write(file);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
}
