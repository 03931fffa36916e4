// Decides what a run may ask of a system besides its scheduled requests. Only the scenario says so:
// a probe would itself be a request that nobody scheduled.

import { keepsData, type ValidScenario } from './valid-scenario.ts';
import { factsOf } from '../systems/registry.ts';
import type { AskedFor } from '../systems/system-kind.ts';

export function askedFor({ system, loads, thresholds }: ValidScenario): AskedFor {
  const { store } = factsOf(system);
  const isUsed = Object.values(loads).some(({ workload }) => keepsData(workload));
  return {
    protocol: store !== undefined && (isUsed || store.isAssumed !== true),
    metrics: thresholds.some(({ selector }) => selector.name === 'metric'),
  };
}
