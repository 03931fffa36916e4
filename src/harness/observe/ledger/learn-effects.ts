// Finds the writes that follow accepted requests in a steady ratio.

import { medianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Effect } from '../../result/parts/ledger.ts';
import { findBacklogProofMs, isActive } from './activity.ts';
import type { CallAccount } from './call-account.ts';
import { sampleWaitsMs, traceExpected } from './job-waits.ts';
import { isReadRoute, type Ledger, type RouteAccount } from './ledger.ts';
import type { FindRecorded } from './recorded-writes.ts';

/** Rows come first, because they stay the same when a worker writes the results of several jobs at once. */
const UNITS = ['rows', 'calls'] as const;
/** With fewer requests, a count may be a multiple of theirs by chance. */
export const MIN_REQUESTS = 8;

type Ratio = Pick<Effect, 'causes' | 'isShared'>;

/** Returns the writes that have stopped, and whose total is a whole multiple of the requests of one route or of all. */
export function learnFromTotals(ledger: Ledger, nowMs: number, findRecorded?: FindRecorded): Effect[] {
  return ledger.listBackgroundWrites().flatMap((account) => {
    if (isActive(account.calls, nowMs)) return assumeBacklog(account, ledger);
    const recorded = findRecorded?.(account);
    // A job may well raise one counter twice, but it does not insert the same row twice.
    const hasRepeats =
      recorded?.committed === account.calls.total && recorded.repeats > 0 && /^(?:insert|post) /i.test(account.call.name);
    const totals = [
      ...(hasRepeats ? [['calls', recorded.distinct] as const] : []),
      ...UNITS.map((unit) => [unit, account[unit].total] as const),
      // Each job has made the write, but some have rolled it back.
      ['calls', account.calls.total + account.undone] as const,
    ];
    for (const [unit, total] of totals) {
      const ratio = findRatio(total, listPossibleCauses(account, ledger));
      if (ratio === undefined) continue;
      const waitsMs = sampleWaitsMs(traceExpected(ratio.causes, ledger), account[unit]);
      const isDistinct = recorded && (recorded.distinct === total || recorded.distinct === recorded.committed);
      return [{ ...createEffect(account, unit, waitsMs), ...ratio, ...(recorded && { isDistinct }) }];
    }
    return [];
  });
}

/** Returns the writes that followed each request of a route equally often. Each ledger has one request, and the time after it. */
export function learnFromSingles(singles: readonly Ledger[]): Effect[] {
  const accepted = singles.filter(({ routes, accepted }) => accepted === 1 && routes.length === 1);
  const byRoute = [...Map.groupBy(accepted, ({ routes }) => routes[0]?.id).values()];
  const writes = new Map(accepted.flatMap((single) => single.listBackgroundWrites()).map((each) => [each.id, each]));
  return [...writes.values()].flatMap((account) => {
    const findIn = (single: Ledger): CallAccount | undefined => single.accounts.find(({ id }) => id === account.id);
    const causing = byRoute.filter((own) => own.some((single) => (findIn(single)?.calls.total ?? 0) > 0));
    const unit = UNITS.find((each) =>
      causing.every((own) => own.length > 1 && new Set(own.map((single) => findIn(single)?.[each].total)).size === 1),
    );
    if (unit === undefined) return [];
    const causes = causing
      .flatMap((own) => own.slice(0, 1))
      .flatMap((single) => listPossibleCauses(account, single).map((route) => toCause(route, findIn(single)?.[unit].total ?? 0)));
    const waitsMs = causing
      .flat()
      .map((single) => (findIn(single)?.calls.lastMs ?? 0) - (single.routes[0]?.accepted.firstMs ?? 0));
    return causes.length < causing.length ? [] : [{ ...createEffect(account, unit, waitsMs), causes }];
  });
}

/** A service that writes after a GET keeps a cache or statistics, and has promised nothing. A worker was given a job. */
export function listPossibleCauses({ call }: CallAccount, { routes, roles }: Ledger): RouteAccount[] {
  const isWorker = roles.isWorker(call.from);
  return routes.filter((route) => route.accepted.total > 0 && (isWorker || !isReadRoute(route)));
}

/** A backlog that is too long to wait for never shows its total. */
function assumeBacklog(account: CallAccount, ledger: Ledger): Effect[] {
  const all = listPossibleCauses(account, ledger);
  const routes = all.every(isReadRoute) ? all : all.filter((route) => !isReadRoute(route));
  const causes = routes.map((route) => toCause(route, 1 / routes.length));
  const expected = traceExpected(causes, ledger);
  if (account.calls.lastMs < (findBacklogProofMs(account, ledger) ?? Infinity) || account.rows.total >= expected.total) return [];
  const effect = createEffect(account, 'rows', sampleWaitsMs(expected, account.rows));
  return [{ ...effect, causes, isAssumed: true, ...(routes.length > 1 && { isShared: true }) }];
}

function findRatio(total: number, routes: readonly RouteAccount[]): Ratio | undefined {
  const countRequests = (group: readonly RouteAccount[]): number => sum(group, ({ accepted }) => accepted.total);
  const groups = [...routes.map((route) => [route]), routes.filter((route) => !isReadRoute(route)), routes];
  const fitting = new Set(
    groups.filter((group) => countRequests(group) >= MIN_REQUESTS && total % countRequests(group) === 0).flat(),
  );
  const writing = [...fitting].filter((route) => !isReadRoute(route));
  const causes = writing.length > 0 ? writing : [...fitting];
  if (causes.length === 0) return undefined;
  return {
    causes: causes.map((route) => toCause(route, total / countRequests(causes))),
    ...(fitting.size > 1 && { isShared: true }),
  };
}

function toCause({ id, load, name }: RouteAccount, times: number): Effect['causes'][number] {
  return { id, load, name, times };
}

function createEffect(
  { id, call, write, maxBytes, shownName }: CallAccount,
  unit: Effect['unit'],
  waitsMs: readonly number[],
): Omit<Effect, 'causes'> {
  const delayMs = Math.max(0, Math.round(medianOf(waitsMs)));
  return {
    id,
    from: call.from,
    to: call.to,
    name: shownName,
    unit,
    delayMs,
    maxBytes,
    isCumulative: write?.isCumulative === true,
  };
}
