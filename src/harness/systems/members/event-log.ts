import type { Clock } from '../../../runtime/clock.ts';

export class EventLog<Event> {
  /** All events so far, oldest first. */
  readonly all: Event[] = [];
  readonly #listeners = new Set<(event: Event) => void>();

  add(event: Event): void {
    this.all.push(event);
    for (const listener of this.#listeners) listener(event);
  }

  /** Calls `listener` for every later event. Returns a function that unsubscribes. */
  on(listener: (event: Event) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Checks `holds` now and after every event. Resolves with false after `timeoutMs`. */
  until(holds: () => boolean, clock: Clock, timeoutMs: number): Promise<boolean> {
    if (holds()) return Promise.resolve(true);
    return new Promise((resolve) => {
      const settle = (held: boolean): void => {
        unsubscribe();
        cancel();
        resolve(held);
      };
      const unsubscribe = this.on(() => holds() && settle(true));
      const cancel = clock.schedule(timeoutMs, () => settle(false));
    });
  }
}
