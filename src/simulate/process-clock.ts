// A simulated process's clock: fast or slow, held back by a pause, and stopped with the process.

import type { Cancel, Clock } from '../runtime/clock.ts';

export class ProcessClock implements Clock {
  readonly #true: Clock;
  readonly #rate: number;
  /** The callbacks of pending timers. They are kept here, so that a timer does not hold the memory of a process that has ended. */
  readonly #callbacks = new Map<number, () => void>();
  #lastId = 0;
  #isOver = false;
  /** Callbacks that became due during a pause. Undefined while the process runs. */
  #held: (() => void)[] | undefined;

  /** @param rate milliseconds that this clock counts per true millisecond */
  constructor(trueClock: Clock, rate: number) {
    this.#true = trueClock;
    this.#rate = rate;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  now(): number {
    return this.#true.now() * this.#rate;
  }

  wallTime(): number {
    return this.#true.wallTime();
  }

  schedule(delayMs: number, callback: () => void): Cancel {
    const id = ++this.#lastId;
    if (!this.#isOver) this.#callbacks.set(id, callback);
    const fire = () => {
      const due = this.#callbacks.get(id);
      if (due === undefined) return;
      if (this.#held !== undefined) return void this.#held.push(fire);
      this.#callbacks.delete(id);
      due();
    };
    const cancel = this.#true.schedule(delayMs / this.#rate, fire);
    return () => {
      this.#callbacks.delete(id);
      cancel();
    };
  }

  scheduleBackground(delayMs: number, callback: () => void): Cancel {
    return this.schedule(delayMs, callback);
  }

  scheduleImmediate(callback: () => void): Cancel {
    return this.schedule(0, callback);
  }

  /** Handles an event from outside: now, after the pause, or never if the process has ended. */
  receive(callback: () => void): void {
    if (this.#isOver) return;
    if (this.#held === undefined) callback();
    else this.#held.push(() => this.receive(callback));
  }

  pause(): void {
    this.#held ??= [];
  }

  /** Calls everything that was held back, one after another. */
  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const fire of held) this.#true.scheduleImmediate(fire);
  }

  end(): void {
    this.#isOver = true;
    this.#callbacks.clear();
  }
}
