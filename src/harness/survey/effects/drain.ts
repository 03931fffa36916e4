// Decides how long to wait for background work after the last request.

import { formatCount, plural } from '../../../runtime/numbers.ts';
import {
  findBacklogProofMs,
  isActive,
  mayStillBalance,
  MIN_CALLS,
  predictMs,
  type WaitState,
} from '../../observe/ledger/activity.ts';
import { type Balance, balanceEffects } from '../../observe/ledger/balance.ts';
import type { CallAccount } from '../../observe/ledger/call-account.ts';
import { learnFromTotals, listPossibleCauses } from '../../observe/ledger/learn-effects.ts';
import { listUnprovenWrites } from '../../observe/ledger/ledger-result.ts';
import type { Ledger } from '../../observe/ledger/ledger.ts';
import type { FindRecorded } from '../../observe/ledger/recorded-writes.ts';
import type { Effect } from '../../result/parts/ledger.ts';
import { DRAIN_TIMEOUT_MS } from '../../scenario/background-options.ts';

/** Without a fault, no job waits for a lease, so the wait ends after this much silence. */
const HEALTHY_SILENCE_MS = 5_000;
/** A worker is watched for this long before its backlog counts as too long to wait for. */
const MIN_WATCH_MS = 6_500;
/** The first jobs of a worker load its code and fill its caches. Those of a Django worker were seen to take 2 s. */
const COLD_JOB_MS = 3_000;

export interface DrainPlan {
  readonly effects: readonly Effect[];
  readonly hasFaults: boolean;
  /** The services that a fault has stopped. Their jobs may run again when a lease ends, long after the ledger has balanced. */
  readonly stopped: ReadonlySet<string>;
  /** Whether all members of a service have ended for good. */
  readonly isGone: (service: string) => boolean;
  /** Open work is awaited for at least this long, because a threshold asks about that time. */
  readonly minWaitMs: number;
  readonly findRecorded?: FindRecorded | undefined;
}

/** Says how far the known effects are. Returns undefined if a longer wait would tell nothing. */
export function describeOpenEffects(ledger: Ledger, plan: DrainPlan, state: WaitState): string | undefined {
  const open = balanceEffects(plan.effects, ledger, plan.findRecorded).find((each) => isOpen(each, plan, state));
  if (open === undefined) return undefined;
  const counts = `${open.effect.from} has done ${formatCount(open.done)} of ${plural(open.expected, 'write')}`;
  return open.done < open.expected ? counts : `${counts}, and may repeat some`;
}

/** Does the same for the writes whose ratio is not known yet. */
export function describeOpenWrites(
  ledger: Ledger,
  { effects: known, minWaitMs }: Pick<DrainPlan, 'effects' | 'minWaitMs'>,
  state: WaitState,
): string | undefined {
  const mayBeBehind = (account: CallAccount): boolean => {
    const proofMs = findBacklogProofMs(account, ledger);
    return (
      proofMs !== undefined &&
      isActive(account.calls, state.nowMs) &&
      (account.calls.lastMs < proofMs || state.waitedMs <= minWaitMs)
    );
  };
  // A threshold asks about all work. The total of a rare or partly lost write can be judged only when that write has stopped.
  const isAskedFor = ({ calls }: CallAccount): boolean =>
    minWaitMs > 0 && state.waitedMs < MIN_WATCH_MS && isActive(calls, state.nowMs);
  const open = ledger
    .listBackgroundWrites()
    .filter((each) => !known.some(({ id }) => id === each.id) && listPossibleCauses(each, ledger).length > 0)
    .find((each) => mayStillBalance(each, ledger, state) || mayBeBehind(each) || isAskedFor(each));
  if (open === undefined) return known.length === 0 ? describeColdWorker(ledger, state) : undefined;
  return describeTotals(open, ledger);
}

/**
 * Does the same for a load with faults whose effects are not known. Only a whole ratio shows that no job is lost, and an interrupted
 * job may complete that ratio, or spoil it, when its lease ends.
 */
export function describeUnprovenWrites(ledger: Ledger, plan: DrainPlan, state: WaitState): string | undefined {
  const effects = learnFromTotals(ledger, state.nowMs).filter(({ isAssumed }) => isAssumed !== true);
  const open = listUnprovenWrites(ledger, effects, state.nowMs).find(({ call }) => !plan.isGone(call.from));
  return open === undefined ? describeOpenEffects(ledger, { ...plan, effects }, state) : describeTotals(open, ledger);
}

function describeTotals({ call, calls }: CallAccount, { accepted }: Ledger): string {
  return `${call.from} has made ${plural(calls.total, 'write')} for ${plural(accepted, 'request')}`;
}

/** Names a worker that has only just begun to write, so that it has shown no rate yet. */
function describeColdWorker({ accounts, roles, accepted }: Ledger, { nowMs, waitedMs }: WaitState): string | undefined {
  if (accepted < MIN_CALLS || waitedMs >= MIN_WATCH_MS) return undefined;
  const writes = accounts.filter(
    ({ id, call, write }) => write !== undefined && !roles.timers.has(id) && roles.isWorker(call.from),
  );
  const cold = [...Map.groupBy(writes, ({ call }) => call.from)].find(
    ([, own]) =>
      own.every(({ calls }) => calls.total < accepted) &&
      own.some(({ sent }) => sent.total <= MIN_CALLS && nowMs - sent.lastMs < COLD_JOB_MS),
  );
  return cold && `${cold[0]} has only just begun to write`;
}

function isOpen(
  balance: Balance,
  { hasFaults, stopped, isGone, minWaitMs }: DrainPlan,
  { nowMs, waitedMs, limitMs }: WaitState,
): boolean {
  const { effect, expected, done, twice, series, repeats } = balance;
  const mayRepeat = twice === 0 && stopped.has(effect.from) && waitedMs < DRAIN_TIMEOUT_MS.afterFault;
  if (done >= expected) return repeats === 'harmful' && (isActive(series, nowMs) || mayRepeat);
  if (waitedMs <= Math.max(minWaitMs, effect.delayMs)) return true;
  if (isActive(series, nowMs))
    return waitedMs < MIN_WATCH_MS || predictMs(series, expected - done, nowMs) < 2 * (limitMs - waitedMs);
  return (hasFaults && !isGone(effect.from)) || Math.min(waitedMs, nowMs - series.lastMs) < HEALTHY_SILENCE_MS + effect.delayMs;
}
