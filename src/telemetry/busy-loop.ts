// Measures how long this thread's event loop has been busy without a break. Messages wait
// meanwhile, and their senders would blame the network.

import { performance } from 'node:perf_hooks';

const { nodeTiming } = performance;

/** Calls within this interval reuse the last measurement. */
const RESOLUTION_MS = 0.05;

export class BusyLoop {
  readonly #idleSoFarMs: () => number;
  #lookedMs: number;
  #idleMs: number;
  #busySinceMs: number;

  /**
   * @param nowMs the reading of a monotonic clock
   * @param idleMs returns the total time that the loop has waited for events
   */
  constructor(nowMs: number, idleMs = () => nodeTiming.idleTime) {
    this.#idleSoFarMs = idleMs;
    this.#lookedMs = this.#busySinceMs = nowMs;
    this.#idleMs = idleMs();
  }

  /**
   * Returns the milliseconds since the loop last waited for events. Node reports only the total
   * waiting time, so the result includes an error: whatever the loop did between the previous call
   * and the wait. Call this when work begins and when it ends.
   * @param nowMs the reading of the constructor's clock
   */
  look(nowMs: number): number {
    if (nowMs - this.#lookedMs < RESOLUTION_MS) return Math.max(0, nowMs - this.#busySinceMs);
    const idleMs = this.#idleSoFarMs();
    const idledMs = idleMs - this.#idleMs;
    if (idledMs > 0) this.#busySinceMs = Math.min(nowMs, this.#lookedMs + idledMs);
    this.#lookedMs = nowMs;
    this.#idleMs = idleMs;
    return nowMs - this.#busySinceMs;
  }
}
