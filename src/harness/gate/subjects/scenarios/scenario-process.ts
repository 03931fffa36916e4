// Runs a scenario in a child process if the scenario needs Linux namespaces. The gate itself stays outside the namespaces,
// because it installs packages and may run other scenarios.

import { known } from '../../../../runtime/assert.ts';
import { confineToTree, shareWithTree } from '../../../../runtime/tree-programs.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { CHILD_PROGRAM, type PassOrder } from '../../../run/child-order.ts';
import { startChildRun } from '../../../run/child-run.ts';
import { runScenario } from '../../../run/run.ts';
import type { RunScenarioOptions } from '../../../run/run-options.ts';
import { namespaceNeeds } from '../../../scenario/namespace-needs.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { inNamespaces, isInside } from '../../../systems/namespaces/namespaces.ts';
import { LaunchError } from '../../../systems/running-system.ts';

export interface SideOptions extends RunScenarioOptions {
  /** Path of the module that defines the system. Default: the scenario's module. */
  readonly systemFile?: string | undefined;
}

/** The parts of a scenario that the gate may have changed. The child loads the rest again, because functions cannot be sent. */
const CHANGED_PARTS = [
  'loads',
  'warmupMs',
  'totalDurationMs',
  'generators',
  'faults',
  'nemesis',
  'recoveryMs',
  'thresholds',
  'readCalls',
  'pinsUsers',
] as const;
/** The options that are plain data. */
const SENT_OPTIONS = [
  'folder',
  'seed',
  'drawStream',
  'systemFolder',
  'traces',
  'profiles',
  'program',
  'singleOperations',
  'isForCosts',
  'earlyRecovery',
  'systemId',
  'checkTimeLimitMs',
] as const;

/** Like `runScenario`. A scenario in namespaces reports no progress. @throws LaunchError */
export async function runWhereNeeded(scenario: ValidScenario, options: SideOptions): Promise<ScenarioResult> {
  const needs = namespaceNeeds(scenario);
  if (needs.every(isInside)) return runScenario(scenario, options);
  const { folder, signal, systemFolder } = options;
  const { hooks } = scenario;
  const module = known(scenario.module, 'the gate plays only scenarios that are modules');
  const order: PassOrder = {
    kind: 'pass',
    scenario: module,
    changed: { ...pick(scenario, CHANGED_PARTS), ...(hooks && { hooks }) },
    systemFile: options.systemFile ?? module,
    learned: options.routeTable?.learned,
    options: pick(options, SENT_OPTIONS),
  };
  // The module is an argument, so that `inNamespaces` can see whether it lies in /dev/shm.
  const command = inNamespaces(needs, [process.execPath, ...process.execArgv, CHILD_PROGRAM, module]);
  const child = { command, cwd: process.cwd(), env: process.env, isService: true, servesOtherUsers: true };
  if (systemFolder !== undefined) await shareWithTree(systemFolder, []);
  const run = await startChildRun<ScenarioResult>({
    ...(systemFolder === undefined ? { command } : confineToTree(systemFolder, child)),
    // The child's writes to the usual temporary folder are private.
    parentFolder: folder,
    order,
    stdout: 'inherit',
    stderr: 'inherit',
    detached: true,
    signal,
    killOnExit: true,
  }).outcome;
  if (run.problem !== undefined) throw new LaunchError(run.problem);
  return run.result;
}

function pick<Whole, Key extends keyof Whole>(whole: Whole, keys: readonly Key[]): Pick<Whole, Key> {
  return Object.fromEntries(keys.map((key) => [key, whole[key]])) as Pick<Whole, Key>;
}
