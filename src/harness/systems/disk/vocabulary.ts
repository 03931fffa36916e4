// Types for the options, faults and results of a simulated disk.

import { ExpectedError } from '../../../runtime/exit-code.ts';

/**
 * Rules for what survives a power failure without an fsync. `ext4`: all names, and files that replaced others. `strict`: nothing;
 * a name change needs an fsync of a folder, and data needs an fsync of its file. In both models, anything 30 s old survives.
 */
export type DiskModel = 'ext4' | 'strict';

export interface DiskFaults {
  /** Time that every fsync takes on top of its usual time. */
  readonly fsyncDelayMs: number;
  /** Whether operations that need a new block fail with ENOSPC. Overwriting and removing still work. */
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
 * O_DSYNC, and fsyncs of folders. The last three count the effects of the `DiskFaults`.
 */
export type DiskCounts = Readonly<Record<(typeof COUNTS)[number], number>>;

export interface LostFile {
  /** Path relative to the disk's folder. */
  readonly path: string;
  /** Bytes that were cut off, or that went back to an older value. */
  readonly bytes: number;
  /** True if a part of the unsynced bytes survived. */
  readonly torn: boolean;
}

export interface DiskLoss {
  /** Lost bytes of all `files` together. */
  readonly bytes: number;
  /** Files that lost data, the largest loss first. */
  readonly files: readonly LostFile[];
  /** Paths whose creation, removal or renaming was undone. Only the model `strict` has any. */
  readonly names: readonly string[];
}

/** The simulated disk itself failed. This says nothing about the program that used it. */
export class DiskError extends ExpectedError {
  override readonly name = 'DiskError';
}
