// Detects whether a system has warmed up. At first, programs compile their code, make connections
// and fill caches, so response times fall for some seconds.

import { medianOf } from '../../../runtime/median.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';

/** Smallest relative decrease that counts as falling. */
const IMPROVEMENT = 0.1;

/**
 * Whether response times are still falling: the median of the last `look` windows is clearly lower than that of the `look`
 * windows before them.
 * @param medians the medians of consecutive time windows, in any unit
 * @param look >= 1; larger values react later, but a disturbed window affects the result less
 */
export function isFalling(medians: readonly number[], look: number): boolean {
  if (medians.length < 2 * look) return true;
  const [before, last] = [medians.slice(-2 * look, -look), medians.slice(-look)].map(medianOf) as [number, number];
  return last < before * (1 - IMPROVEMENT);
}

/** Computes the median of each window of times, in milliseconds, to three significant digits. */
export class WindowedMedian {
  readonly #windowMs: number;
  readonly #onWindow: (median: number, endMs: number) => void;
  #endMs: number;
  #times = new LatencyHistogram();

  /** @param onWindow called for each window with values, when a later value arrives */
  constructor(startMs: number, windowMs: number, onWindow: (median: number, endMs: number) => void) {
    this.#windowMs = windowMs;
    this.#onWindow = onWindow;
    this.#endMs = startMs + windowMs;
  }

  /**
   * Adds a value.
   * @param atMs may occasionally go backwards; a late value counts in the current window
   */
  add(atMs: number, valueMs: number): void {
    if (atMs >= this.#endMs) {
      if (this.#times.count > 0) this.#onWindow(this.#times.median / 1_000, this.#endMs);
      this.#times = new LatencyHistogram();
      this.#endMs += (Math.floor((atMs - this.#endMs) / this.#windowMs) + 1) * this.#windowMs;
    }
    this.#times.record(valueMs * 1_000);
  }
}
