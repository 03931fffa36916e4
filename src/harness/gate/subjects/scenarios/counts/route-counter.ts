// A counter reads one count from the requests of a route, or from their jobs. compare-counts.ts judges it.

import type { LimitRule, SampleChange, Samples } from '../../../../compare/figures/compare-samples.ts';
import type { CountedQuantity } from '../../../../compare/figures/count-rule.ts';
import type { Edge } from '../../../../links/call-report.ts';
import type { GateCause } from '../../../../result/documents/causes.ts';
import type { CountedRoute } from './counted-routes.ts';

export interface Explanation {
  readonly causes?: GateCause[];
  readonly note?: string;
  /** Set if something other than the code may account for the change. */
  readonly isCertain?: false;
}

/** Both functions get the route with or without its doubtful calls. */
export interface RouteCounter {
  readonly quantity: CountedQuantity;
  /** Present for the traffic of one link. */
  readonly link?: Edge;
  /** A lower limit than the usual one of the quantity. */
  readonly defaultLimit?: LimitRule;
  readonly count: (route: CountedRoute) => Samples;
  /** Finds the causes of a change. Returns undefined if the change is not what this counter looks for. */
  readonly explain: (change: SampleChange, route: CountedRoute) => Explanation | undefined;
}

/** Returns those of HEAD's requests that a change is about. */
export function selectRisen<Request>(requests: readonly Request[], { risen }: SampleChange): readonly Request[] {
  return risen === undefined ? requests : requests.filter((_, at) => risen.includes(at));
}
