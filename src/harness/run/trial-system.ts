// Starts a system so that flows can be tried on it, one iteration at a time. Nothing is measured or saved.

import { freshSeed } from '../../runtime/random.ts';
import { createCleanup } from '../../runtime/clean-up.ts';
import { followMovedPorts } from '../load/generators/moved-ports.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { rememberScenarioSecrets } from '../scenario/variables.ts';
import { connectSingleUser, type SingleUser } from '../survey/single-user.ts';
import type { Launched } from '../systems/system-kind.ts';
import { startSystem } from './steps/launch.ts';
import type { HandedSystem } from './started-system.ts';
import type { RunScenarioOptions } from './run-options.ts';

/** Disposing stops the system. */
export interface TrialSystem extends AsyncDisposable {
  /** host:port of a member that gets the requests by path. */
  readonly endpoint: string | undefined;
  /** The system, for a run that goes on with it. */
  readonly started: HandedSystem;
  /** Connects one user of a scenario's loads. The scenario's own system and hooks are not used. */
  connect(scenario: ValidScenario): Promise<SingleUser>;
}

/** `folder` gets the logs of the members. */
type TrialOptions = Pick<RunScenarioOptions, 'folder' | 'clock' | 'signal' | 'onStep' | 'onNote' | 'outsideGuard'>;

/** @param readsCalls whether the system gets the links that a survey needs @throws LaunchError */
export async function startTrialSystem(scenario: ValidScenario, options: TrialOptions, readsCalls = false): Promise<TrialSystem> {
  rememberScenarioSecrets(scenario);
  await using cleanup = createCleanup();
  const runOptions = { ...options, seed: freshSeed(), onProgress: () => {}, isSurveyed: readsCalls };
  const started = await startSystem({ ...scenario, readCalls: readsCalls }, options.folder, runOptions, cleanup);
  const { addresses } = started;
  const kept = cleanup.move();
  return {
    endpoint: addresses.httpEndpoints[0],
    started: { ...started, logFolder: options.folder, outsideGuard: options.outsideGuard },
    connect: (other) => connectUser(other, addresses, options),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

async function connectUser(
  scenario: ValidScenario,
  addresses: Launched['addresses'],
  options: TrialOptions,
): Promise<SingleUser> {
  await using cleanup = createCleanup();
  cleanup.use(followMovedPorts(addresses.movedPorts));
  const { playRound } = cleanup.use(await connectSingleUser(scenario, addresses, options));
  const kept = cleanup.move();
  return { playRound, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}
