// Chooses the rate of a flow if the user gives none.

import { USUAL_RATE } from '../../harness/explore/resilience/variant.ts';

/** A long flow starts less often than `USUAL_RATE`, so that it sends about this many requests a second. */
const FLOW_REQUEST_RATE = 60;
export const MIN_FLOW_RATE = 3;
/** Share of the time for which the flow may keep a server with one thread busy. */
const MAX_UTILIZATION = 0.5;
const LOWEST_RATE = 0.25;
/** There are few steps, so that two runs usually get the same rate. */
const LOWER_RATES = [5, MIN_FLOW_RATE, 2, 1, 0.5];

/**
 * Returns iterations per second.
 * @param requests the requests of one iteration
 * @param iterationMs the time of one iteration on an idle system, if it is known
 */
export function chooseFlowRate(requests: number, iterationMs = 0): number {
  const usual = Math.max(MIN_FLOW_RATE, Math.min(USUAL_RATE, Math.round(FLOW_REQUEST_RATE / requests)));
  return [usual, ...LOWER_RATES].find((rate) => (rate * iterationMs) / 1_000 <= MAX_UTILIZATION) ?? LOWEST_RATE;
}
