// Measures how long a system served nobody although operations were due.

import { InstantSet } from './instants.ts';

/** All instants are milliseconds from the start of the scenario, >= 0. */
export class Availability {
  readonly #due = new InstantSet();
  /** When operations were due, not counting their pauses. That is known only once they have ended. */
  readonly #dueAfterPauses = new InstantSet();
  #hasPauses = false;
  readonly #succeeded = new InstantSet();

  due(atMs: number): void {
    this.#due.add(atMs);
  }

  /** An operation has ended or was dropped. `dueMs` is later than its schedule by `pausedMs`, its think time. */
  settled(dueMs: number, pausedMs = 0): void {
    this.#dueAfterPauses.add(dueMs);
    this.#hasPauses ||= pausedMs > 0;
  }

  succeeded(atMs: number): void {
    this.#succeeded.add(atMs);
  }

  /**
   * Milliseconds within [fromMs, toMs] in which an operation was due and none succeeded, without
   * stretches up to `gapMs`. A stretch begins with the first operation due after a success: idle
   * time and think time do not count as unavailable.
   */
  unavailable(fromMs: number, toMs: number, gapMs: number): number {
    const due = this.#hasPauses ? this.#dueAfterPauses : this.#due;
    let sum = 0;
    // An operation that was due earlier and is still unanswered waits at `fromMs`.
    let successMs = this.#succeeded.previous(Math.floor(fromMs)) ?? 0;
    while (successMs < toMs) {
      const waitingMs = due.next(Math.floor(successMs));
      const nextMs = this.#succeeded.next(Math.floor(successMs) + 1) ?? Number.POSITIVE_INFINITY;
      if (waitingMs !== undefined) {
        const stretchMs = Math.min(nextMs, toMs) - Math.max(waitingMs, successMs, fromMs);
        if (stretchMs > gapMs) sum += stretchMs;
      }
      successMs = nextMs;
    }
    return sum;
  }
}
