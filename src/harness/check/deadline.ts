// The limits of one check, for searches that count their own steps.

import { type Clock, systemClock } from '../../runtime/clock.ts';
import { yieldToEventLoop } from '../../runtime/yield-to-event-loop.ts';

export interface SearchLimits {
  /** Milliseconds, above 0. Default: no limit. */
  readonly timeLimitMs?: number;
  /** Limit on the steps of the searches. It acts the same on every machine. Default: no limit. */
  readonly maxSteps?: number;
  readonly clock?: Clock;
  readonly signal?: AbortSignal;
}

/** Counts the work of searches. A step takes some tens of nanoseconds. */
export interface Effort {
  steps: number;
}

/** Steps after which the event loop gets a turn. They take some tens of milliseconds. */
const YIELD_AFTER_STEPS = 1_000_000;

export class Deadline<Limits extends SearchLimits = SearchLimits> {
  readonly #limits: Limits;
  readonly #clock: Clock;
  readonly #endMs: number;
  readonly #effort: Effort;
  #stepsAtYield = 0;

  constructor(limits: Limits, effort: Effort = { steps: 0 }) {
    this.#limits = limits;
    this.#clock = limits.clock ?? systemClock;
    this.#endMs = this.#clock.now() + (limits.timeLimitMs ?? Number.POSITIVE_INFINITY);
    this.#effort = effort;
  }

  get stepsLeft(): number {
    return (this.#limits.maxSteps ?? Number.POSITIVE_INFINITY) - this.#effort.steps;
  }

  get isTimeOver(): boolean {
    return this.#clock.now() >= this.#endMs;
  }

  get isOver(): boolean {
    return this.stepsLeft <= 0 || this.isTimeOver;
  }

  /** The limits for a further check that must end by the same time. It gets at least 1 ms, to say what it left unexamined. */
  get limitsLeft(): Limits {
    return { ...this.#limits, timeLimitMs: Math.max(1, this.#endMs - this.#clock.now()) };
  }

  /** Whether it is time to call `hasPassed`. This reads no clock, so an inner loop can ask. */
  get isDue(): boolean {
    return this.stepsLeft <= 0 || this.#effort.steps - this.#stepsAtYield >= YIELD_AFTER_STEPS;
  }

  /** Like `isOver`, and gives the event loop a turn now and then. @throws the signal's reason when aborted */
  async hasPassed(): Promise<boolean> {
    if (this.#effort.steps - this.#stepsAtYield >= YIELD_AFTER_STEPS) {
      this.#stepsAtYield = this.#effort.steps;
      await yieldToEventLoop(this.#limits.signal);
    }
    return this.isOver;
  }
}
