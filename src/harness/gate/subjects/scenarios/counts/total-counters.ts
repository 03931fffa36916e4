// Counts all statements, calls, rows and response bytes of each request.

import { findCountCauses } from '../../../../compare/figures/count-rule.ts';
import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import { REQUEST_COUNTS, summariseRoute } from '../../../../observe/calls/route-calls.ts';
import { type RouteCounter, selectRisen } from './route-counter.ts';

export function makeTotalCounter(quantity: keyof typeof REQUEST_COUNTS): RouteCounter {
  const valueOf = REQUEST_COUNTS[quantity];
  const listValues = (requests: readonly SingleRequest[]): number[] => requests.flatMap((request) => valueOf(request) ?? []);
  return {
    quantity,
    count: ({ base, head }) => ({ before: listValues(base.requests), after: listValues(head.requests) }),
    explain(change, { base, head }) {
      const measured = head.requests.filter((request) => valueOf(request) !== undefined);
      // The costly requests of HEAD are set against those of BASE, so that a branch of both commits is not blamed.
      const alike = change.risen === undefined ? base.requests : base.requests.filter((each) => valueOf(each) === change.base);
      const direction = Math.sign(change.head - change.base);
      return {
        causes: findCountCauses(summariseRoute(alike), summariseRoute(selectRisen(measured, change)), quantity, direction),
      };
    },
  };
}
