// Undoes the writes to one file that have not reached the disk.

import { ftruncateSync, readSync, writeSync } from 'node:fs';
import type { Random } from '../../../runtime/random.ts';

export const PAGE_BYTES = 4096;
/** A disk writes a sector completely or not at all. */
export const SECTOR_BYTES = 512;
/** Shared by all pages of zeros, so that writing into a preallocated file needs little memory. */
const ZEROS = Buffer.alloc(PAGE_BYTES);
/**
 * Maximum size of a file's unsynced appended part that is tracked page by page. A larger part is mostly a hole (sparse), and is
 * treated as durable.
 */
const LONGEST_LISTED_END_BYTES = 2 ** 30;

export interface Tearing {
  readonly random: Random;
  /** True if appended pages reach the disk in their order, and before the file's new size. */
  readonly ordered: boolean;
}

export function writeAll(fd: number, bytes: Uint8Array, position: number): void {
  for (let done = 0; done < bytes.length;) done += writeSync(fd, bytes, done, bytes.length - done, position + done);
}

/**
 * Tracks which content of a file is durable. The real file always has the newest content. Invariants:
 * 1. The durable content is the file's first `durableSize` bytes, with the saved pages laid over it.
 * 2. A saved page begins before `durableSize`, and has zeros from there on.
 * 3. No page is both dirty and abandoned.
 */
export class UnsyncedData {
  #durableSize: number;
  /** Durable content of overwritten pages, by their number. */
  readonly #dirty = new Map<number, Buffer>();
  /** Durable content of pages whose write failed. Linux marks them clean, so no fsync writes them again. */
  readonly #abandoned = new Map<number, Buffer>();

  constructor(durableSize: number) {
    this.#durableSize = durableSize;
  }

  get dirtyPages(): number {
    return this.#dirty.size;
  }

  get hasAbandonedPages(): boolean {
    return this.#abandoned.size > 0;
  }

  beforeWrite(fd: number, position: number, length: number): void {
    const overwrites = position < this.#durableSize;
    if (!overwrites && this.#abandoned.size === 0) return;
    const end = Math.min(position + length, this.#durableSize);
    for (let page = Math.floor(position / PAGE_BYTES); page * PAGE_BYTES < end; page++) {
      const abandoned = this.#abandoned.get(page);
      if (abandoned !== undefined) {
        this.#abandoned.delete(page);
        this.#dirty.set(page, abandoned);
      } else if (overwrites) this.#save(fd, page);
    }
  }

  /**
   * Call this before a file is truncated or extended. The new size is durable at once, as if the journal had just been committed.
   */
  beforeResize(fd: number, size: number, newSize: number): void {
    if (newSize > size) return this.#growDurable(fd, size, newSize);
    if (newSize >= this.#durableSize) return;
    this.#durableSize = newSize;
    for (const pages of [this.#dirty, this.#abandoned])
      for (const [page, saved] of pages) {
        const keptBytes = newSize - page * PAGE_BYTES;
        if (keptBytes <= 0) pages.delete(page);
        else if (keptBytes < PAGE_BYTES) saved.fill(0, keptBytes);
      }
  }

  persist(size: number): void {
    this.#durableSize = size;
    this.#dirty.clear();
  }

  /** Marks the dirty pages as failed. After a power failure, appended pages will read as zeros. */
  abandon(fd: number, size: number): void {
    this.#growDurable(fd, size, size);
    for (const [page, saved] of this.#dirty) this.#abandoned.set(page, saved);
    this.#dirty.clear();
  }

  /** Simulates a power failure: restores the file's durable content. With `tearing`, a random part of the unsynced data stays. */
  lose(fd: number, size: number, tearing: Tearing | undefined): { bytes: number; torn: boolean } {
    let keptBytes = tearing === undefined ? 0 : this.#keepSomeOfTheEnd(fd, size, tearing);
    let lostBytes = size - this.#durableSize;
    if (lostBytes > 0) ftruncateSync(fd, this.#durableSize);
    const current = Buffer.alloc(PAGE_BYTES);
    for (const [page, saved] of [...this.#dirty, ...this.#abandoned].sort(([a], [b]) => a - b)) {
      const length = readSync(fd, current, 0, PAGE_BYTES, page * PAGE_BYTES);
      for (let start = 0; start < length; start += SECTOR_BYTES) {
        const end = Math.min(start + SECTOR_BYTES, length);
        let changedBytes = 0;
        for (let at = start; at < end; at++) if (current[at] !== saved[at]) changedBytes++;
        if (changedBytes > 0 && this.#dirty.has(page) && tearing?.random.chance(0.5)) keptBytes += changedBytes;
        else {
          lostBytes += changedBytes;
          saved.copy(current, start, start, end);
        }
      }
      writeAll(fd, current.subarray(0, length), page * PAGE_BYTES);
    }
    return { bytes: lostBytes, torn: keptBytes > 0 };
  }

  /** Chooses how much of the unsynced appended data survives. Returns the number of appended bytes that are certain to stay. */
  #keepSomeOfTheEnd(fd: number, size: number, { random, ordered }: Tearing): number {
    const before = this.#durableSize;
    if (size === before) return 0;
    const unit = ordered ? PAGE_BYTES : SECTOR_BYTES;
    const boundary = random.integer(Math.floor(before / unit), Math.ceil(size / unit)) * unit;
    const end = Math.max(before, Math.min(boundary, size));
    if (ordered) {
      // The page that held the old end of the file was written, including any overwritten bytes in it.
      if (end > before) this.#dirty.delete(Math.floor(before / PAGE_BYTES));
      this.#durableSize = end;
      return end - before;
    }
    this.#growDurable(fd, end, end);
    return 0;
  }

  /** Makes the file's new size durable, but not the appended data. */
  #growDurable(fd: number, size: number, newSize: number): void {
    if (size > this.#durableSize && size - this.#durableSize <= LONGEST_LISTED_END_BYTES)
      for (let page = Math.floor(this.#durableSize / PAGE_BYTES); page * PAGE_BYTES < size; page++) this.#save(fd, page);
    this.#durableSize = newSize;
  }

  #save(fd: number, page: number): void {
    if (this.#dirty.has(page) || this.#abandoned.has(page)) return;
    const length = Math.min(PAGE_BYTES, this.#durableSize - page * PAGE_BYTES);
    let saved = ZEROS;
    if (length > 0) {
      saved = Buffer.alloc(PAGE_BYTES);
      readSync(fd, saved, 0, length, page * PAGE_BYTES);
    }
    this.#dirty.set(page, saved.equals(ZEROS) ? ZEROS : saved);
  }
}
