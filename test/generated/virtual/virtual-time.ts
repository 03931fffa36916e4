// Runs the product on a virtual clock. The product also writes files, and time stands still meanwhile, so that a seed repeats.

import { systemClock } from '../../../src/runtime/clock.ts';
import type { VirtualClock } from '../../../src/runtime/virtual-clock.ts';

export const EPOCH_MS = 1_800_000_000_000;
const LIMIT_MS = 4 * 3_600_000;

/** Fires the clock's timers until `work` has settled. Rejects if it takes hours of virtual time. */
export function runInVirtualTime<T>(clock: VirtualClock, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    let isSettled = false;
    work.finally(() => (isSettled = true)).then(resolve, reject);
    const turn = (): void => {
      if (isSettled) return;
      try {
        if (clock.now() > LIMIT_MS) throw new Error('the command has not ended after four hours of virtual time');
        if (process.getActiveResourcesInfo().some((name) => name.includes('Req'))) return void systemClock.schedule(1, turn);
        clock.fireNext();
        setImmediate(turn);
      } catch (error) {
        reject(error);
      }
    };
    setImmediate(turn);
  });
}
