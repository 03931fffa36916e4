// Reads the parts of a scenario that are no plain data from its module. A generator that needs none of them loads neither the module
// nor the code that validates scenarios.

import { ScenarioError } from '../options/options.ts';
import { executors } from '../workloads/executors/registry.ts';
import { type Workload, workloadKinds } from '../workloads/registry.ts';
import type { Scenario } from './scenario.ts';
import { hasFunctions, type ValidScenario } from './valid-scenario.ts';
import { USE_SCENARIO_FILE } from './remedies.ts';

/** Imports the scenario's module, and returns the workloads that contain functions, by load name. Throws ScenarioError. */
export async function workloadsWithFunctions(scenario: ValidScenario): Promise<ReadonlyMap<string, Workload>> {
  const names = Object.entries(scenario.loads).flatMap(([name, { workload }]) => (hasFunctions(workload) ? [name] : []));
  if (names.length === 0) return new Map();
  const { module } = scenario;
  if (module === undefined)
    throw new ScenarioError([
      `${scenario.name}: a workload with functions requires a scenario that is loaded from a file. ${USE_SCENARIO_FILE}`,
    ]);
  const { loads } = await importScenario(module);
  return new Map(
    names.map((name) => {
      const workload = loads[name]?.workload;
      if (workload?.kind !== scenario.loads[name]?.workload.kind)
        throw new ScenarioError([
          `${module}: loads.${name} has changed since the run began: do not edit the scenario during a run`,
        ]);
      return [name, workload as Workload];
    }),
  );
}

/** Imports the scenario's module, and returns the unvalidated scenario with its functions. Throws ScenarioError. */
export async function writtenScenario({ name, module }: ValidScenario): Promise<Scenario> {
  if (module === undefined)
    throw new ScenarioError([`${name}: a scenario with functions must be loaded from a file. ${USE_SCENARIO_FILE}`]);
  return importScenario(module);
}

/** Registers executors and workloads that the scenario's module exports. Throws ScenarioError. */
export async function loadOwnKinds({ name, module, loads }: ValidScenario): Promise<void> {
  if (Object.values(loads).every(({ executor, workload }) => executors.has(executor) && workloadKinds.has(workload.kind))) return;
  if (module === undefined)
    throw new ScenarioError([
      `${name}: a custom executor or workload requires a scenario that is loaded from a file. ${USE_SCENARIO_FILE}`,
    ]);
  await importScenario(module);
}

async function importScenario(module: string): Promise<Scenario> {
  return (await import('./discover.ts')).scenarioIn(module);
}
