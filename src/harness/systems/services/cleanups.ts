// Keeps the functions that a scenario has passed to `onStop`. They close the connections that `ready` and `role` keep open.

import type { Clock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { withTimeout } from '../../../runtime/wait.ts';

/** Time limit for cleanups, because a driver may wait for a member that a fault has paused or killed. */
const CLEANUP_TIMEOUT_MS = 5_000;

export class Cleanups {
  readonly #clock: Clock;
  readonly #warn: (warning: string) => void;
  /** The functions to call, each with the name of its member. A function that is given again counts once. */
  readonly #waiting = new Map<() => unknown, string>();
  readonly #warnings = new Set<string>();
  #isOver = false;

  constructor(clock: Clock, warn: (warning: string) => void) {
    this.#clock = clock;
    this.#warn = warn;
  }

  add(member: string, cleanUp: () => unknown): void {
    // Warn instead of throwing: `onStop` may be called from `role`, whose errors are ignored.
    if (typeof cleanUp !== 'function')
      return this.#warnOnce(`onStop of ${member} takes a function, such as onStop(() => client.close())`);
    this.#waiting.set(cleanUp, member);
    // If the system has already stopped, clean up at once. This happens if `role` was still connecting at that time.
    if (this.#isOver) void this.run();
  }

  /** Calls all functions at once, and waits a limited time for them. Never rejects. */
  async run(): Promise<void> {
    this.#isOver = true;
    const all = [...this.#waiting];
    this.#waiting.clear();
    await Promise.all(all.map(([cleanUp, member]) => this.#runOne(member, cleanUp)));
  }

  async #runOne(member: string, cleanUp: () => unknown): Promise<void> {
    try {
      await withTimeout(this.#clock, CLEANUP_TIMEOUT_MS, cleanUp(), () => {
        throw new Error(`the function did not return within ${formatDuration(CLEANUP_TIMEOUT_MS)}`);
      });
    } catch (error) {
      this.#warnOnce(`a function given to onStop of ${member} failed: ${errorMessage(error)}`);
    }
  }

  #warnOnce(warning: string): void {
    if (!this.#warnings.has(warning)) this.#warn(warning);
    this.#warnings.add(warning);
  }
}
