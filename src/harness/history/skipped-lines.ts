// Counts the lines of a file that are not part of its history, so that the verdict can name them.

import type { Line } from './lines.ts';

const SHOWN_CHARACTERS = 80;

export class SkippedLines {
  #count = 0;
  #first = '';
  #last = '';

  add({ number, text }: Line): void {
    this.#last = `line ${number}, ${JSON.stringify(text.slice(0, SHOWN_CHARACTERS))}`;
    if (this.#count++ === 0) this.#first = this.#last;
  }

  /** One sentence for the user. Undefined if nothing was skipped. */
  get note(): string | undefined {
    if (this.#count === 0) return undefined;
    if (this.#count === 1) return `1 line is not an operation and was skipped: ${this.#first}`;
    const count = this.#count.toLocaleString('en-US');
    return `${count} lines are not operations and were skipped; the first is ${this.#first}, the last ${this.#last}`;
  }
}
