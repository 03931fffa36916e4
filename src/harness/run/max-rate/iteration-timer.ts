// Estimates how long an iteration takes without overload. A result cannot tell, because its times leave out think time.

import type { Ended } from '../../load/statistics/ended.ts';
import type { Listener } from '../../load/statistics/recorder.ts';

/** A queue lengthens the slow operations of an overloaded try, but hardly its quickest. So that one bounds the estimate. */
const MAX_TIMES_QUICKEST = 5;

export class IterationTimer implements Listener {
  readonly #byLoad = new Map<string, { quickestMs: number; slowestMs: number; pausedMs: number }>();

  ended({ load, outcome, sentMs, atMs, pausedMs = 0 }: Ended): void {
    if (outcome !== 'ok') return;
    const times = this.#byLoad.getOrInsertComputed(load, () => ({ quickestMs: Infinity, slowestMs: 0, pausedMs: 0 }));
    times.quickestMs = Math.min(times.quickestMs, atMs - sentMs);
    times.slowestMs = Math.max(times.slowestMs, atMs - sentMs);
    times.pausedMs = Math.max(times.pausedMs, pausedMs);
  }

  /** The time of the load with the longest iterations. Undefined if none has succeeded. */
  get iterationMs(): number | undefined {
    const estimates = [...this.#byLoad.values()].map(
      ({ quickestMs, slowestMs, pausedMs }) => pausedMs + Math.min(slowestMs, MAX_TIMES_QUICKEST * quickestMs),
    );
    return estimates.length === 0 ? undefined : Math.max(...estimates);
  }
}
