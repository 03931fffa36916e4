// Remembers the calls of the last seconds, by which the turns of a test suite tell whether a request still causes work.

import type { Interval } from '../../../runtime/intervals.ts';
import type { CallReport, Edge } from '../../links/call-report.ts';
import { selectReached } from '../../observe/calls/reach.ts';
import { callKey, linkName } from '../../result/parts/calls.ts';

export interface RecentCall extends Interval, Edge {
  readonly key: string;
}

const KEPT_MS = 3_000;
const MAX_BACKGROUND_CALLS = 5_000;

export class RecentCalls {
  readonly #serviceOf: (member: string) => string;
  readonly #background = new Set<string>();
  #calls: RecentCall[] = [];

  constructor(serviceOf: (member: string) => string) {
    this.#serviceOf = serviceOf;
  }

  /** Whether the system has made this call without any request. */
  readonly isBackground = (key: string): boolean => this.#background.has(key);

  add({ calls, unreadTraffic = [] }: CallReport, nowMs: number): void {
    const toEdge = ({ from, to }: Edge): Edge => ({ from: this.#serviceOf(from), to: this.#serviceOf(to) });
    this.#calls = this.#calls.filter(({ toMs }) => toMs > nowMs - KEPT_MS);
    for (const call of calls) {
      const edge = toEdge(call);
      if (call.role === undefined)
        this.#calls.push({ ...edge, key: callKey({ ...edge, name: call.name }), fromMs: call.startMs, toMs: call.endMs });
    }
    for (const step of unreadTraffic)
      this.#calls.push({ ...toEdge(step), key: linkName(toEdge(step)), fromMs: step.atMs, toMs: step.atMs });
  }

  /** Returns the calls that a request may have caused since it was sent. */
  listSince(sentMs: number, service: string | undefined): readonly RecentCall[] {
    const since = this.#calls.filter(({ fromMs }) => fromMs >= sentMs);
    return selectReached(service, since).filter(({ key }) => !this.isBackground(key));
  }

  /** Call this if no request has been at work since that time. */
  learnIdle(sinceMs: number): void {
    for (const { key, fromMs } of this.#calls)
      if (fromMs > sinceMs && this.#background.size < MAX_BACKGROUND_CALLS) this.#background.add(key);
  }
}
