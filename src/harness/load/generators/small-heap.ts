// Keeps the heap small when a scenario has thousands of users. Their iterations live through their pauses, so they reach the old
// generation. V8 would let that garbage grow to several times the live data, which takes hundreds of MiB.

import { setFlagsFromString } from 'node:v8';
import type { ResourceLimits } from 'node:worker_threads';
import { sum } from '../../../runtime/sum.ts';
import type { ScenarioData } from '../../scenario/valid-scenario.ts';
import { executorOf } from '../../workloads/executors/registry.ts';

const MANY_USERS = 5_000;

/** The limits of a generator's thread with many users. */
export const SMALL_HEAP: ResourceLimits = { maxYoungGenerationSizeMb: 48 };

/** The users of open loops do not count, because most of them are only a reserve. */
export function hasManyUsers({ loads }: Pick<ScenarioData, 'loads'>): boolean {
  const demands = Object.values(loads).map((load) => executorOf(load).demand(load));
  return sum(demands, ({ users, ratePerSecond }) => (ratePerSecond === undefined ? users : 0)) >= MANY_USERS;
}

/** Makes V8 collect the old generation whenever it has grown by 30 %, or restores its default. This affects the whole process. */
export function setEarlyCollection(isOn: boolean): void {
  setFlagsFromString(`--heap-growing-percent=${isOn ? 30 : 0}`);
}
