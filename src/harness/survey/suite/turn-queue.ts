// Admits the requests of a test suite one at a time. No request waits for long, because its test would time out.

import type { Cancel, Clock } from '../../../runtime/clock.ts';

/** The default. Playwright's assertions and Jest's tests wait for five seconds. */
export const MAX_WAIT_MS = 2_000;

/** Ends a turn. Does nothing if the turn has ended, or was taken by a request that could wait no longer. */
export type ReleaseTurn = () => void;

interface Waiter {
  readonly sinceMs: number;
  readonly admit: (release: ReleaseTurn) => void;
}

export class TurnQueue {
  readonly maxWaitMs: number;
  /** The number of turns that began before the last one had ended. */
  rushed = 0;
  readonly #clock: Clock;
  readonly #waiting: Waiter[] = [];
  /** More than one only after a request could wait no longer. */
  readonly #holders = new Map<Waiter, number>();
  #cancel: Cancel | undefined;

  constructor(clock: Clock, maxWaitMs = MAX_WAIT_MS) {
    this.maxWaitMs = maxWaitMs;
    this.#clock = clock;
  }

  /** The time for which the first waiter has waited. Undefined if nobody waits. */
  get waitedMs(): number | undefined {
    const [first] = this.#waiting;
    return first && this.#clock.now() - first.sinceMs;
  }

  take(): Promise<ReleaseTurn> {
    return new Promise((admit) => {
      this.#waiting.push({ sinceMs: this.#clock.now(), admit });
      this.#advance();
    });
  }

  #advance(): void {
    this.#cancel?.();
    if (this.#holders.size === 0) this.#admitNext();
    const { waitedMs } = this;
    if (waitedMs === undefined) return;
    this.#cancel = this.#clock.schedule(Math.max(0, this.maxWaitMs - waitedMs), () => {
      // A request that never ends must not make every later one wait that long.
      for (const [holder, sinceMs] of this.#holders)
        if (this.#clock.now() - sinceMs >= this.maxWaitMs) this.#holders.delete(holder);
      this.rushed++;
      this.#admitNext();
      this.#advance();
    });
  }

  #admitNext(): void {
    const next = this.#waiting.shift();
    if (next === undefined) return;
    this.#holders.set(next, this.#clock.now());
    next.admit(() => {
      if (this.#holders.delete(next)) this.#advance();
    });
  }
}
