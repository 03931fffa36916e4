// Finds which route causes which write, from stretches in which only one request had an unknown effect.

import { sum } from '../../../runtime/sum.ts';
import type { Effect } from '../../result/parts/ledger.ts';
import type { CallAccount } from './call-account.ts';
import { createEffect, listPossibleCauses, toCause, UNITS } from './learn-effects.ts';
import type { Ledger, RouteAccount } from './ledger.ts';

/** A route must show the same number of writes this many times. */
export const SINGLES_PER_ROUTE = 2;

export interface SingleRequest {
  readonly route: RouteAccount;
  /** Has the request and the time after it. Earlier requests in it are of routes that were measured before, or that only read. */
  readonly ledger: Ledger;
}

/** Returns the writes that followed each request of a route equally often. @param singles in the order in which they were sent */
export function learnFromSingles(singles: readonly SingleRequest[]): Effect[] {
  const writes = new Map(singles.flatMap(({ ledger }) => ledger.listBackgroundWrites()).map((each) => [each.id, each]));
  return [...writes.values()].flatMap((account) =>
    UNITS.flatMap((unit) => learnEffect(account, unit, singles) ?? []).slice(0, 1),
  );
}

function learnEffect(account: CallAccount, unit: Effect['unit'], singles: readonly SingleRequest[]): Effect | undefined {
  const timesByRoute = new Map<string, number>();
  const causes = new Map<string, Effect['causes'][number]>();
  const waitsMs: number[] = [];
  for (const { route, ledger } of singles) {
    const series = ledger.accounts.find(({ id }) => id === account.id)?.[unit];
    const others = ledger.routes.filter((each) => each !== route);
    const times = (series?.total ?? 0) - sum(others, ({ id, accepted }) => accepted.total * (timesByRoute.get(id) ?? 0));
    if (times < 0 || times !== (timesByRoute.get(route.id) ?? times)) return undefined;
    timesByRoute.set(route.id, times);
    if (series === undefined || times === 0) continue;
    const isConfirmed = singles.filter((each) => each.route.id === route.id).length >= SINGLES_PER_ROUTE;
    if (!isConfirmed || !listPossibleCauses(account, ledger).includes(route)) return undefined;
    causes.set(route.id, toCause(route, times));
    waitsMs.push(series.lastMs - route.accepted.lastMs);
  }
  return causes.size === 0 ? undefined : { ...createEffect(account, unit, waitsMs), causes: [...causes.values()] };
}
