// Limits the time and the memory that reading one history may take.

import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { type Cancel, type Clock, LONGEST_TIMER_MS, systemClock } from '../../runtime/clock.ts';
import { formatDuration } from '../../runtime/duration.ts';
import { garbageCollector } from '../../runtime/garbage-collector.ts';

/**
 * The error for a history that could not be processed for lack of time or memory. This error does not say whether the history is
 * correct.
 */
export class BudgetError extends Error {
  override readonly name = 'BudgetError';
}

const MIB = 1024 * 1024;

/** Largest part of V8's heap limit that goes to the young generation, which cannot hold long-lived data. */
const YOUNG_BYTES = 192 * MIB;
const { heap_size_limit: heapLimit } = getHeapStatistics();

/** Bytes of heap that a history's operations may fill: half of the usable heap. The other half is for the checker. */
export const MAX_HEAP_BYTES = Math.max(heapLimit - YOUNG_BYTES, heapLimit / 3) / 2;
/** Limit on the resident size of the whole process: half the memory of the machine or container. */
const MAX_RESIDENT_BYTES = Math.min(process.constrainedMemory() || Infinity, totalmem()) / 2;
/**
 * Factor by which the heap may exceed its limit before garbage is collected, so that a garbage collection does not run for every
 * chunk.
 */
const SLACK = 1.2;
/** Only one check in this many reads the resident size, because getting that size requires reading a file. */
const RESIDENT_EVERY = 16;

/** Estimated heap that a checker needs for each operation. */
const BYTES_PER_OPERATION = 500;
const MORE_HEAP = 'NODE_OPTIONS=--max-old-space-size=MIB allows more, with a number of mebibytes in place of MIB';

/**
 * Checks that the heap has room for a checker to process these operations.
 * @throws BudgetError if it would overflow
 */
export function requireHeapFor(operations: number): void {
  const fits = () => getHeapStatistics().used_heap_size + operations * BYTES_PER_OPERATION < 2 * MAX_HEAP_BYTES;
  if (fits()) return;
  garbageCollector(true)();
  if (fits()) return;
  throw new BudgetError(
    `the history is too large: the heap has no room to check ${operations.toLocaleString('en-US')} operations; ${MORE_HEAP}`,
  );
}

export interface BudgetOptions {
  /** Time limit in milliseconds from now. Default: no limit. */
  readonly timeLimitMs?: number | undefined;
  /** Limit on heap use, in bytes. Default: half of the heap. */
  readonly mostHeapBytes?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly clock?: Clock;
}

export class Budget {
  /** Aborts when the time is over, or with the given signal. */
  readonly signal: AbortSignal;
  readonly #timeout = new AbortController();
  readonly #clock: Clock;
  readonly #timeLimitMs: number;
  readonly #deadlineMs: number;
  readonly #mostHeapBytes: number;
  #looks = 0;
  /** Cancels the timer of the time limit. */
  readonly close: Cancel;

  constructor({ timeLimitMs = Infinity, mostHeapBytes = MAX_HEAP_BYTES, signal, clock = systemClock }: BudgetOptions = {}) {
    this.signal = signal === undefined ? this.#timeout.signal : AbortSignal.any([signal, this.#timeout.signal]);
    this.#clock = clock;
    this.#timeLimitMs = timeLimitMs;
    this.#deadlineMs = clock.now() + timeLimitMs;
    this.#mostHeapBytes = mostHeapBytes;
    this.close = timeLimitMs > LONGEST_TIMER_MS ? () => {} : clock.schedule(timeLimitMs, () => this.#expire());
  }

  /**
   * Checks the time limit, for loops in which no timer can fire.
   * @throws BudgetError; the given signal's reason
   */
  checkTime(): void {
    if (this.#clock.now() >= this.#deadlineMs) this.#expire();
    this.signal.throwIfAborted();
  }

  /** Checks time and memory. @throws BudgetError; the given signal's reason */
  check(): void {
    this.checkTime();
    if (this.#shortage(SLACK) === undefined) return;
    garbageCollector(true)();
    const shortage = this.#shortage(1);
    if (shortage !== undefined) throw new BudgetError(`the history is too large: ${shortage}`);
  }

  #shortage(slack: number): string | undefined {
    const size = (bytes: number) => `${Math.round(bytes / MIB).toLocaleString('en-US')} MiB`;
    if (getHeapStatistics().used_heap_size > this.#mostHeapBytes * slack)
      return `its operations fill more than ${size(this.#mostHeapBytes)} of the heap; ${MORE_HEAP}`;
    if ((slack === 1 || this.#looks++ % RESIDENT_EVERY === 0) && process.memoryUsage.rss() > MAX_RESIDENT_BYTES * slack)
      return `checking it takes more than ${size(MAX_RESIDENT_BYTES)}, which is half of this machine's memory; check a shorter history`;
    return undefined;
  }

  #expire(): void {
    this.#timeout.abort(
      new BudgetError(
        `the time limit of ${formatDuration(this.#timeLimitMs)} was reached while reading the history. To allow more time, use npx --no-install windtunnel check with a longer --time-limit`,
      ),
    );
  }
}
