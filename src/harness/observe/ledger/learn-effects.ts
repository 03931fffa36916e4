// Finds the writes that follow accepted requests in a steady ratio.

import { posix } from 'node:path';
import { medianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Effect } from '../../result/parts/ledger.ts';
import { findBacklogProofMs, isActive, MIN_CALLS } from './activity.ts';
import type { CallAccount } from './call-account.ts';
import { followsRequests, keepsPace, sampleWaitsMs, traceExpected } from './job-waits.ts';
import { isReadRoute, type Ledger, preferWriting, type RouteAccount } from './ledger.ts';
import type { FindRecorded } from './recorded-writes.ts';

/** Rows come first, because they stay the same when a worker writes the results of several jobs at once. */
export const UNITS = ['rows', 'calls'] as const;
/** With fewer requests, a count may be a multiple of theirs by chance. */
export const MIN_REQUESTS = 8;

type Ratio = Pick<Effect, 'causes' | 'isShared'>;

/** Returns the writes that have stopped, and whose total is a whole multiple of the requests of one route or of all. */
export function learnFromTotals(ledger: Ledger, nowMs: number, findRecorded?: FindRecorded): Effect[] {
  return ledger.listBackgroundWrites().flatMap((account) => {
    if (isActive(account.calls, nowMs)) return assumeBacklog(account, ledger);
    const recorded = findRecorded?.(account);
    // A job may well raise one counter twice, but it does not insert the same row twice.
    const creates = account.sql?.verb === 'insert' || account.call.name.startsWith('POST ');
    const hasRepeats = recorded?.committed === account.calls.total && recorded.repeats > 0 && creates;
    const fit = (unit: Effect['unit'], total: number) => ({
      unit,
      total,
      ratio: findRatio(total, listPossibleCauses(account, ledger)),
    });
    const ofAttempts = fit('calls', account.attempts.total);
    const ratioOfAttempts = findRatioOfAttempts(account, ledger);
    if (ratioOfAttempts === undefined && hasTwoExplanations(account, ledger)) return [];
    const candidates = [
      ...(hasRepeats ? [fit('calls', recorded.distinct)] : []),
      { ...ofAttempts, ratio: ratioOfAttempts },
      ...UNITS.map((unit) => fit(unit, account[unit].total)),
      ofAttempts,
      { ...ofAttempts, ratio: findRatioOfRareRoute(account, ledger) },
    ];
    for (const { unit, total, ratio } of candidates) {
      if (ratio === undefined) continue;
      const waitsMs = sampleWaitsMs(traceExpected(ratio.causes, ledger), account[unit]);
      const isDistinct = recorded && (recorded.distinct === total || recorded.distinct === recorded.committed);
      return [{ ...createEffect(account, unit, waitsMs), ...ratio, ...(recorded && { isDistinct }) }];
    }
    return [];
  });
}

/**
 * Finds the routes that have made one attempt for each request, some of which were rolled back. The total of the committed writes
 * then says nothing, although it may fit another route. A job that rolls back and tries again makes more attempts than that.
 */
function findRatioOfAttempts(account: CallAccount, ledger: Ledger): Ratio | undefined {
  const { attempts, calls } = account;
  if (attempts.total === calls.total) return undefined;
  const possible = listPossibleCauses(account, ledger);
  const writing = preferWriting(possible);
  const pairs = listPairsOfAttempts(account, ledger);
  const fitting = [...possible.map((route) => [route]), ...groupSlugs(writing), ...pairs, writing].filter((group) => {
    const causes = group.map((route) => toCause(route, 1));
    const expected = traceExpected(causes, ledger);
    return expected.total === attempts.total && followsRequests(expected, attempts);
  });
  const routes = [...new Set(fitting.flat())];
  const ratio = findRatio(attempts.total, routes);
  if (ratio !== undefined || routes.length === 0 || attempts.total < MIN_REQUESTS) return ratio;
  // Several pairs fit, so their routes share the attempts.
  const times = attempts.total / sum(routes, ({ accepted }) => accepted.total);
  return { causes: routes.map((route) => toCause(route, times)), isShared: true };
}

/**
 * Whether both the attempts and the committed writes fit the requests. The jobs may then have lost some writes, or have tried
 * again. If each job tries equally often, its attempts fit anyway.
 */
function hasTwoExplanations(account: CallAccount, ledger: Ledger): boolean {
  const { attempts, calls } = account;
  if (listPairsOfAttempts(account, ledger).length > 0) return true;
  if (calls.total === 0 || attempts.total % calls.total === 0) return false;
  const routes = listPossibleCauses(account, ledger);
  const fits = (total: number): boolean =>
    findRatio(total, routes) !== undefined || total === countRequests(selectSlugs(preferWriting(routes)));
  return fits(attempts.total) && UNITS.some((unit) => fits(account[unit].total));
}

/** A route whose slugs were not learned has a small account for each of them. */
function selectSlugs(routes: readonly RouteAccount[]): RouteAccount[] {
  return routes.filter(({ accepted }) => accepted.total < MIN_REQUESTS);
}

/** Returns the accounts of slugs that differ only in the last part of their path, and so may be one route. */
function groupSlugs(routes: readonly RouteAccount[]): RouteAccount[][] {
  return [...Map.groupBy(selectSlugs(routes), ({ name }) => posix.dirname(name)).values()];
}

function countRequests(routes: readonly RouteAccount[]): number {
  return sum(routes, ({ accepted }) => accepted.total);
}

/**
 * Returns the pairs of routes whose requests add up to the attempts, if some of those were rolled back. The jobs of two routes may
 * share a write. Only unequal numbers of requests tell that from a job that always tries twice.
 */
function listPairsOfAttempts(account: CallAccount, ledger: Ledger): RouteAccount[][] {
  const { attempts, calls } = account;
  if (attempts.total === calls.total) return [];
  const writing = preferWriting(listPossibleCauses(account, ledger));
  const ofSlugs = selectSlugs(writing);
  const parts = [...writing.map((route) => [route]), ...(ofSlugs.length > 1 ? [ofSlugs] : [])];
  return parts.flatMap((one) =>
    parts
      .filter((other) => countRequests(other) > countRequests(one) && countRequests([...one, ...other]) === attempts.total)
      .map((other) => [...one, ...other]),
  );
}

/** A rare route has too few requests for its total to prove anything, so the times of a worker's writes must fit too. */
function findRatioOfRareRoute({ call, attempts }: CallAccount, ledger: Ledger): Ratio | undefined {
  if (!ledger.roles.isWorker(call.from) || ledger.accepted < MIN_REQUESTS) return undefined;
  const routes = ledger.routes.filter(({ accepted }) => accepted.total === attempts.total && keepsPace(accepted, attempts));
  return findRatio(attempts.total, routes, MIN_CALLS);
}

/** A service that writes after a GET keeps a cache or statistics, and has promised nothing. A worker was given a job. */
export function listPossibleCauses({ call }: CallAccount, { routes, roles }: Ledger): RouteAccount[] {
  const isWorker = roles.isWorker(call.from);
  return routes.filter((route) => route.accepted.total > 0 && (isWorker || !isReadRoute(route)));
}

/** A backlog that is too long to wait for never shows its total. */
function assumeBacklog(account: CallAccount, ledger: Ledger): Effect[] {
  const routes = preferWriting(listPossibleCauses(account, ledger));
  const causes = routes.map((route) => toCause(route, 1 / routes.length));
  const expected = traceExpected(causes, ledger);
  if (account.calls.lastMs < (findBacklogProofMs(account, ledger) ?? Infinity) || account.rows.total >= expected.total) return [];
  const effect = createEffect(account, 'rows', sampleWaitsMs(expected, account.rows));
  return [{ ...effect, causes, isAssumed: true, ...(routes.length > 1 && { isShared: true }) }];
}

function findRatio(total: number, routes: readonly RouteAccount[], minRequests = MIN_REQUESTS): Ratio | undefined {
  const groups = [...routes.map((route) => [route]), routes.filter((route) => !isReadRoute(route)), routes];
  const fitting = new Set(
    groups.filter((group) => countRequests(group) >= minRequests && total % countRequests(group) === 0).flat(),
  );
  const causes = preferWriting([...fitting]);
  if (causes.length === 0) return undefined;
  return {
    causes: causes.map((route) => toCause(route, total / countRequests(causes))),
    ...(fitting.size > 1 && { isShared: true }),
  };
}

export function toCause({ id, load, name }: RouteAccount, times: number): Effect['causes'][number] {
  return { id, load, name, times };
}

export function createEffect(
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
