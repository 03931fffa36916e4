// The folder of snapshots: copies of this node's database for others, and copies received from
// them. It is beside the database, on the same file system, so a rename can replace the database.

import { crc32 } from 'node:zlib';
import type { Applied } from '../store/applied.ts';
import type { LogFile, LogFolder } from './log-files.ts';

export interface SnapshotFiles {
  readonly folder: LogFolder;
  /** Copies the database into a new file of the folder. Resolves to the last entry in the copy. */
  copyTo(name: string): Promise<Applied>;
  /** Replaces the database by a file of the folder. The file must be synced. */
  replaceBy(name: string): Promise<void>;
}

const STEP_BYTES = 1 << 20;

/** CRC-32 of the first `size` bytes of a file. Takes about a second per gigabyte. */
export async function checksumOf(file: LogFile, size: number): Promise<number> {
  let checksum = 0;
  for (let offset = 0; offset < size; offset += STEP_BYTES)
    checksum = crc32(await file.read(offset, Math.min(STEP_BYTES, size - offset)), checksum);
  return checksum;
}
