// Adds up how long the operations of a load have taken. A wait that only concurrent operations meet, such as that for a lock or for
// a batch, is in no single operation, and makes the other costs of the load look lower. The mean also has a wait that only some
// operations meet.

import type { Interval } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Listener } from '../../load/statistics/recorder.ts';

const SECOND_MS = 1_000;

export class OperationTimes implements Listener {
  readonly #seconds: { count: number; totalMs: number }[] = [];

  ended({ outcome, sentMs, atMs, pausedMs = 0 }: Parameters<NonNullable<Listener['ended']>>[0]): void {
    if (outcome !== 'ok') return;
    const second = (this.#seconds[Math.floor(atMs / SECOND_MS)] ??= { count: 0, totalMs: 0 });
    second.count++;
    second.totalMs += atMs - sentMs - pausedMs;
  }

  /** Returns the mean time of the successes in the seconds that a period touches. Undefined if there were none. */
  meanDuring({ fromMs, toMs }: Interval): number | undefined {
    // `filter` drops the holes of the seconds without a success.
    const seconds = this.#seconds.slice(Math.floor(fromMs / SECOND_MS), Math.ceil(toMs / SECOND_MS)).filter(Boolean);
    return seconds.length === 0 ? undefined : sum(seconds, ({ totalMs }) => totalMs) / sum(seconds, ({ count }) => count);
  }
}
