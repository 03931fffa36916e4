// A disk under the log that is slow or full on demand. The database is not affected: it syncs only
// at checkpoints, in a background thread.

import { type Clock, sleep } from '../../runtime/clock.ts';
import type { LogFile, LogFolder } from './log-files.ts';

export class FaultyDisk {
  readonly #clock: Clock;
  #full = false;
  #delayMs = 0;
  #slow = new AbortController();
  #syncs: number[] = [];

  /** @param clock the unskewed clock, because a skewed clock must not change the delays */
  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Makes every sync take `delayMs` longer. 0 removes the delay, even from waiting syncs. */
  slow(delayMs: number): void {
    this.#delayMs = delayMs;
    this.#slow.abort();
    this.#slow = new AbortController();
    if (delayMs > 0) this.#syncs = [];
  }

  full(full: boolean): void {
    this.#full = full;
  }

  /** Milliseconds that syncs took since the latest delay began. */
  get syncs(): readonly number[] {
    return this.#syncs;
  }

  readonly around = (folder: LogFolder): LogFolder => ({
    list: () => folder.list(),
    open: async (name) => this.#file(await folder.open(name)),
    create: async (name) => {
      if (this.#full) throw noSpace();
      return this.#file(await folder.create(name));
    },
    remove: (name) => folder.remove(name),
    sync: () => this.#sync(() => folder.sync()),
  });

  #file(file: LogFile): LogFile {
    return {
      read: (offset, length) => file.read(offset, length),
      append: async (bytes) => {
        if (!this.#full) return file.append(bytes);
        // Some of the bytes fit, as on a disk that fills up.
        await file.append(bytes.subarray(0, Math.floor(bytes.byteLength / 2)));
        throw noSpace();
      },
      write: (offset, bytes) => file.write(offset, bytes),
      truncate: (size) => file.truncate(size),
      sync: () => this.#sync(() => file.sync()),
      close: () => file.close(),
    };
  }

  async #sync(sync: () => Promise<void>): Promise<void> {
    if (this.#delayMs === 0) return sync();
    const { signal } = this.#slow;
    const startMs = this.#clock.now();
    // Nothing is durable during the delay, as on a slow disk.
    await sleep(this.#clock, this.#delayMs, signal).catch(() => {});
    await sync();
    if (!signal.aborted) this.#syncs.push(this.#clock.now() - startMs);
  }
}

function noSpace(): NodeJS.ErrnoException {
  return Object.assign(new Error('ENOSPC: no space left on device, write (injected)'), { code: 'ENOSPC' });
}
