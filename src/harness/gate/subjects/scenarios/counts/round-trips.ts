// Counts the statements that manage a session or a transaction. They are no queries, but each waits for the server like one.

import { quantileOf } from '../../../../../runtime/intervals.ts';
import { countLimit, limitLoop, selectLargest } from '../../../../compare/figures/count-rule.ts';
import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import type { Call } from '../../../../observe/calls/call.ts';
import type { GateCause } from '../../../../result/documents/causes.ts';
import { linkName } from '../../../../result/parts/calls.ts';
import { type RouteCounter, selectRisen } from './route-counter.ts';
import type { CountedRoute } from './counted-routes.ts';

/** Counts the round trips on each link that has such statements in HEAD. Only a rise that they explain gets a row. */
export function findRoundTripCounters({ head }: CountedRoute): RouteCounter[] {
  const links = new Map(head.requests.flatMap(({ calls }) => calls.filter(isControl)).map((call) => [linkName(call), call]));
  return [...links].map(([name, { from, to }]) => ({
    quantity: 'round trips',
    link: { from, to },
    defaultLimit: limitLoop,
    count(route) {
      const { before, after } = listRoundTrips(route, name);
      return { before: before.map(({ length }) => length), after: after.map(({ length }) => length) };
    },
    explain(change, route) {
      const { before, after } = listRoundTrips(route, name);
      const risen = selectRisen(after, change);
      if (countTypical(risen, isControl) <= countLimit('round trips', countTypical(before, isControl))) return undefined;
      return { causes: findCauses(before, risen, to) };
    },
  }));
}

function isControl({ role }: Call): boolean {
  return role === 'control';
}

/** A pool sets up a new connection in whichever request needs it, so those statements count only without a pool. */
function listRoundTrips({ base, head }: CountedRoute, link: string): Record<'before' | 'after', Call[][]> {
  const listOnLink = ({ calls }: SingleRequest): Call[] => calls.filter((call) => linkName(call) === link);
  const hasPool = base.requests.some((request) => !listOnLink(request).some(({ kind }) => kind === 'connect'));
  const select = (request: SingleRequest): Call[] => {
    const calls = listOnLink(request);
    const opened = new Set(calls.filter(({ kind }) => kind === 'connect').map(({ connection }) => connection));
    const isSetUp = (call: Call): boolean => hasPool && isControl(call) && opened.has(call.connection);
    return calls.filter((call) => call.kind !== 'connect' && call.isPipelined !== true && !isSetUp(call));
  };
  return { before: base.requests.map(select), after: head.requests.map(select) };
}

function countTypical(requests: readonly Call[][], isWanted: (call: Call) => boolean): number {
  return quantileOf(
    requests.map((calls) => calls.filter(isWanted).length),
    0.5,
  );
}

function findCauses(before: readonly Call[][], after: readonly Call[][], service: string): GateCause[] {
  const names = new Set(after.flat().map(({ name }) => name));
  const causes = [...names].map((name): GateCause => {
    const hasName = (call: Call): boolean => call.name === name;
    return {
      kind: 'statement',
      name,
      service,
      unit: 'calls',
      base: countTypical(before, hasName),
      head: countTypical(after, hasName),
    };
  });
  return selectLargest(causes);
}
