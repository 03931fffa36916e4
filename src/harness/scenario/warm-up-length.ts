// Limits the warm-up, so that it does not cover a whole load and leave no times to measure.

import { executorOf } from '../workloads/executors/registry.ts';
import { usesUpRows } from '../workloads/users/options.ts';
import type { ValidLoad } from './valid-scenario.ts';

/**
 * Returns the latest end of a warm-up that leaves half of every load to be measured, in milliseconds. A load with a number of
 * iterations may end at any time, so such a load allows no warm-up.
 */
export function latestWarmupEndMs(loads: readonly ValidLoad[]): number {
  return Math.min(...loads.map((load) => (isCounted(load) ? load.startTimeMs : middleMs(load))));
}

export function isCounted(load: ValidLoad): boolean {
  return executorOf(load).iterations?.(load) !== undefined || usesUpRows(load.inputs);
}

export function middleMs({ startTimeMs, durationMs }: ValidLoad): number {
  return startTimeMs + durationMs / 2;
}
