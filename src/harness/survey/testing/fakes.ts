// Stands in for the links, the sender and the reading of a survey, in virtual time.

import { vi } from 'vitest';
import { settle, VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { ObservedCall } from '../../links/call-report.ts';
import { RouteNames } from '../../links/route-names.ts';
import type { SingleRequest } from '../../observe/calls/attribution.ts';
import { requestAt, TO_DB } from '../../observe/calls/testing/builders.ts';
import { createReport } from '../../observe/ledger/testing/jobs.ts';
import { makeLedger, writesAt } from '../../observe/ledger/testing/timed-ledger.ts';
import { WorkWatch } from '../effects/work-watch.ts';
import type { SurveyReading } from '../survey.ts';

export function makeReading(single: readonly SingleRequest[], more: Partial<SurveyReading> = {}): SurveyReading {
  return {
    rounds: 3,
    warmUp: [],
    sent: single,
    single,
    isTruncated: false,
    hasLinks: true,
    links: [TO_DB],
    unread: [],
    gaps: [],
    ...more,
  };
}

/** Fires timers until none is left, so that the clock then shows when the work ended. */
export async function runTimers<T>(clock: VirtualClock, work: Promise<T>): Promise<T> {
  work.catch(() => {});
  for (await settle(); clock.pendingTimers > 0; await settle()) {
    if (clock.now() > 3_600_000) throw new Error('the work did not end within an hour of virtual time');
    clock.fireNext();
  }
  return work;
}

/** Returns links that report each call once it has ended, and a watch that hears them. The clock begins at 0. */
export function fakeSystem(calls: readonly ObservedCall[] = [], earlierRequests = {}) {
  const clock = new VirtualClock();
  const interrupt = new AbortController();
  const progress: string[] = [];
  let pending = [...calls];
  const links = {
    routeNames: new RouteNames(),
    serviceOf: String,
    hasLinks: true,
    unreadLinks: [],
    gaps: [],
    async read() {
      const report = createReport(pending.filter(({ endMs }) => endMs <= clock.now()));
      pending = pending.filter(({ endMs }) => endMs > clock.now());
      watch.addReport(report);
      return report;
    },
    describeRequest(request: SingleRequest) {
      watch.addRequest(request, 0, () => 'api');
      return request;
    },
  };
  const options = { links, clock, signal: interrupt.signal, onProgress: (text: string) => progress.push(text) };
  const watch = new WorkWatch(options);
  watch.ledger = makeLedger(earlierRequests);

  /** Simulated requests take no time. @param jobs for each route, the times from a request to the writes of its job */
  function createSender(jobs: Readonly<Record<string, readonly number[]>>) {
    const names = Object.keys(jobs);
    const sentMs: number[] = [];
    const step = vi.fn<() => Promise<object>>(async () => {
      const name = names[sentMs.length % names.length];
      sentMs.push(clock.now());
      pending.push(...writesAt(jobs[name].map((ms) => clock.now() + ms)));
      return { requests: [requestAt(clock.now(), clock.now(), { name })], failures: [], isRoundOver: name === names.at(-1) };
    });
    return { step, cancel: vi.fn<() => void>(), sentMs };
  }
  return { ...options, watch, interrupt, progress, createSender };
}
