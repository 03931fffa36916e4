// Counts the single requests of one load on fresh systems of both sides.

import { ExperimentError, type Surroundings } from '../../../../compare/rounds/experiment.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import type { GateLists } from '../../../lists/listed-ids.ts';
import type { GateContext } from '../../subject-group.ts';
import type { JudgedCounts } from '../counts/judge-counts.ts';
import { ScenarioExperiment, type ScenarioExperimentOptions } from '../scenario-experiment.ts';

export type LoadContext = GateContext & GateLists & Pick<ScenarioExperimentOptions, 'sides' | 'baseScenario' | 'learnedRoutes'>;

export interface CountedLoad {
  /** The experiment's systems may still run. */
  readonly experiment: ScenarioExperiment;
  /** Undefined after a failure, and for a scenario that cannot be counted. */
  readonly counts?: JudgedCounts | undefined;
  readonly failure?: string;
}

export function makeSurroundings(context: GateContext, purpose: string): Surroundings {
  return { ...context, random: context.random.fork(purpose), core: undefined };
}

export async function countLoad(scenario: ValidScenario, context: LoadContext): Promise<CountedLoad> {
  const experiment = context.cleanup.use(new ScenarioExperiment(scenario, context));
  try {
    return { experiment, counts: await experiment.count(makeSurroundings(context, `count ${scenario.name}`)) };
  } catch (error) {
    if (!(error instanceof ExperimentError)) throw error;
    return { experiment, failure: error.message };
  }
}
