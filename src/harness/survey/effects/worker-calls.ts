// Adds up the calls that workers have made during a survey. Totals show that jobs have changed, but not which ones or by how much.

import { largestOf } from '../../../runtime/intervals.ts';
import { plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import type { CallName } from '../../links/call-report.ts';
import { findBacklogProofMs, isActive, mayStillBalance, MIN_CALLS } from '../../observe/ledger/activity.ts';
import type { CallAccount } from '../../observe/ledger/call-account.ts';
import { type Ledger, preferWriting } from '../../observe/ledger/ledger.ts';
import type { WorkWatch } from './work-watch.ts';

export interface WorkerCalls {
  /** The calls that stopped when the requests had. `from` and `to` are services. */
  readonly calls: readonly (CallName & { readonly total: number; readonly bytes: number })[];
  /** The calls that went on: polls, heartbeats, or those of a backlog. */
  readonly ongoing: readonly (CallName & { readonly isWrite: boolean; readonly isBacklog?: true })[];
}

/** Time in which the calls of the last job stop, while those of a poll do not. */
const POLL_WATCH_MS = 2_500;
/** A call that only some jobs make has long pauses, like a rare poll. After this much silence, it is taken for a job's. */
const RECENT_MS = 2_000;

export function listWorkerCalls({ accounts, roles }: Ledger): CallAccount[] {
  return accounts.filter(({ call, sent }) => sent.total > 0 && roles.mayBeOfJob(call));
}

/** Waits until the workers are idle. Takes no time without a worker. Resolves with undefined if the links have failed. */
export async function countWorkerCalls(watch: WorkWatch, limitMs: number): Promise<WorkerCalls | undefined> {
  const { ledger, options } = watch;
  const { roles, accepted } = ledger;
  if (accepted < MIN_CALLS) return undefined;
  const listWork = (): CallAccount[] => listWorkerCalls(ledger).filter(({ id }) => !roles.timers.has(id));
  await watch.waitWhile(limitMs, (state) => {
    const { nowMs, waitedMs } = state;
    const lastWriteMs = largestOf(listWork().map(({ write, calls }) => (write === undefined ? 0 : calls.lastMs)));
    const isEarly = Math.min(waitedMs, nowMs - lastWriteMs) < POLL_WATCH_MS;
    const open =
      listWork().find((each) => mayStillBalance(each, ledger, state) || isBacklog(each, ledger, nowMs)) ??
      // The jobs of a slow load have long pauses too. Only a further call shows that one goes on without requests.
      listWork().find(({ sent }) => isActive(sent, nowMs) && sent.lastMs < nowMs - waitedMs + RECENT_MS) ??
      listWorkerCalls(ledger).find(({ sent }) => isEarly && sent.total >= MIN_CALLS && isActive(sent, nowMs));
    return open && `${open.call.from} has made ${plural(open.sent.total, 'call')} for ${plural(accepted, 'request')}`;
  });
  if (watch.isSpoiled) return undefined;
  const nowMs = options.clock.wallTime();
  const goesOn = ({ id, sent, write }: CallAccount): boolean =>
    isActive(sent, nowMs) && (write !== undefined || roles.timers.has(id) || nowMs - sent.lastMs < RECENT_MS);
  const { ongoing = [], ended = [] } = Object.groupBy(listWorkerCalls(ledger), (each) => (goesOn(each) ? 'ongoing' : 'ended'));
  return {
    calls: ended.map(({ call, sent, responseBytes }) => ({ ...call, total: sent.total, bytes: responseBytes })),
    ongoing: ongoing.map((each) => ({
      ...each.call,
      isWrite: each.write !== undefined && isActive(each.calls, nowMs),
      ...(isBacklog(each, ledger, nowMs) && { isBacklog: true as const }),
    })),
  };
}

/** Whether a write has begun with the requests, and goes on because it has not caught up with them. */
function isBacklog(account: CallAccount, ledger: Ledger, nowMs: number): boolean {
  const { id, write, calls } = account;
  if (write === undefined || ledger.roles.timers.has(id) || !isActive(calls, nowMs)) return false;
  const requests = sum(preferWriting(ledger.routes), ({ accepted }) => accepted.total);
  return calls.total < requests && findBacklogProofMs(account, ledger) !== undefined;
}
