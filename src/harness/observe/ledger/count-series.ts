// A total that grows with time, in bounded memory.

import { firstAfter } from '../../../runtime/intervals.ts';

const MAX_POINTS = 1_024;
const RECENT_POINTS = 60;

export class CountSeries {
  total = 0;
  firstMs = Infinity;
  lastMs = -Infinity;
  #times: number[] = [];
  #totals: number[] = [];
  /** Additions within this time share a point. It doubles whenever there are too many points. */
  #stepMs = 1;
  readonly #gapsMs: number[] = [];

  /** An addition that comes out of order counts at the latest time so far. */
  add(atMs: number, amount = 1): void {
    if (this.total > 0 && this.#gapsMs.push(Math.max(0, atMs - this.lastMs)) > RECENT_POINTS) this.#gapsMs.shift();
    this.total += amount;
    this.firstMs = Math.min(this.firstMs, atMs);
    this.lastMs = Math.max(this.lastMs, atMs);
    this.#addPoint(this.lastMs, this.total);
    while (this.#times.length > MAX_POINTS) {
      const [times, totals] = [this.#times, this.#totals];
      [this.#times, this.#totals] = [[], []];
      this.#stepMs *= 2;
      for (const [at, timeMs] of times.entries()) this.#addPoint(timeMs, totals[at] as number);
    }
  }

  /** The times between the latest additions. */
  get gapsMs(): readonly number[] {
    return this.#gapsMs;
  }

  totalAt(atMs: number): number {
    return atMs >= this.lastMs ? this.total : (this.#totals[firstAfter(this.#times, atMs) - 1] ?? 0);
  }

  #addPoint(atMs: number, total: number): void {
    if (atMs - (this.#times.at(-1) ?? -Infinity) >= this.#stepMs) this.#times.push(atMs);
    this.#totals[this.#times.length - 1] = total;
  }
}
