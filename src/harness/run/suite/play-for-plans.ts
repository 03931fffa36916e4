// Gets the plans of tests that drop their tables, or stop their database, while the application is still connected. The tests run
// again, and are ended as soon as the application has sent those statements. Nothing but the plans is taken from this run.

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import { createCleanup } from '../../../runtime/clean-up.ts';
import { poll } from '../../../runtime/wait.ts';
import { PLAN_POLL_MS } from '../../links/plans/finish-plans.ts';
import type { SuiteTraffic } from '../../links/suite/suite-traffic.ts';
import type { PlanBook } from '../../result/plans/statement-plan.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { SuiteOrder } from '../../systems/suite/test-suite.ts';
import { createRunCalls } from '../observers/links/create-survey.ts';
import type { RunScenarioOptions } from '../run-options.ts';
import { startSystem } from '../steps/launch.ts';

const WITHOUT_TURNS: SuiteTraffic = { admit: () => Promise.resolve(() => {}), disturb: () => {} };

/** @throws ExpectedError if the system does not start; the signal's reason */
export async function playForPlans(
  scenario: ValidScenario,
  names: readonly string[],
  options: RunScenarioOptions & Pick<SuiteOrder, 'replacedFiles'>,
): Promise<PlanBook> {
  const { clock, signal, replacedFiles } = options;
  const folder = join(options.folder, scenario.name);
  await mkdir(folder, { recursive: true });
  await using cleanup = createCleanup();
  const started = await startSystem(scenario, folder, options, cleanup);
  const links = cleanup.use(createRunCalls({ ...started, scenario, options }));
  links.wantedPlans = { cutShortAfter: names };
  await links.read();
  const stopped = new AbortController();
  const order = { folder, replacedFiles, traffic: WITHOUT_TURNS, onServer: () => {} };
  const tests = known(started.system.tests, 'the system has tests');
  let hasEnded = false;
  const ended = Promise.allSettled([tests.run({ ...order, signal: AbortSignal.any([signal, stopped.signal]) })]).then(() => {
    hasEnded = true;
  });
  cleanup.defer(() => {
    stopped.abort();
    return ended;
  });
  await poll(clock, { intervalMs: PLAN_POLL_MS, signal }, async () => {
    await links.read();
    const sent = new Set([...links.plans.values()].map(({ name }) => name));
    return hasEnded || sent.size === names.length;
  });
  await links.finishPlans(signal);
  return links.plans;
}
