// Lists the questions that a scenario asks, before it runs.

import { subjectOf } from '../faults/scheduling/begin-fault.ts';
import { allThresholds } from '../load/statistics/thresholds/threshold-verdicts.ts';
import type { PlannedQuestion } from '../result/parts/questions.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { omitImplied } from './default-thresholds.ts';
import { ScenarioTopics } from './scenario-topics.ts';
import { workloadKind } from '../workloads/registry.ts';

/** Default thresholds, single checkers and the faults of a nemesis are known only later, and add their questions then. */
export function planQuestions(scenario: ValidScenario): PlannedQuestion[] {
  const { loads, faults, nemesis, hooks } = scenario;
  const topics = new ScenarioTopics(scenario.name);
  const hasChecks = hooks?.verify === true || Object.values(loads).some(hasChecker);
  return [
    topics.scenario(),
    ...Object.keys(loads).map((load) => topics.load(load)),
    ...omitImplied(allThresholds(scenario)).map((threshold) => topics.threshold(threshold)),
    ...(hasChecks ? [topics.correctness()] : []),
    ...topics.faults(faults.map((fault) => ({ kind: fault.kind, target: subjectOf(fault) }))),
    ...(faults.length > 0 || nemesis !== undefined ? [topics.recovery()] : []),
  ];
}

/** A workload of the user's may record a history that nothing checks. */
function hasChecker({ workload }: ValidScenario['loads'][string]): boolean {
  const { checked } = workloadKind(workload.kind);
  return checked !== undefined && (checked.history(workload).model !== 'own' || Object.keys(checked.checks).length > 0);
}
