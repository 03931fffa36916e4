// Connects a survey to the generators and the links of a running system.

import type { LinkGap } from '../../../links/call-report.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { Survey } from '../../../survey/survey.ts';
import { factsOf } from '../../../systems/registry.ts';
import type { RunScenarioOptions } from '../../run-options.ts';
import type { LaunchedRun } from '../../run-state.ts';
import { RunCalls } from './run-calls.ts';

interface SurveyedRun extends Pick<LaunchedRun, 'scenario' | 'system' | 'addresses'> {
  readonly options: Pick<RunScenarioOptions, 'clock' | 'signal'>;
  readonly generators: Pick<LaunchedRun['generators'], 'stepSingle'>;
}

export function createSurvey(run: SurveyedRun, links: RunCalls = createRunCalls(run)): Survey {
  const { clock, signal } = run.options;
  return new Survey({ step: (order) => run.generators.stepSingle(order), links, clock, signal });
}

export function createRunCalls({ scenario, system, options }: Omit<SurveyedRun, 'generators'>): RunCalls {
  const { calls, linkGaps = [] } = system;
  const gaps = calls === undefined && linkGaps.length === 0 ? explainNoLinks(scenario) : linkGaps;
  return new RunCalls(factsOf(scenario.system).members, scenario.loads, calls, options.clock, gaps);
}

/** A single service calls no other, so nothing is missed. */
function explainNoLinks({ system, readCalls }: ValidScenario): LinkGap[] {
  if (new Set(factsOf(system).members.map(({ service }) => service)).size < 2) return [];
  return [{ reason: readCalls === false ? '`readCalls` is off' : 'the services connect without links' }];
}
