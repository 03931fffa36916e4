// Measures how often each service makes one call in a row. A suite does not wait for each job, so a worker's calls cannot be given
// to single jobs. A streak still shows a loop, whatever the number of jobs.

import { TRAILING_MS } from '../../observe/calls/background.ts';
import { type Call, isCounted } from '../../observe/calls/call.ts';
import { callKey } from '../../result/parts/calls.ts';

export interface CallStreak extends Pick<Call, 'from' | 'to' | 'name' | 'kind'> {
  readonly length: number;
}

const MAX_STREAKS = 10_000;

export class CallStreaks {
  /** The longest streak of each call, by `callKey`. */
  readonly longest = new Map<string, CallStreak>();
  readonly #lastOfMember = new Map<string, { readonly key: string; readonly toMs: number; readonly length: number }>();

  /** @param calls sorted by start */
  add(calls: readonly Call[]): void {
    for (const call of calls) {
      // A poll goes on beside the jobs, and interrupts none of them.
      if (!isCounted(call) || call.role === 'wait') continue;
      const { from, to, name, kind, member, fromMs, toMs } = call;
      const key = callKey(call);
      const last = this.#lastOfMember.get(member);
      const length = last?.key === key && fromMs - last.toMs < TRAILING_MS ? last.length + 1 : 1;
      this.#lastOfMember.set(member, { key, toMs, length });
      const record = this.longest.get(key);
      if (record === undefined ? this.longest.size < MAX_STREAKS : length > record.length)
        this.longest.set(key, { from, to, name, kind, length });
    }
  }
}
