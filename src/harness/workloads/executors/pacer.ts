import type { SetAlarm } from '../../../runtime/alarms.ts';
import type { Cancel, Clock } from '../../../runtime/clock.ts';

/** A deadline that is at most this far away counts as due, because clocks and sums of virtual time have rounding errors. */
export const DUE_TOLERANCE_MS = 1e-6;

/** A timer that calls `onDue` once for each call of `arm`, and never early. It supports only one wait at a time. */
export class Pacer {
  readonly #clock: Clock;
  readonly #setAlarm: SetAlarm;
  readonly #onDue: () => void;
  #dueMs = 0;
  #cancel: Cancel | undefined;

  /** @param onDue never called from inside `arm` */
  constructor(clock: Clock, setAlarm: SetAlarm, onDue: () => void) {
    this.#clock = clock;
    this.#setAlarm = setAlarm;
    this.#onDue = onDue;
  }

  /** Waits until the clock reads `dueMs`. A past time is due in the next turn of the event loop. */
  arm(dueMs: number): void {
    this.cancel();
    this.#dueMs = dueMs;
    this.#wait();
  }

  cancel(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #wait(): void {
    const isDue = this.#dueMs - this.#clock.now() <= DUE_TOLERANCE_MS;
    this.#cancel = isDue ? this.#clock.scheduleImmediate(this.#wake) : this.#setAlarm(this.#dueMs, this.#wake);
  }

  readonly #wake = (): void => {
    this.#cancel = undefined;
    if (this.#dueMs - this.#clock.now() > DUE_TOLERANCE_MS) this.#wait();
    else this.#onDue();
  };
}
