// Measures how long this thread's event loop has been busy without a break. Messages wait
// meanwhile, and their senders would blame the network.

import { performance } from 'node:perf_hooks';
import { systemClock } from '../runtime/clock.ts';

export interface BusyLoopOptions {
  /** A monotonic clock, milliseconds. */
  readonly nowMs: () => number;
  /** Total time that the loop has waited for events, milliseconds. */
  readonly idleMs: () => number;
}

const THREAD: BusyLoopOptions = { nowMs: () => systemClock.now(), idleMs: () => performance.nodeTiming.idleTime };

/** Calls within this interval reuse the last measurement. */
const RESOLUTION_MS = 0.05;

export class BusyLoop {
  readonly #options: BusyLoopOptions;
  #lookedMs: number;
  #idleMs: number;
  #busySinceMs: number;

  constructor(options: BusyLoopOptions = THREAD) {
    this.#options = options;
    this.#lookedMs = this.#busySinceMs = options.nowMs();
    this.#idleMs = options.idleMs();
  }

  /**
   * Returns the milliseconds since the loop last waited for events. Node reports only the total
   * waiting time, so the result includes an error: whatever the loop did between the previous call
   * and the wait. Call this when work begins and when it ends.
   * @param nowMs the clock's reading, if known
   */
  look(nowMs = this.#options.nowMs()): number {
    if (nowMs - this.#lookedMs < RESOLUTION_MS) return Math.max(0, nowMs - this.#busySinceMs);
    const idleMs = this.#options.idleMs();
    const idledMs = idleMs - this.#idleMs;
    if (idledMs > 0) this.#busySinceMs = Math.min(nowMs, this.#lookedMs + idledMs);
    this.#lookedMs = nowMs;
    this.#idleMs = idleMs;
    return nowMs - this.#busySinceMs;
  }
}
