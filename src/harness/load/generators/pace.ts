// Adapts a generator to the rate of its schedule.

import { sum } from '../../../runtime/sum.ts';
import type { ValidLoad, ValidScenario } from '../../scenario/valid-scenario.ts';
import { executorOf } from '../../workloads/executors/registry.ts';
import type { Share } from '../../workloads/executors/share.ts';
import { workloadKind } from '../../workloads/registry.ts';

/** Operations a second of one generator, above which a load is fast. */
const FAST_RATE = 10_000;

/** Arrivals of a light load start together only if they are closer than this. */
const LIGHT_WAIT_MS = 0.1;
/**
 * Waking a thread costs as much CPU time as a request, for the generator and for a server on its machine. So a fast load starts
 * the arrivals of this much time together. Their wait counts as response time.
 */
const FAST_WAIT_MS = 0.4;

export interface Pace {
  /** Shortest time for which the generator sleeps between arrivals. */
  readonly shortestWaitMs: number;
  /** Whether the generator must compile its code for HTTP requests before the schedule begins. */
  readonly needsRehearsal: boolean;
}

/** Returns undefined if no load has an arrival rate. */
export function choosePace({ loads }: Pick<ValidScenario, 'loads'>, share: Share): Pace | undefined {
  const rateOf = (load: ValidLoad): number | undefined => executorOf(load).demand(load).ratePerSecond;
  const open = Object.values(loads).filter((load) => rateOf(load) !== undefined);
  if (open.length === 0) return undefined;
  const isFast = (some: readonly ValidLoad[]): boolean => sum(some, (load) => rateOf(load) ?? 0) / share.of > FAST_RATE;
  // A ramp is light for a part of its time. That part needs the precision, and compiles the code.
  const constant = open.filter((load) => executorOf(load).isRamp !== true);
  return {
    shortestWaitMs: isFast(constant) ? FAST_WAIT_MS : LIGHT_WAIT_MS,
    needsRehearsal: isFast(constant.filter(({ workload }) => workloadKind(workload.kind).isRehearsed === true)),
  };
}
