// Loads the scenarios that the gate's engine measures, with the sizes that the flags give them.

import { findSizeOverrides, type Inputs } from '../../harness/inputs/inputs.ts';
import { type LoadedInputs, loadInputs } from '../../harness/inputs/load-inputs.ts';
import type { GrowthOptions } from '../../harness/run/growth-pass.ts';
import { checkMachineFor } from '../../harness/scenario/namespace-needs.ts';
import type { ValidScenario } from '../../harness/scenario/valid-scenario.ts';
import { withOverrides } from '../../harness/scenario/validate.ts';
import { systemKind } from '../../harness/systems/registry.ts';
import { createCleanup } from '../../runtime/clean-up.ts';
import { checkGrowth } from '../options/growth-options.ts';
import type { SubjectInvocation } from './gate-options.ts';
import { windowMs } from './read-subjects.ts';

/** Disposing it removes the generated modules, and the images that the systems have shared. */
export interface LoadedSubjects extends AsyncDisposable {
  readonly inputs: Inputs;
  readonly loadedInputs: LoadedInputs;
  /** The scenarios of `loadedInputs`, resized. */
  readonly scenarios: readonly ValidScenario[];
  /** Applies --rate, --window and the other sizes to a scenario. */
  readonly resize: (scenario: ValidScenario) => ValidScenario;
}

/** @throws ExpectedError if a scenario is invalid, or cannot run on this machine */
export async function loadSubjects(
  invocation: SubjectInvocation,
  inputs: Inputs,
  growth?: GrowthOptions,
): Promise<LoadedSubjects> {
  await using opened = new AsyncDisposableStack();
  // The operations are tried on the working tree, where a server error may be the very regression that the gate should find.
  const loadedInputs = opened.use(await loadInputs(inputs, { leavesOut: 'refused', repeatsLoad: true }));
  await checkGrowth(growth, loadedInputs.scenarios);
  for (const scenario of loadedInputs.scenarios) await checkMachineFor(scenario);
  const builds = opened.use(createCleanup());
  for (const { system } of loadedInputs.scenarios) builds.use(await systemKind(system).shareBuilds?.(system));
  const size = findSizeOverrides(inputs);
  const overrides = { ...size, durationMs: windowMs(invocation) ?? size.durationMs };
  const resize = (scenario: ValidScenario): ValidScenario => withOverrides(scenario, overrides);
  const scenarios = loadedInputs.scenarios.map(resize);
  const kept = opened.move();
  return { inputs, loadedInputs, scenarios, resize, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}
