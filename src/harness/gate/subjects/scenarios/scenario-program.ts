// Runs one side of a scenario for the gate, inside namespaces. The first argument is the scenario's module.

import { dirname } from 'node:path';
import { known } from '../../../../runtime/assert.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { runScenario } from '../../../run/run.ts';
import type { RunScenarioOptions } from '../../../run/run-options.ts';
import { serveOrder } from '../../../run/serve-order.ts';
import { loadScenarios, systemIn } from '../../../scenario/discover.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { type LearnedRoutes, RouteTable } from '../../../result/routes/route-table.ts';

export interface SideOrder {
  /** The options that the gate may have changed. The rest is loaded again, because functions cannot be sent. */
  readonly changed: Pick<
    ValidScenario,
    | 'loads'
    | 'warmupMs'
    | 'totalDurationMs'
    | 'generators'
    | 'faults'
    | 'nemesis'
    | 'recoveryMs'
    | 'thresholds'
    | 'readCalls'
    | 'pinsUsers'
    | 'hooks'
  >;
  readonly learned: LearnedRoutes | undefined;
  readonly systemFile: string;
  readonly options: Pick<
    RunScenarioOptions,
    | 'folder'
    | 'seed'
    | 'drawStream'
    | 'systemFolder'
    | 'traces'
    | 'profiles'
    | 'program'
    | 'singleOperations'
    | 'isForCosts'
    | 'earlyRecovery'
    | 'systemId'
    | 'checkTimeLimitMs'
  >;
}

await serveOrder(async ({ changed, learned, systemFile, options }: SideOrder, signal): Promise<ScenarioResult> => {
  const module = known(process.argv[2], 'a module');
  const [loaded] = await loadScenarios([module], dirname(module));
  const scenario = { ...known(loaded, 'a scenario'), ...changed, system: await systemIn(systemFile) };
  return runScenario(scenario, {
    ...options,
    routeTable: new RouteTable(learned),
    clock: systemClock,
    signal,
    onStep: () => {},
    onProgress: () => {},
  });
});
