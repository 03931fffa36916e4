// Counts the calls that workers make for each accepted request of a survey.

import { largestOf } from '../../../runtime/intervals.ts';
import { plural } from '../../../runtime/numbers.ts';
import type { CallName } from '../../links/call-report.ts';
import { isActive, mayStillBalance, MIN_CALLS } from '../../observe/ledger/activity.ts';
import type { CallAccount } from '../../observe/ledger/call-account.ts';
import { findTimeOf } from '../../observe/ledger/job-waits.ts';
import { isReadRoute } from '../../observe/ledger/ledger.ts';
import type { WorkWatch } from './work-watch.ts';

export interface WorkerCalls {
  /** The accepted requests of the most frequent route that may cause jobs. */
  readonly requests: number;
  /** The calls that stopped when the requests had. `from` and `to` are services. */
  readonly calls: readonly (CallName & { readonly perRequest: number })[];
  /** The calls that went on: polls, heartbeats, or those of a backlog. */
  readonly ongoing: readonly (CallName & { readonly isWrite: boolean })[];
}

/** Time in which the calls of the last job stop, while those of a poll do not. */
const POLL_WATCH_MS = 2_500;

/** Waits until the workers are idle. Takes no time without a worker. Resolves with undefined if the links have failed. */
export async function countWorkerCalls(watch: WorkWatch, limitMs: number): Promise<WorkerCalls | undefined> {
  const { ledger, options } = watch;
  const { roles, routes } = ledger;
  const writing = routes.filter((route) => !isReadRoute(route) && route.accepted.total >= MIN_CALLS);
  const [busiest] = (writing.length > 0 ? writing : routes).toSorted((a, b) => b.accepted.total - a.accepted.total);
  const requests = busiest?.accepted.total ?? 0;
  if (busiest === undefined || requests < MIN_CALLS) return undefined;
  // A worker that starts late reads its schema during the first requests, and never again.
  const lateMs = findTimeOf(busiest.accepted, 0.9 * requests);
  const listCalls = (): CallAccount[] =>
    ledger.accounts.filter(({ call, sent }) => sent.lastMs >= lateMs && roles.isWorker(call.from));
  const listWork = (): CallAccount[] => listCalls().filter(({ id }) => !roles.timers.has(id));
  await watch.waitWhile(limitMs, (state) => {
    const { nowMs, waitedMs } = state;
    const lastWriteMs = largestOf(listWork().map(({ write, calls }) => (write === undefined ? 0 : calls.lastMs)));
    const isEarly = Math.min(waitedMs, nowMs - lastWriteMs) < POLL_WATCH_MS;
    const open =
      listWork().find((each) => mayStillBalance(each, ledger, state)) ??
      listCalls().find(({ sent }) => isEarly && sent.total >= MIN_CALLS && isActive(sent, nowMs));
    return open && `${open.call.from} has made ${plural(open.sent.total, 'call')} for ${plural(requests, 'request')}`;
  });
  if (watch.isSpoiled) return undefined;
  const nowMs = options.clock.wallTime();
  const { ongoing = [], ended = [] } = Object.groupBy(listCalls(), ({ sent }) => (isActive(sent, nowMs) ? 'ongoing' : 'ended'));
  return {
    requests,
    calls: ended
      .map(({ call, shownName, sent }) => ({ ...call, name: shownName, perRequest: Math.round(sent.total / requests) }))
      .filter(({ perRequest }) => perRequest > 0),
    ongoing: ongoing.map(({ call, shownName, write, calls }) => ({
      ...call,
      name: shownName,
      isWrite: write !== undefined && isActive(calls, nowMs),
    })),
  };
}
