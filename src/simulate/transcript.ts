// Keeps events as functions and formats them on demand, because most transcripts are never read.

import type { Clock } from '../runtime/clock.ts';

const KEPT = 60;

export class Transcript {
  readonly #clock: Clock;
  readonly #onLine: ((line: string) => void) | undefined;
  #events: { readonly atMs: number; readonly text: () => string }[] = [];

  /** @param onLine receives every event at once. Default: only the last ones are kept */
  constructor(clock: Clock, onLine?: (line: string) => void) {
    this.#clock = clock;
    this.#onLine = onLine;
  }

  add(text: () => string): void {
    const event = { atMs: this.#clock.now(), text };
    this.#onLine?.(lineOf(event));
    this.#events.push(event);
    if (this.#events.length >= 50 * KEPT) this.#events = this.#events.slice(-KEPT);
  }

  get last(): readonly string[] {
    return this.#events.slice(-KEPT).map(lineOf);
  }
}

const lineOf = ({ atMs, text }: { atMs: number; text: () => string }) => `${atMs.toFixed(2).padStart(9)} ${text()}`;
