// Starts a system so that flows can be tried on it, one iteration at a time. Nothing is measured or saved.

import { known } from '../../runtime/assert.ts';
import { freshSeed, Random } from '../../runtime/random.ts';
import { abortable } from '../../runtime/wait.ts';
import { createCleanup } from '../../runtime/clean-up.ts';
import { connectDrivers } from '../load/generators/connect.ts';
import { followMovedPorts } from '../load/generators/moved-ports.ts';
import { planOf } from '../load/users/plan.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { rememberScenarioSecrets } from '../scenario/variables.ts';
import type { Launched } from '../systems/system-kind.ts';
import type { Measures } from '../workloads/measures.ts';
import { startSystem } from './steps/launch.ts';
import type { HandedSystem } from './started-system.ts';
import type { RunScenarioOptions } from './run-options.ts';

export interface TrialFailure {
  readonly code?: string | undefined;
  readonly message?: string | undefined;
}

export interface TrialIteration {
  readonly requests: readonly {
    readonly name: string;
    readonly durationMs: number;
    readonly failure: TrialFailure | undefined;
  }[];
  /** The failure of the iteration as a whole. */
  readonly failure: TrialFailure | undefined;
}

export interface TrialUser extends AsyncDisposable {
  readonly iterate: () => Promise<TrialIteration>;
}

/** Disposing stops the system. */
export interface TrialSystem extends AsyncDisposable {
  /** host:port of a member that gets the requests by path. */
  readonly endpoint: string | undefined;
  /** The system, for a run that goes on with it. */
  readonly started: HandedSystem;
  /** Connects one user of a scenario's first load. The scenario's own system and hooks are not used. */
  connect(scenario: ValidScenario): Promise<TrialUser>;
}

/** `folder` gets the logs of the members. */
type TrialOptions = Pick<RunScenarioOptions, 'folder' | 'clock' | 'signal' | 'onStep' | 'onNote'>;

/** @param readsCalls whether the system gets the links that a survey needs @throws LaunchError */
export async function startTrialSystem(scenario: ValidScenario, options: TrialOptions, readsCalls = false): Promise<TrialSystem> {
  rememberScenarioSecrets(scenario);
  await using cleanup = createCleanup();
  const runOptions = { ...options, seed: freshSeed(), onProgress: () => {} };
  const started = await startSystem({ ...scenario, readCalls: readsCalls }, options.folder, runOptions, cleanup);
  const { addresses } = started;
  const kept = cleanup.move();
  return {
    endpoint: addresses.httpEndpoints[0],
    started: { ...started, logFolder: options.folder },
    connect: (other) => connectUser(other, addresses, options),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

async function connectUser(
  scenario: ValidScenario,
  addresses: Launched['addresses'],
  { clock, signal }: TrialOptions,
): Promise<TrialUser> {
  rememberScenarioSecrets(scenario);
  const requests: TrialIteration['requests'][number][] = [];
  const measures: Measures = {
    request: (_load, name, startMs, endMs, answer) =>
      requests.push({ name, durationMs: endMs - startMs, failure: answer.outcome === 'ok' ? undefined : answer }),
    sample() {},
  };
  const random = new Random(freshSeed());
  await using cleanup = createCleanup();
  cleanup.use(followMovedPorts(addresses.movedPorts));
  const drivers = await connectDrivers({ ...addresses, scenario, clock, random, measures, setup: { value: undefined } });
  cleanup.defer(() => drivers.close());
  const [name, { workload }] = known(Object.entries(scenario.loads)[0], 'a scenario has a load');
  const plan = planOf(name, workload, random.fork('operations'), { index: 0, of: 1 });
  const kept = cleanup.move();
  return {
    async iterate() {
      const answer = await abortable(drivers.invoke(plan.next(), signal), signal);
      return { requests: requests.splice(0), failure: answer.outcome === 'ok' ? undefined : answer };
    },
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}
