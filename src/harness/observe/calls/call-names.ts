// Replaces the values in the names of collected calls, before anything shows or stores them.

import { looksUnusual } from '../../../runtime/random-text.ts';
import { type CallFigures, callKey } from '../../result/parts/calls.ts';
import { isRoute, type RouteNames, settleBetweenSystems } from '../../links/route-names.ts';
import type { Call, Traffic } from './call.ts';
import { renameReading, type SurveyedRequests } from './request-names.ts';

/** A route is shown during the load after this many reports without a new route beside it. */
const STEADY_REPORTS = 2;

export function nameTraffic(traffic: Traffic, names: RouteNames): Traffic {
  const rename = names.settle(traffic.calls.filter(({ name }) => isRoute(name)).map(({ to, name }) => [to, name]));
  return { ...traffic, calls: traffic.calls.map((call) => renameCall(call, rename)) };
}

/** Like `nameTraffic`, for calls that have been given to their requests. */
export function nameRequestCalls<Reading extends SurveyedRequests>(reading: Reading, names: RouteNames): Reading {
  return renameCalls(reading, names.settle(listRoutes(reading)));
}

type Rename = (to: string, route: string) => string;

/** Gives the calls of two systems the same names: a value that either one has shown is a value in both. */
export function shareRouteNames<Reading extends SurveyedRequests>(
  base: Reading,
  head: Reading,
  learned: readonly (RouteNames | undefined)[],
): Record<'base' | 'head', Reading> {
  let sides = { base: renameReading(base), head: renameReading(head) };
  const apply = (rename: Rename): void => {
    sides = { base: renameCalls(sides.base, rename), head: renameCalls(sides.head, rename) };
  };
  for (const names of learned) if (names !== undefined) apply(names.settle([sides.base, sides.head].flatMap(listRoutes)));
  apply(settleBetweenSystems(listRoutes(sides.base), listRoutes(sides.head)));
  return sides;
}

function listRoutes({ single }: SurveyedRequests): [to: string, route: string][] {
  return single.flatMap(({ calls }) => calls.filter(({ name }) => isRoute(name))).map(({ to, name }) => [to, name]);
}

function renameCalls<Reading extends SurveyedRequests>(reading: Reading, rename: Rename): Reading {
  return {
    ...reading,
    single: reading.single.map((each) => ({
      ...each,
      calls: each.calls.map((call) => renameCall(call, rename)),
      doubtful: each.doubtful.map((call) => renameCall(call, rename)),
    })),
  };
}

function renameCall(call: Call, rename: Rename): Call {
  return isRoute(call.name) ? { ...call, name: rename(call.to, call.name) } : call;
}

/** Whether a route was called so rarely that its path may hold the token of a single request. */
export function isRareRoute({ name, calls }: CallFigures): boolean {
  return isRoute(name) && calls <= STEADY_REPORTS;
}

/** Chooses the totals that metrics show during the load. A label cannot be taken back, so a route that may hold a value must wait. */
export class LiveRoutes {
  readonly #names: RouteNames;
  readonly #states = new Map<string, { readonly alternatives: number; readonly calls: number; readonly steady: number }>();

  constructor(names: RouteNames) {
    this.#names = names;
  }

  /** Call this after each report. Only reports in which a route was called again count for it. */
  update(totals: readonly CallFigures[]): void {
    for (const each of totals) {
      const before = this.#states.get(callKey(each));
      if (this.isShown(each) || before?.calls === each.calls || each.name.split('/').slice(1).some(looksUnusual)) continue;
      const alternatives = this.#names.countAlternatives(each.to, each.name);
      const steady = before?.alternatives === alternatives ? before.steady + 1 : 0;
      this.#states.set(callKey(each), { alternatives, calls: each.calls, steady });
    }
  }

  isShown(figures: CallFigures): boolean {
    return !isRoute(figures.name) || (this.#states.get(callKey(figures))?.steady ?? 0) >= STEADY_REPORTS;
  }
}
