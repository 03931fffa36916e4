import { open } from 'node:fs/promises';

/**
 * Calls fsync on a folder, so that created, renamed and deleted files survive a power failure. Syncing the files does not ensure
 * that.
 */
export async function syncFolder(path: string): Promise<void> {
  const handle = await open(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
