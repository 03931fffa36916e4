// What users of a simulated disk say to it, and what it answers.

import { ExpectedError } from '../../../runtime/exit-code.ts';

/**
 * What survives a power failure without an fsync. With `ext4`, that is all names, and files that
 * replaced others. With `strict`, a change of names needs an fsync of a folder, and data always
 * needs an fsync of its file. In both, whatever is 30 s old survives.
 */
export type DiskModel = 'ext4' | 'strict';

export interface DiskFaults {
  /** Time that every fsync takes on top of its usual time. */
  readonly fsyncDelayMs: number;
  /** Whatever needs a new block fails with ENOSPC. Overwriting and removing still work. */
  readonly full: boolean;
  /**
   * An fsync of new data fails with EIO, once for each open descriptor. The data stays readable,
   * but no later fsync saves it unless it is written again. A power failure then loses it.
   */
  readonly failFsync: boolean;
}

export const NO_DISK_FAULTS: DiskFaults = { fsyncDelayMs: 0, full: false, failFsync: false };

export const COUNTS = ['writes', 'writtenBytes', 'fsyncs', 'delayedFsyncs', 'failedFsyncs', 'refusedWrites'] as const;

/**
 * Totals since the disk was first mounted. `fsyncs` includes fdatasync, msync, writes with O_SYNC or
 * O_DSYNC, and fsyncs of folders. The last three count what each of the `DiskFaults` did.
 */
export type DiskCounts = Readonly<Record<(typeof COUNTS)[number], number>>;

export interface LostFile {
  /** Relative to the disk's folder. */
  readonly path: string;
  /** Bytes that were cut off, or that went back to an older value. */
  readonly bytes: number;
  /** True if a part of the unsynced bytes survived. */
  readonly torn: boolean;
}

export interface DiskLoss {
  /** The sum over `files`. */
  readonly bytes: number;
  /** The largest loss comes first. */
  readonly files: readonly LostFile[];
  /** Paths whose creation, removal or renaming was undone. Only the model `strict` has any. */
  readonly names: readonly string[];
}

/** The simulated disk itself failed. This says nothing about the program that used it. */
export class DiskError extends ExpectedError {
  override readonly name = 'DiskError';
}
