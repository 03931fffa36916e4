// Refuses a client with the wrong functions before the system starts, which may take minutes.

import { workloadsWithFunctions } from '../../scenario/written-parts.ts';
import { isChecked, type ValidScenario } from '../../scenario/valid-scenario.ts';
import { ScenarioError } from '../../options/options.ts';
import { problemOfShape } from '../../workloads/checked/client-functions.ts';
import { workloadKind } from '../../workloads/registry.ts';

/**
 * Checks the clients of the checked workloads, as far as their source text tells. Each client is checked again once it exists.
 * @throws ScenarioError
 */
export async function checkClientSources(scenario: ValidScenario): Promise<void> {
  const { loads, module, basedOn = module } = scenario;
  if (basedOn === undefined || !Object.values(loads).some(({ workload }) => isChecked(workload))) return;
  for (const [load, workload] of await workloadsWithFunctions(scenario)) {
    const { checked } = workloadKind(workload.kind);
    if (checked === undefined || !('client' in workload) || typeof workload.client !== 'function') continue;
    const { readClientShapes } = await import('../../workloads/checked/client-source.ts');
    const shapes = readClientShapes(workload.client.toString(), basedOn) ?? [];
    const [first, ...others] = shapes.map((shape) => problemOfShape(shape, checked, `loads.${load}.workload.client`));
    if (first !== undefined && !others.includes(undefined)) throw new ScenarioError([first]);
  }
}
