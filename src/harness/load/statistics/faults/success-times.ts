// Records when operations succeeded, to the millisecond and in little memory, to measure how long a fault blocked all operations,
// and when the first success came afterwards.

import { InstantSet } from './instants.ts';
import { firstWhere } from '../../../../runtime/bisect.ts';

/**
 * Maximum number of successes that are kept. That many take 4 MB. Beyond the limit, the successes are thinned out: only those
 * sent at least 1 ms apart are kept, then 2 ms, and so on.
 */
const MAX_FIRSTS = 262_144;

export interface Wait {
  readonly sinceMs: number;
  readonly ms: number;
}

/** The times of successes. All instants are milliseconds from the start of the scenario, >= 0. */
export class SuccessTimes {
  readonly #ended = new InstantSet();
  /**
   * Send times of successes, ascending. A success is kept only if it was sent later than all successes that ended before it. Only
   * these are needed to find the first success among the operations sent after any instant.
   */
  #sentMs: number[] = [];
  #endedMs: number[] = [];
  #resolutionMs = 0;
  count = 0;

  /** Records a success. It is fast if calls are nearly in the order of `endedMs`, as they are from several generators. */
  record(sentMs: number, endedMs: number): void {
    this.count++;
    this.#ended.add(endedMs);
    this.#keepIfApart(sentMs, endedMs);
    if (this.#sentMs.length > MAX_FIRSTS) this.#thinOut();
  }

  /**
   * Returns when the first success ended, among the operations sent at or after `ms`. Once the successes have been thinned out
   * (see MAX_FIRSTS), a success that was sent shortly after `ms` may be overlooked.
   */
  firstSentAfter(ms: number): number | undefined {
    return this.#endedMs[firstIndex(this.#sentMs, (sentMs) => sentMs >= ms)];
  }

  /**
   * Returns the longest wait for a success, over all instants in [fromMs, toMs]. The wait from an instant ends at
   * `firstSentAfter` that instant, or at `untilMs` if no success follows.
   */
  longestWait(fromMs: number, toMs: number, untilMs: number): Wait {
    let longest = { sinceMs: fromMs, ms: 0 };
    let sinceMs = fromMs;
    for (let at = firstIndex(this.#sentMs, (sentMs) => sentMs >= fromMs); ; at++) {
      const ms = (this.#endedMs[at] ?? untilMs) - sinceMs;
      if (ms > longest.ms) longest = { sinceMs, ms };
      sinceMs = this.#sentMs[at] ?? Infinity;
      if (sinceMs >= toMs) return longest;
    }
  }

  /** Longest time within [fromMs, toMs] without a success, to the millisecond. */
  longestGap(fromMs: number, toMs: number): number {
    let longest = 0;
    let lastMs = fromMs;
    for (let slot = this.#ended.next(Math.ceil(fromMs)); slot !== undefined && slot <= toMs; slot = this.#ended.next(slot + 1)) {
      longest = Math.max(longest, slot - lastMs);
      lastMs = slot;
    }
    return Math.max(longest, toMs - lastMs);
  }

  #thinOut(): void {
    while (this.#sentMs.length > MAX_FIRSTS / 2) {
      this.#resolutionMs = Math.max(1, this.#resolutionMs * 2);
      const [sent, ended] = [this.#sentMs, this.#endedMs];
      this.#sentMs = [];
      this.#endedMs = [];
      for (const [at, sentMs] of sent.entries()) this.#keepIfApart(sentMs, ended[at] as number);
    }
  }

  #keepIfApart(sentMs: number, endedMs: number): void {
    const at = firstIndex(this.#endedMs, (ms) => ms > endedMs);
    const before = this.#sentMs[at - 1];
    if (before !== undefined && (sentMs <= before || sentMs < before + this.#resolutionMs)) return;
    // Drop the stored successes that ended after the new success but were not sent after it. No search can return them now.
    let next = at;
    while (next < this.#sentMs.length && (this.#sentMs[next] as number) <= sentMs) next++;
    if (at === this.#sentMs.length) {
      this.#sentMs.push(sentMs);
      this.#endedMs.push(endedMs);
    } else {
      this.#sentMs.splice(at, next - at, sentMs);
      this.#endedMs.splice(at, next - at, endedMs);
    }
  }
}

/**
 * Returns the index of the first instant for which `isLate` holds, or the length. Searches from the end, where most matches are.
 */
function firstIndex(ascending: readonly number[], isLate: (ms: number) => boolean): number {
  let low = ascending.length;
  let high = low;
  for (let step = 1; low > 0 && isLate(ascending[low - 1] as number); step *= 4) {
    high = low - 1;
    low = Math.max(0, low - step);
  }
  return firstWhere(ascending, isLate, low, high);
}
