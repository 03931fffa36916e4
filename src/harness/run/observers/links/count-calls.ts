// Makes a short pass of single requests, which shows the calls of each route. No statistic of the load counts these requests.

import { Random } from '../../../../runtime/random.ts';
import { abortable } from '../../../../runtime/wait.ts';
import { createCleanup } from '../../../../runtime/clean-up.ts';
import { connectDrivers, type Drivers } from '../../../load/generators/connect.ts';
import { followMovedPorts, refuseEarlyConnections } from '../../../load/generators/moved-ports.ts';
import { planRounds, SingleRequests } from '../../../load/generators/single-requests.ts';
import { MIN_REQUESTS } from '../../../observe/calls/attribution.ts';
import { isChecked } from '../../../scenario/valid-scenario.ts';
import { frozen } from '../../../workloads/users/frozen.ts';
import type { RunCalls } from './run-calls.ts';
import type { MeasuredRun } from '../../run-state.ts';

const MAX_ROUNDS = 10;
/** No round begins after this time, once each load has run `MIN_REQUESTS` times. */
const TIME_LIMIT_MS = 5_000;

/** Runs each load several times with one user. Checked loads are left out, because their histories must have every operation. */
export async function countCalls(run: MeasuredRun, calls: RunCalls): Promise<void> {
  const { scenario: given, options, addresses, generators, measured } = run;
  const { clock, signal } = options;
  // Iterations get numbers above those of the load, because flows derive unique values from them.
  const firstIteration = measured.recorder.snapshot().scheduled * generators.names.length;
  const loads = Object.fromEntries(Object.entries(given.loads).filter(([, { workload }]) => !isChecked(workload)));
  const single = new SingleRequests((request) => calls.addRequest(request), clock);
  const random = new Random(options.seed).fork('count-calls');
  await using cleanup = createCleanup();
  cleanup.use(followMovedPorts(addresses.movedPorts));
  refuseEarlyConnections(addresses.movedPorts);
  const drivers: Drivers = await connectDrivers({
    ...addresses,
    scenario: { ...given, loads },
    clock,
    random,
    preparesSystem: false,
    setup: { value: frozen(generators.hooks.setupResult) },
    measures: { request: single.record, sample: () => {} },
    awaitTurn: single.awaitTurn,
  });
  cleanup.defer(() => drivers.close());
  const rounds = Object.entries(drivers.loads ?? loads).map(([name, load]) => planRounds(name, load, random, firstIteration));
  single.begin(await calls.beginPass());
  cleanup.defer(() => calls.watchIdle(signal));
  cleanup.defer(() => single.end());
  const deadlineMs = clock.now() + TIME_LIMIT_MS;
  for (let round = 0; round < MAX_ROUNDS && (round < MIN_REQUESTS || clock.now() < deadlineMs); round++)
    for (const operation of rounds.flatMap((next) => next()))
      await single.run(operation, () => abortable(drivers.invoke(operation, signal), signal));
}
