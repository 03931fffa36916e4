// A clock that is wrong on demand: its wall time jumps, and it runs too fast or too slow.

import type { Cancel, Clock } from '../../runtime/clock.ts';

/** `now` never jumps or goes back. */
export class SkewedClock implements Clock {
  readonly #true: Clock;
  #offsetMs = 0;
  #drift = 1;
  /** Readings of the true clock and of this one when the drift began. */
  #sinceTrueMs: number;
  #sinceMs: number;

  constructor(clock: Clock) {
    this.#true = clock;
    this.#sinceTrueMs = clock.now();
    this.#sinceMs = this.#sinceTrueMs;
  }

  /**
   * Replaces the former skew, including what its drift had added to the wall time. Pending timers
   * keep their time.
   * @param drift speed relative to the true clock, > 0
   */
  skew(offsetMs: number, drift: number): void {
    const trueMs = this.#true.now();
    this.#sinceMs = this.now();
    this.#sinceTrueMs = trueMs;
    this.#offsetMs = offsetMs;
    this.#drift = drift;
  }

  now(): number {
    return this.#sinceMs + (this.#true.now() - this.#sinceTrueMs) * this.#drift;
  }

  wallTime(): number {
    const drifted = (this.#true.now() - this.#sinceTrueMs) * (this.#drift - 1);
    return this.#true.wallTime() + this.#offsetMs + drifted;
  }

  schedule(delayMs: number, callback: () => void): Cancel {
    return this.#true.schedule(delayMs / this.#drift, callback);
  }

  scheduleBackground(delayMs: number, callback: () => void): Cancel {
    return this.#true.scheduleBackground(delayMs / this.#drift, callback);
  }

  scheduleImmediate(callback: () => void): Cancel {
    return this.#true.scheduleImmediate(callback);
  }
}
