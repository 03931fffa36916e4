// Scenarios as a kind of subject.

import { sum } from '../../../../runtime/sum.ts';
import type { GateLists } from '../../lists/listed-ids.ts';
import { isInShard } from '../../shard.ts';
import type { GateContext, SubjectGroup, SubjectListing } from '../subject-group.ts';
import { explainSlower } from './explain-slower.ts';
import { ScenarioExperiment } from './scenario-experiment.ts';
import { sidesOf } from './scenario-sides.ts';

/** Time that one run of a scenario takes besides its load: start, warm-up, stop and checks. */
const AROUND_WINDOW_MS = 16_000;

export function listScenarioSubjects(context: GateContext, lists: GateLists): SubjectListing {
  return { isEmpty: context.scenarios.length === 0, lists, prepare: () => prepareScenarios(context, lists) };
}

async function prepareScenarios(context: GateContext, { thresholds }: GateLists): Promise<SubjectGroup> {
  const { clock, signal, random, onStep } = context;
  const scenarios = context.scenarios.filter(({ name }) => isInShard(name, context.shard));
  const runningSystems = context.cleanup.use(new AsyncDisposableStack());
  const experiments: ScenarioExperiment[] = [];
  for (const scenario of scenarios) {
    const sides = await sidesOf(scenario, context.trees);
    experiments.push(runningSystems.use(new ScenarioExperiment(scenario, { ...context, sides, thresholds })));
  }
  return {
    experiments,
    cost: { roundMs: sum(scenarios, ({ totalDurationMs }) => 2 * (totalDurationMs + AROUND_WINDOW_MS)) },
    async explain(subjects) {
      await runningSystems.disposeAsync();
      return explainSlower(subjects, experiments, { clock, signal, random: random.fork('growth'), core: undefined }, onStep);
    },
    describe: () => (experiments.length === 0 ? {} : { scenarios: experiments.map(({ summary }) => summary) }),
  };
}
