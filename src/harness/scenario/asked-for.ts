// Decides whether a run may send extra requests to the system, in its store protocol or for metrics. The decision uses only the
// scenario, because probing the system would itself be an extra request.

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
