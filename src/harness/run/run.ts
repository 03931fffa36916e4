// Runs one scenario from start to result.

import { createCleanup } from '../../runtime/clean-up.ts';
import type { ScenarioResult } from '../result/schema.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { rememberScenarioSecrets } from '../scenario/variables.ts';
import type { ObservedEvidence } from './observers/observer.ts';
import { startObservers } from './observers/registry.ts';
import { type RunScenarioOptions, withRouteTable } from './run-options.ts';
import { readBackAndStop } from './steps/read-back.ts';
import { computeFigures } from './steps/compute.ts';
import { decideRun } from './steps/decide.ts';
import { launchRun } from './steps/launch.ts';
import { loadAndBreak } from './steps/measurement.ts';

/**
 * Runs a scenario. Starts and stops its system, unless it runs already.
 * @throws LaunchError if the system cannot be started; GeneratorError if the load cannot be
 * prepared
 */
export async function runScenario(scenario: ValidScenario, options: RunScenarioOptions): Promise<ScenarioResult> {
  return (await observeScenario(scenario, options)).result;
}

/** Like `runScenario`, but also resolves with the observers' evidence, which the result does not hold. */
export async function observeScenario(
  scenario: ValidScenario,
  given: RunScenarioOptions,
): Promise<{ readonly result: ScenarioResult; readonly evidence: ObservedEvidence }> {
  const options = withRouteTable(scenario, given);
  rememberScenarioSecrets(scenario);
  await using cleanup = createCleanup();
  const observers = await startObservers(scenario, options, cleanup);

  const launched = await launchRun(scenario, options, observers, cleanup);
  const measured = await loadAndBreak(launched, observers);
  const stopped = await readBackAndStop(measured, observers);
  const computed = await computeFigures(stopped, observers);
  return { result: await decideRun(computed), evidence: computed.evidence };
}
