// The loads of --url have the same rate. If they all sent at the same instants, a quick route would wait for the slow ones even on
// an idle system, and would get slower with them.

import { isUrlLoad } from '../../result/shown-names.ts';

/** Spreads the loads of --url evenly over the gap between two arrivals. Returns each one's share of that gap. */
export function chooseArrivalOffsets(loads: readonly string[]): Map<string, number> {
  return new Map(loads.filter(isUrlLoad).map((load, at, all) => [load, at / all.length]));
}
