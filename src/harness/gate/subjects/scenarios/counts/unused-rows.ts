// Finds a route that reads many times the rows for the same response, with a query that BASE sends only elsewhere. That is how a
// lost cache looks with the data of a test. A query that is new in HEAD is a feature, and gets the usual limits.

import { quantileOf } from '../../../../../runtime/intervals.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { areRowsUnused, limitUnusedRows } from '../../../../compare/plans/lost-bound.ts';
import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import { type Call, isCounted } from '../../../../observe/calls/call.ts';
import { callKey } from '../../../../result/parts/calls.ts';
import { planKey } from '../../../../result/plans/statement-plan.ts';
import { type RouteCounter, selectRisen } from './route-counter.ts';
import { makeTotalCounter } from './total-counters.ts';
import type { PassReading } from './counted-routes.ts';

export function makeUnusedRowsCounter(inBase: PassReading): RouteCounter {
  const rows = makeTotalCounter('rows');
  const explain: RouteCounter['explain'] = (change, route) => {
    const { base, head } = route;
    const risen = selectRisen(head.requests, change);
    const addedRows = change.head - change.base;
    if (change.head <= limitUnusedRows(change.base)) return undefined;
    if (!areRowsUnused(addedRows, findTypicalSize(base.requests), findTypicalSize(risen))) return undefined;
    const ofRoute = listKeys(base.requests);
    const known = listKeys(inBase.single);
    // A cache may have been filled before the first request that was counted.
    const isKnown = (call: Call): boolean => known.has(callKey(call)) || inBase.plans?.has(planKey(call)) === true;
    const isMoved = (call: Call): boolean => isKnown(call) && !ofRoute.has(callKey(call));
    const movedRows = risen.map(({ calls }) => sum(calls.filter(isCounted).filter(isMoved), (call) => call.rows ?? 0));
    if (change.base + quantileOf(movedRows, 0.5) <= limitUnusedRows(change.base)) return undefined;
    return { ...rows.explain(change, route), note: 'the response has not grown' };
  };
  return { ...rows, defaultLimit: limitUnusedRows, explain };
}

function listKeys(requests: readonly SingleRequest[]): Set<string> {
  return new Set(requests.flatMap(({ calls }) => calls.map(callKey)));
}

function findTypicalSize(requests: readonly SingleRequest[]): number | undefined {
  const sizes = requests.flatMap(({ responseBytes }) => responseBytes ?? []);
  return sizes.length === 0 ? undefined : quantileOf(sizes, 0.5);
}
