// Runs a scenario's timed pass as a search for the highest rate that it holds.

import { createCleanup } from '../../../runtime/clean-up.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { systemKind } from '../../systems/registry.ts';
import { concludeSearch } from './conclude-search.ts';
import { ScenarioTries, type SearchOptions } from './scenario-tries.ts';
import { searchRate } from './search.ts';
import { chooseFirstRate } from './try-scenario.ts';

/** A system that stays up is warm from the tries before. A new one must compile its code and fill its caches in each try. */
const WARM_UP_MS = { running: 1_000, fresh: 5_000 };

/** Resolves with the result of the try at the rate that was found. Rejects like `runScenario` if the first try cannot run. */
export async function findMaxRate(scenario: ValidScenario, options: SearchOptions): Promise<ScenarioResult> {
  await using cleanup = createCleanup();
  cleanup.use(await systemKind(scenario.system).shareBuilds?.(scenario.system));
  const tries = cleanup.use(new ScenarioTries(scenario, options));
  const { confirmMs, warmupMs } = options.maxRate;
  const minWarmupMs = warmupMs ?? (tries.isFresh ? Math.max(WARM_UP_MS.fresh, scenario.warmupMs) : WARM_UP_MS.running);
  const end = await searchRate(tries, { firstRate: chooseFirstRate(scenario), confirmMs, minWarmupMs, onTried: options.onTried });
  const { shown, result } = concludeSearch(scenario, end);
  await tries.report(shown);
  return result;
}
