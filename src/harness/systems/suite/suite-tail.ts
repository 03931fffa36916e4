// Keeps the end of a test command's output for the screen.

import { LastLines } from '../members/output-lines.ts';

/** Matches a runner's totals, such as '18 passing', '== 1 failed, 2 passed in 3s' and 'Tests: 2 failed'. */
const TOTALS = /^\W*(Tests:?\s+)?\d+ (passing|failing|passed|failed)\b.{0,200}$/;
const MAX_LINES = { totals: 2, tail: 4 };

export class SuiteTail {
  readonly #tail = new LastLines();
  #totals: readonly string[] = [];

  add(line: string): void {
    if (TOTALS.test(line)) this.#totals = [...this.#totals, line].slice(-MAX_LINES.totals);
    else this.#tail.add(line);
  }

  /** The totals come last, although Mocha prints them before its failures. */
  get text(): string {
    return [...this.#tail.text.split('\n').slice(-MAX_LINES.tail), ...this.#totals].join('\n');
  }
}
