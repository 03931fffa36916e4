// A clock that stops while this thread waits for a CPU. On a busy machine, a thread may run only a third of the time, and an
// ordinary clock would measure the other programs too. Waiting for a disk or a timer does count, because it is part of the work.

import { closeSync, openSync, readSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { ThreadUse } from '../../result/schema.ts';

/** Scheduler statistics of the main thread: ns running, ns waiting to run, time slices. */
const ACCOUNT = '/proc/self/schedstat';

/**
 * A reading of the clock, and of the time that this thread ran and waited for a CPU. Only differences between readings are
 * meaningful.
 */
interface Account {
  readonly clockMs: number;
  readonly ranMs: number;
  readonly waitedMs: number;
}

export class OwnTime {
  readonly #clock: Clock;
  readonly #file: number | undefined;
  readonly #buffer = Buffer.alloc(96);
  #clockMs = 0;
  #lastWaitedMs = 0;
  #ownMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#file = attempt(() => openSync(ACCOUNT, 'r'));
    this.now();
  }

  /** Returns monotonic milliseconds without waits for a CPU. Takes about 5 us. Outside Linux, returns the plain clock's time. */
  readonly now = (): number => {
    const clockMs = this.#clock.now();
    if (this.#file === undefined) return clockMs;
    const { waitedMs } = this.#account(this.#file);
    const [passedMs, waitedSinceMs] = [clockMs - this.#clockMs, waitedMs - this.#lastWaitedMs];
    this.#clockMs = clockMs;
    this.#lastWaitedMs = waitedMs;
    // After a migration to another CPU, the wait may seem longer than the elapsed time, because the CPUs' clocks differ. The wait
    // is then unknown, and nothing is subtracted.
    this.#ownMs += waitedSinceMs <= passedMs ? passedMs - waitedSinceMs : passedMs;
    return this.#ownMs;
  };

  /** Returns a function that reports how the thread spent its time since this call (Linux only). */
  readonly watch = (): (() => ThreadUse | undefined) => {
    const file = this.#file;
    if (file === undefined) return () => undefined;
    const before = this.#account(file);
    return () => {
      const after = this.#account(file);
      const [ran, waited] = [after.ranMs - before.ranMs, after.waitedMs - before.waitedMs];
      const passed = after.clockMs - before.clockMs;
      if (passed <= 0 || ran + waited <= 0) return undefined;
      return { asleep: Math.max(0, 1 - (ran + waited) / passed), crowded: waited / (ran + waited) };
    };
  };

  #account(file: number): Account {
    const length = readSync(file, this.#buffer, 0, this.#buffer.length, 0);
    const [ran, waited] = this.#buffer.toString('latin1', 0, length).split(' ');
    return { clockMs: this.#clock.now(), ranMs: Number(ran) / 1e6, waitedMs: Number(waited) / 1e6 };
  }

  [Symbol.dispose](): void {
    if (this.#file !== undefined) closeSync(this.#file);
  }
}
