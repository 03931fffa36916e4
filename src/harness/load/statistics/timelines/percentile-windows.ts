// A percentile over time, in the shortest whole-second windows that have enough samples.

import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import type { Phase } from '../../../result/schema.ts';

/** One window, in whole seconds from the start of the scenario. `toS` is exclusive. */
export interface PercentileWindow {
  readonly fromS: number;
  readonly toS: number;
  /** Response time at the percentile, in microseconds. */
  readonly us: number;
  /**
   * Number of seconds that the window's samples span. It exceeds the window's length if samples were borrowed from the previous
   * window.
   */
  readonly seconds: number;
}

interface Chunk {
  readonly fromS: number;
  readonly times: LatencyHistogram;
}

/** Maximum number of chunks into which a window's samples are divided. */
const CHUNKS = 8;

/**
 * Divides each phase into windows, so that no window mixes times before and during a fault. The last window of a phase is open
 * until it has enough samples, and borrows samples from the previous window.
 */
export class PercentileWindows {
  readonly #percentile: number;
  readonly #chunkSize: number;
  #phase: Phase | undefined;
  #fromS = 0;
  /** The samples of the current window, and the earlier samples that it may have to borrow. */
  #chunks: Chunk[] = [];

  constructor(percentile: number) {
    this.#percentile = percentile;
    this.#chunkSize = LatencyHistogram.samplesFor(percentile) / CHUNKS;
  }

  /**
   * Adds the next second, and returns its window.
   * @param times undefined if nothing succeeded; must not change afterwards
   */
  add(second: number, phase: Phase, times: LatencyHistogram | undefined): PercentileWindow | undefined {
    if (phase !== this.#phase) {
      this.#phase = phase;
      this.#fromS = second;
      this.#chunks = [];
    }
    // A second with enough samples is a window by itself, and nothing has to be copied.
    const us = this.#fromS === second ? times?.percentile(this.#percentile) : undefined;
    if (times === undefined || us === undefined) return this.#gather(second, times);
    this.#chunks = [{ fromS: second, times }];
    this.#fromS = second + 1;
    return { fromS: second, toS: second + 1, us, seconds: 1 };
  }

  #gather(second: number, times: LatencyHistogram | undefined): PercentileWindow | undefined {
    if (times !== undefined) this.#chunkAt(second).times.merge(times);
    const all = new LatencyHistogram();
    let first = this.#chunks.length;
    for (; first > 0; first--) {
      const { fromS, times: older } = this.#chunks[first - 1] as Chunk;
      if (fromS < this.#fromS && all.percentile(this.#percentile) !== undefined) break;
      all.merge(older);
    }
    const us = all.percentile(this.#percentile);
    if (us === undefined) return undefined;
    this.#chunks.splice(0, first);
    const toS = second + 1;
    const window = { fromS: this.#fromS, toS, us, seconds: toS - Math.min(this.#fromS, this.#chunks[0]?.fromS ?? second) };
    if (window.seconds === toS - this.#fromS) this.#fromS = toS;
    return window;
  }

  #chunkAt(second: number): Chunk {
    const last = this.#chunks.at(-1);
    if (last !== undefined && last.fromS >= this.#fromS && last.times.count < this.#chunkSize) return last;
    const chunk = { fromS: second, times: new LatencyHistogram() };
    this.#chunks.push(chunk);
    return chunk;
  }
}
