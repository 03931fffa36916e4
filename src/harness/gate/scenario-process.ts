// Plays a scenario that needs namespaces in a process of its own. The gate itself stays outside,
// because it installs packages and may play other scenarios.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { known } from '../../runtime/assert.ts';
import { entryPoint } from '../../runtime/entry-point.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { type RunScenarioOptions, runScenario } from '../run/run.ts';
import { namespaceNeeds } from '../scenario/namespace-needs.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { inNamespaces, isInside } from '../systems/namespaces/namespaces.ts';
import { LaunchError } from '../systems/running-system.ts';
import type { Order, Outcome } from './scenario-program.ts';

export interface SideOptions extends RunScenarioOptions {
  /** The module that has the system. Default: that of the scenario. */
  readonly systemFile?: string | undefined;
}

/** Like `runScenario`. A scenario in namespaces reports no progress. */
export async function runWhereNeeded(scenario: ValidScenario, options: SideOptions): Promise<ScenarioResult> {
  const needs = namespaceNeeds(scenario);
  if (needs.every(isInside)) return runScenario(scenario, options);
  const { folder, seed, signal, systemFolder, systemFile, traces } = options;
  const { loads, warmupMs, totalDurationMs, generators } = scenario;
  const module = known(scenario.module, 'the gate plays only scenarios that are modules');
  const source = fileURLToPath(entryPoint(new URL('./scenario-program.ts', import.meta.url), import.meta.url));
  const [program, ...args] = inNamespaces(needs, [process.execPath, ...process.execArgv, source, module]);
  // Detached, because the gate decides what Ctrl-C stops.
  const child = spawn(program, args, {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    serialization: 'advanced',
    detached: true,
  });
  let outcome: Outcome | undefined;
  child.once('message', (message) => (outcome = message as Outcome));
  const changed = { loads, warmupMs, totalDurationMs, generators };
  child.send(
    { changed, systemFile: systemFile ?? module, options: { folder, seed, systemFolder, traces } } satisfies Order,
    () => {},
  );
  const interrupt = (): void => void child.kill('SIGTERM');
  signal.addEventListener('abort', interrupt);
  await once(child, 'close').finally(() => signal.removeEventListener('abort', interrupt));
  if (outcome !== undefined && 'result' in outcome) return outcome.result;
  throw new LaunchError(
    outcome?.problem ?? `the scenario's process ended with ${child.signalCode ?? `exit code ${child.exitCode}`}`,
  );
}
