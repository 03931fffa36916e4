import type { Cancel, Clock } from './clock.ts';

interface Timer {
  readonly dueMs: number;
  readonly order: number;
  readonly callback: () => void;
}

/** A clock that moves only when told to, from 0 ms. Simultaneous timers fire in the order set. */
export class VirtualClock implements Clock {
  #nowMs = 0;
  #order = 0;
  #timers: Timer[] = [];
  readonly #epochMs: number;

  /** @param epochMs wall time at virtual time 0, in milliseconds since the Unix epoch */
  constructor(epochMs = 0) {
    this.#epochMs = epochMs;
  }

  now(): number {
    return this.#nowMs;
  }

  wallTime(): number {
    return this.#epochMs + this.#nowMs;
  }

  schedule(delayMs: number, callback: () => void): Cancel {
    const timer = { dueMs: this.#nowMs + Math.max(0, delayMs), order: this.#order++, callback };
    this.#insert(timer);
    return () => {
      const at = this.#timers.indexOf(timer);
      if (at >= 0) this.#timers.splice(at, 1);
    };
  }

  scheduleBackground(delayMs: number, callback: () => void): Cancel {
    return this.schedule(delayMs, callback);
  }

  scheduleImmediate(callback: () => void): Cancel {
    return this.schedule(0, callback);
  }

  /** Number of timers that have not fired. A closed component should leave none. */
  get pendingTimers(): number {
    return this.#timers.length;
  }

  /** Virtual time in milliseconds when the next timer is due. Undefined if none is pending. */
  get nextDueMs(): number | undefined {
    return this.#timers[0]?.dueMs;
  }

  /** Moves time to the next timer, if any, and fires it. */
  fireNext(): void {
    const next = this.#timers[0];
    if (next !== undefined) this.#fire(next);
  }

  /** Moves time forward by `durationMs`. Timers fire synchronously, each at its own time. */
  advance(durationMs: number): void {
    const end = this.#nowMs + durationMs;
    for (let next = this.#timers[0]; next !== undefined && next.dueMs <= end; next = this.#timers[0]) this.#fire(next);
    this.#nowMs = end;
  }

  /** Like `advance`, but lets promises settle before the first timer, after each and at the end. */
  async advanceAsync(durationMs: number): Promise<void> {
    const end = this.#nowMs + durationMs;
    await settle();
    for (let next = this.#timers[0]; next !== undefined && next.dueMs <= end; next = this.#timers[0]) {
      this.#fire(next);
      await settle();
    }
    this.#nowMs = end;
    await settle();
  }

  #fire(timer: Timer): void {
    this.#timers.shift();
    this.#nowMs = timer.dueMs;
    timer.callback();
  }

  #insert(timer: Timer): void {
    let low = 0;
    let high = this.#timers.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      // Insert after timers with the same `dueMs`, so that they fire in the order in which they were set.
      if ((this.#timers[middle] as Timer).dueMs <= timer.dueMs) low = middle + 1;
      else high = middle;
    }
    this.#timers.splice(low, 0, timer);
  }
}

/** Lets every promise that can settle without a timer settle. */
export function settle(): Promise<void> {
  // A turn of the event loop runs after the microtask queue has drained completely.
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
