// Finds when response times were back to normal after a fault: p99 within 20 % of the baseline.
//
// An operation is slow if it exceeded that limit, failed, was dropped or has no response yet. The number of slow operations is
// the number of due operations minus the number of fast ones. One second has too few samples for a p99, so the test is whether
// significantly more than 1 % were slow.

import { formatDuration } from '../../../../runtime/duration.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import type { Phase } from '../../../result/schema.ts';

/** The p99 counts as recovered if it is at most this many times the p99 of the baseline. */
export const TOLERANCE = 1.2;

const SLICE_MS = 100;
/** Length of a window, in slices of 100 ms. A window therefore lasts a second, and one begins with every slice. */
const WINDOW_SLICES = 10;
/** Number of slices for which all windows must be normal before the p99 counts as recovered. */
const HOLD_SLICES = 20;
/** Minimum operations per second for a meaningful percentile. */
const FEWEST_PER_SECOND = 20;
/** Minimum operations for a baseline p99. */
const FEWEST_IN_BASELINE = 100;
/** Accepted rate of false alarms: one in this many normal windows is classified as slow by chance. */
const FALSE_ALARMS = 1_000;

export type RecoveryTime =
  /** `afterMs` is the time from the end of the fault to the first normal window, in steps of 100 ms. */
  | { readonly kind: 'recovered'; readonly afterMs: number }
  /** `atLeastMs` is the lowest `afterMs` that a longer load could have shown. */
  | { readonly kind: 'not-recovered'; readonly atLeastMs: number }
  | { readonly kind: 'unknown'; readonly reason: string };

/** Measures the recovery of p99. All instants are milliseconds from the start of the scenario, >= 0. */
export class P99Recovery {
  readonly #phaseAt: (ms: number) => Phase;
  /** Response times of the operations that were due and ended between the warm-up and the first fault. */
  readonly #baseline = new LatencyHistogram();
  #baselineFromMs = Number.POSITIVE_INFINITY;
  #baselineToMs = 0;
  /**
   * Longest response time that counts as fast, in microseconds. The limit stops changing at the first success of an operation
   * that was due after a fault began.
   */
  #limitUs: number | undefined;
  /** Number of operations that were due in each 100 ms slice after the baseline. A day takes 7 MB. */
  #due = new Uint32Array(1_024);
  #lastDueMs = 0;
  #fast = new Uint32Array(1_024);
  #hasPauses = false;

  constructor(phaseAt: (ms: number) => Phase) {
    this.#phaseAt = phaseAt;
  }

  due(atMs: number): void {
    if (this.#countDue(atMs, 1)) this.#lastDueMs = Math.max(this.#lastDueMs, atMs);
  }

  /**
   * Moves an operation that had think time from its scheduled time to `dueMs`. `answered` counts the operation at `dueMs`, and
   * both counts must be in the same slice.
   */
  postponed(dueMs: number, pausedMs: number): void {
    this.#hasPauses = true;
    this.#countDue(dueMs - pausedMs, -1);
    this.#countDue(dueMs, 1);
  }

  /** Changes the number of due operations in a slice. Before the first fault, it counts nothing and returns false. */
  #countDue(atMs: number, change: number): boolean {
    if (isBeforeFaults(this.#phaseAt(atMs))) return false;
    const slice = this.#sliceOf(atMs);
    this.#due[slice] = Math.max(0, (this.#due[slice] as number) + change);
    return true;
  }

  answered(scheduledMs: number, atMs: number): void {
    const responseUs = (atMs - scheduledMs) * 1_000;
    const phase = this.#phaseAt(scheduledMs);
    if (!isBeforeFaults(phase)) {
      this.#limitUs ??= this.#limitNow();
      if (responseUs > this.#limitUs) return;
      const slice = this.#sliceOf(scheduledMs);
      this.#fast[slice] = (this.#fast[slice] as number) + 1;
    } else if (phase === 'baseline' && isBeforeFaults(this.#phaseAt(atMs))) {
      this.#baseline.record(responseUs);
      this.#baselineFromMs = Math.min(this.#baselineFromMs, scheduledMs);
      this.#baselineToMs = Math.max(this.#baselineToMs, scheduledMs);
    }
  }

  /** The response time to which the p99 must return, in milliseconds. Undefined without a baseline. */
  get limitMs(): number | undefined {
    return this.#baseline.count < FEWEST_IN_BASELINE ? undefined : (this.#limitUs ?? this.#limitNow()) / 1_000;
  }

  /**
   * Returns the recovery time after a fault.
   * @param untilMs start of the next fault, or end of the run
   */
  after(faultEndMs: number, untilMs: number): RecoveryTime {
    const { count } = this.#baseline;
    const perSecond = (count * 1_000) / Math.max(1, this.#baselineToMs - this.#baselineFromMs);
    if (count < FEWEST_IN_BASELINE || perSecond < FEWEST_PER_SECOND)
      return { kind: 'unknown', reason: `too few operations ran before the first fault to give a baseline (${count})` };
    // Stop at the last due operation, for example after Ctrl-C, because later windows have no data.
    const endMs = Math.min(untilMs, this.#lastDueMs + SLICE_MS);
    const [first, end] = [Math.ceil(faultEndMs / SLICE_MS), Math.floor(endMs / SLICE_MS)];
    if (end - first < HOLD_SLICES) {
      const left = formatDuration(Math.max(0, endMs - faultEndMs));
      const reason = `the load continued for only ${left} before it ended or the next fault began, and the measurement needs ${formatDuration(HOLD_SLICES * SLICE_MS)}`;
      return { kind: 'unknown', reason };
    }
    let normal = 0;
    let begin = first;
    let lastSlow: number | undefined;
    for (let at = first; at + WINDOW_SLICES <= end; at++) {
      const state = this.#judgeWindow(at);
      if (state === 'slow') [normal, lastSlow] = [0, at];
      if (state !== 'normal') continue;
      if (normal++ === 0) begin = at;
      if (normal > HOLD_SLICES - WINDOW_SLICES)
        return { kind: 'recovered', afterMs: begin === first ? 0 : begin * SLICE_MS - faultEndMs };
    }
    if (lastSlow === undefined) return { kind: 'unknown', reason: 'too few operations were scheduled after the fault' };
    return { kind: 'not-recovered', atLeastMs: (lastSlow + 1) * SLICE_MS - faultEndMs };
  }

  /**
   * Classifies the one-second window that begins at `slice`. A window with few operations counts as slow, because users are then
   * waiting for responses. If the load has think time and all these operations were fast, the window counts as idle instead.
   */
  #judgeWindow(slice: number): 'normal' | 'slow' | 'idle' {
    let [due, fast] = [0, 0];
    for (let at = slice; at < slice + WINDOW_SLICES; at++) {
      due += this.#due[at] ?? 0;
      fast += this.#fast[at] ?? 0;
    }
    if (due < FEWEST_PER_SECOND) return this.#hasPauses && due <= fast ? 'idle' : 'slow';
    return due - fast <= mostSlowByChance(due) ? 'normal' : 'slow';
  }

  /**
   * Returns the longest response time that counts as fast, from the baseline so far. With too few samples for a p99, it uses
   * their maximum.
   */
  #limitNow(): number {
    return (this.#baseline.percentile(99) ?? this.#baseline.max) * TOLERANCE;
  }

  #sliceOf(atMs: number): number {
    // The 1e-6 offsets rounding errors from adding and subtracting think time, which could move an instant into the slice before.
    const slice = Math.floor((atMs + 1e-6) / SLICE_MS);
    if (slice >= this.#due.length) {
      this.#due = grown(this.#due, slice + 1);
      this.#fast = grown(this.#fast, slice + 1);
    }
    return slice;
  }
}

function isBeforeFaults(phase: Phase): boolean {
  return phase === 'warmup' || phase === 'baseline';
}

function grown(counts: Uint32Array<ArrayBuffer>, length: number): Uint32Array<ArrayBuffer> {
  const larger = new Uint32Array(Math.max(length, counts.length * 2));
  larger.set(counts);
  return larger;
}

/**
 * Returns the largest number of slow operations that is plausible if each is slow with probability 1 %. By chance, this number is
 * exceeded in under 1 of 1,000 cases.
 */
export function mostSlowByChance(operations: number): number {
  const share = 0.01;
  // For many operations, use the normal approximation. It is close enough, and the binomial's first term would underflow.
  if (operations > 20_000) return Math.ceil(operations * share + 3.1 * Math.sqrt(operations * share * (1 - share)));
  let probability = (1 - share) ** operations;
  let cumulative = probability;
  let slow = 0;
  while (1 - cumulative >= 1 / FALSE_ALARMS && slow < operations) {
    slow++;
    probability *= (((operations - slow + 1) / slow) * share) / (1 - share);
    cumulative += probability;
  }
  return slow;
}
