// Counts the bytes that a process sends to its disk.
//
// Linux adds a whole folio of the page cache to `write_bytes` when one byte of it gets dirty, although the device gets only the dirty
// blocks. One large write makes folios of up to 2 MiB. So after a log was filled with zeros, each small entry seems to cost megabytes.
// A call cannot dirty more than its bytes and the pages at their two ends, and that bounds the count.

import { type DiskBytes, diskOf, writesWithoutCalls } from './proc-files.ts';

const PAGE_BYTES = 4_096;

/** The reads of /proc, which tests replace. */
export interface DiskSource {
  readonly diskOf: (pid: number) => DiskBytes | undefined;
  readonly writesWithoutCalls: (pid: number) => boolean;
}

export class WrittenBytes {
  /** The bytes since the start of the process, with those of the children that it has waited for. Deleting unsynced data lowers them. */
  total = 0;
  /** Whether the kernel has counted more than the calls explain, between the last two readings. */
  hasExcess = false;
  readonly #pid: number;
  readonly #source: DiskSource;
  #last: DiskBytes = { read: 0, written: 0, cancelled: 0, callBytes: 0, calls: 0 };
  /** The excess of the latest readings. It is real if a long call was under way, because a call is counted only at its end. */
  #withheld = 0;
  #isBounded: boolean | undefined;

  constructor(pid: number, source: DiskSource = { diskOf, writesWithoutCalls }) {
    this.#pid = pid;
    this.#source = source;
  }

  /** Updates `total`. Returns the kernel's counters, or undefined if they cannot be read. */
  read(): DiskBytes | undefined {
    const now = this.#source.diskOf(this.#pid);
    if (now === undefined) return undefined;
    const last = this.#last;
    this.#last = now;
    const counted = now.written - last.written;
    const callBytes = now.callBytes - last.callBytes;
    const excess = counted - callBytes - 2 * PAGE_BYTES * (now.calls - last.calls);
    this.hasExcess = excess > 0;
    this.total += counted - (now.cancelled - last.cancelled);
    if (!this.hasExcess) {
      this.total += Math.min(this.#withheld, Math.max(0, callBytes - counted));
      this.#withheld = 0;
      this.#isBounded = undefined;
    } else if ((this.#isBounded ??= !this.#source.writesWithoutCalls(this.#pid))) {
      this.total -= excess;
      this.#withheld += excess;
    }
    return now;
  }
}
