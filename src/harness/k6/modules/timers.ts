// The timers of one user. As in k6, an iteration lasts until its timers have run.

import { type Cancel, systemClock } from '../../../runtime/clock.ts';

type Callback = (...args: unknown[]) => unknown;

export interface TimerOwner {
  /** Makes the iteration wait for a promise. */
  track(work: Promise<unknown>): void;
  /** Calls a function of the script when it is its turn. Its errors end the iteration. */
  dispatch(callback: () => unknown): Promise<void>;
}

export class Timers {
  readonly #owner: TimerOwner;
  readonly #running = new Map<unknown, Cancel>();
  #lastId = 0;

  readonly functions = {
    setTimeout: (callback: Callback, delayMs?: unknown, ...args: unknown[]) =>
      this.#start(() => callback(...args), delayMs, false),
    setInterval: (callback: Callback, delayMs?: unknown, ...args: unknown[]) =>
      this.#start(() => callback(...args), delayMs, true),
    clearTimeout: (id: unknown) => this.#running.get(id)?.(),
    clearInterval: (id: unknown) => this.#running.get(id)?.(),
  };

  constructor(owner: TimerOwner) {
    this.#owner = owner;
  }

  cancelAll(): void {
    for (const cancel of this.#running.values()) cancel();
  }

  #start(callback: () => unknown, delayMs: unknown, repeats: boolean): number {
    const id = ++this.#lastId;
    const ended = Promise.withResolvers<void>();
    let cancelTimer: Cancel;
    const end = (): void => {
      cancelTimer();
      this.#running.delete(id);
      ended.resolve();
    };
    const schedule = (): void => {
      cancelTimer = systemClock.schedule(Math.max(0, Number(delayMs) || 0), () => {
        void this.#owner
          .dispatch(() => this.#running.has(id) && callback())
          .then(() => (repeats && this.#running.has(id) ? schedule() : end()));
      });
    };
    schedule();
    this.#running.set(id, end);
    this.#owner.track(ended.promise);
    return id;
  }
}
