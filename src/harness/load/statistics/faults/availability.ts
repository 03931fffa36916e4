// Measures how long a system completed no operation successfully although operations were due.

import { InstantSet } from './instants.ts';
import { sum } from '../../../../runtime/sum.ts';

/** Shorter stretches without a success do not count as unavailability. */
export const UNAVAILABLE_GAP_MS = 200;
/** After this many quick successes in a row, the system works normally, and its next gap is a new stall. */
const MIN_QUICK_SUCCESSES = 20;

interface SuccessGap {
  readonly ms: number;
  /** Number of the slow period that the gap belongs to. Undefined if slow responses alone do not explain the gap. */
  readonly slowPeriod: number | undefined;
}

/** Measures unavailable time. All instants are milliseconds from the start of the scenario, >= 0. */
export class Availability {
  readonly #due = new InstantSet();
  /**
   * For each operation that has ended, the instant at which it began to wait for the system. Unlike in `#due`, think time is
   * excluded.
   */
  readonly #waited = new InstantSet();
  readonly #succeeded = new InstantSet();
  /** The ends of the successes that took longer than UNAVAILABLE_GAP_MS. */
  readonly #succeededSlowly = new InstantSet();
  /** The due times of the operations that failed or were dropped. */
  readonly #failed = new InstantSet();
  #underWay = 0;
  #hasPauses = false;

  due(atMs: number): void {
    this.#due.add(atMs);
    this.#underWay++;
  }

  /**
   * Records that an operation has ended or was dropped.
   * @param dueMs its scheduled time plus `pausedMs`, its think time
   * @param succeededMs its end, if it succeeded
   */
  settled(dueMs: number, pausedMs = 0, succeededMs = Number.POSITIVE_INFINITY): void {
    this.#underWay--;
    this.#hasPauses ||= pausedMs > 0;
    // Skip an operation that succeeded in the same millisecond in which it was due. Instants are stored to the millisecond, so
    // the operation would look as if it were still waiting after its own success.
    if (Math.floor(dueMs) < Math.floor(succeededMs)) this.#waited.add(dueMs);
    if (succeededMs === Number.POSITIVE_INFINITY) this.#failed.add(dueMs);
    else if (succeededMs - dueMs > UNAVAILABLE_GAP_MS) this.#succeededSlowly.add(succeededMs);
  }

  /** Ends an operation that was due, but whose parts are recorded in its place. */
  ignore(): void {
    this.#underWay--;
    this.#hasPauses = true;
  }

  succeeded(atMs: number): void {
    this.#succeeded.add(atMs);
  }

  /**
   * Returns the milliseconds within [fromMs, toMs] in which an operation was due and none succeeded. Outages up to `gapMs` are
   * ignored. An outage begins with the first operation that is due after a success, so idle time and think time do not count.
   * A slow system has a gap before every response, so of the gaps of one slow period only the longest counts.
   */
  unavailable(fromMs: number, toMs: number, gapMs: number): number {
    const outages = Map.groupBy(this.#findGaps(fromMs, toMs, gapMs), (gap) => gap.slowPeriod ?? gap);
    return sum([...outages.values()], longestOf);
  }

  /** Like `unavailable`, but returns only the longest outage. */
  longestOutage(fromMs: number, toMs: number, gapMs: number): number {
    return longestOf(this.#findGaps(fromMs, toMs, gapMs));
  }

  #findGaps(fromMs: number, toMs: number, gapMs: number): SuccessGap[] {
    // While operations are in flight, count them as waiting since their scheduled time, unless they may be in think time.
    const due = this.#underWay > 0 && !this.#hasPauses ? this.#due : this.#waited;
    const gaps: SuccessGap[] = [];
    let [slowPeriod, quickInARow] = [0, 0];
    // Start at the previous success, because an operation that was due since then is still waiting at `fromMs`.
    let successMs = this.#succeeded.previous(Math.floor(fromMs)) ?? 0;
    while (successMs < toMs) {
      const waitingMs = due.next(Math.floor(successMs));
      const nextMs = this.#succeeded.next(Math.floor(successMs) + 1) ?? Number.POSITIVE_INFINITY;
      const ms = Math.min(nextMs, toMs) - Math.max(waitingMs ?? toMs, successMs, fromMs);
      const isSlow = nextMs === Number.POSITIVE_INFINITY || this.#succeededSlowly.has(nextMs);
      if (ms > gapMs) {
        const hasFailure = (this.#failed.next(successMs) ?? nextMs) < nextMs;
        gaps.push({ ms, slowPeriod: isSlow && !hasFailure ? slowPeriod : undefined });
      }
      quickInARow = isSlow ? 0 : quickInARow + 1;
      if (quickInARow === MIN_QUICK_SUCCESSES) slowPeriod++;
      successMs = nextMs;
    }
    return gaps;
  }
}

function longestOf(gaps: readonly SuccessGap[]): number {
  return gaps.reduce((longestMs, { ms }) => Math.max(longestMs, ms), 0);
}
