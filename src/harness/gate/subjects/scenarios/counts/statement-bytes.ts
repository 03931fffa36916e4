// Counts the bytes that a route exchanges with each database. Wider rows show in no other count.

import { sum } from '../../../../../runtime/sum.ts';
import { shortenStatement } from '../../../../../telemetry/statement-names.ts';
import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import { type Call, isCounted } from '../../../../observe/calls/call.ts';
import { linkName } from '../../../../result/parts/calls.ts';
import { type RouteCounter, selectRisen } from './route-counter.ts';
import type { CountedRoute, RouteSide } from './counted-routes.ts';

export function findStatementByteCounters(route: CountedRoute): RouteCounter[] {
  const links = new Map(route.head.requests.flatMap(listStatements).map((call) => [linkName(call), call]));
  return [...links.values()].map(({ from, to }) => {
    const listOnLink = ({ requests }: RouteSide): Call[][] =>
      requests.map((request) => listStatements(request).filter((call) => call.from === from && call.to === to));
    return {
      quantity: 'link bytes',
      link: { from, to },
      count: ({ base, head }) => ({ before: listOnLink(base).map(countBytes), after: listOnLink(head).map(countBytes) }),
      explain(change, { base, head }) {
        if (change.head < change.base) return undefined;
        return { note: `The largest rise is that of ${findWidest(listOnLink(base), selectRisen(listOnLink(head), change))}` };
      },
    };
  });
}

function listStatements({ calls }: SingleRequest): Call[] {
  return calls.filter((call) => isCounted(call) && call.kind === 'statement');
}

function countBytes(calls: readonly Call[]): number {
  return sum(calls, ({ requestBytes, responseBytes }) => requestBytes + responseBytes);
}

function findWidest(before: readonly Call[][], after: readonly Call[][]): string {
  const inBase = Map.groupBy(before.flat(), ({ name }) => name);
  const rises = [...Map.groupBy(after.flat(), ({ name }) => name)].map(([name, calls]) => ({
    name,
    bytes: countBytes(calls) / after.length - countBytes(inBase.get(name) ?? []) / before.length,
  }));
  return shortenStatement(rises.sort((a, b) => b.bytes - a.bytes)[0]?.name ?? '');
}
