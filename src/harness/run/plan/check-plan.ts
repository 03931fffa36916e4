// Checks a plan before anything starts, and fits its scenarios to this machine.

import { checkDestination } from '../../../telemetry/destination-check.ts';
import { findJaegerPage } from '../../../telemetry/jaeger-page.ts';
import { fileLimitProblems, fitToFileLimit } from '../../load/generators/file-limit.ts';
import { ScenarioError } from '../../options/options.ts';
import { codeProblems } from '../error-codes.ts';
import { prepareSearch } from '../max-rate/try-scenario.ts';
import type { TraceOptions } from '../run-options.ts';
import type { Plan } from './plan.ts';

export interface CheckedPlan {
  readonly plan: Plan;
  /** Tells the user what was changed to fit the limit on open files. That limit does not apply to agents. */
  readonly notes: readonly string[];
}

/** @throws ScenarioError if a threshold could never fail, the limit on open files is too low, or no rate can be searched for */
export async function checkPlan(given: Plan): Promise<CheckedPlan> {
  const notes: string[] = [];
  const isLocal = given.agents === undefined;
  const wanted = given.maxRate === undefined ? given.scenarios : given.scenarios.map(prepareSearch);
  const scenarios = isLocal ? wanted.map((each) => fitToFileLimit(each, (note) => notes.push(note))) : wanted;
  const problems = (await Promise.all(scenarios.map(codeProblems))).flat();
  if (isLocal) problems.push(...scenarios.flatMap((scenario) => fileLimitProblems(scenario)));
  if (problems.length > 0) throw new ScenarioError(problems);
  return { plan: { ...given, scenarios }, notes };
}

/**
 * Checks that the trace destination is reachable, and adds the URL of the page that shows its traces, if there is one.
 * @throws TraceDestinationError
 */
export async function readyForTraces(traces: TraceOptions | undefined): Promise<TraceOptions | undefined> {
  if (traces?.destination === undefined) return traces;
  await checkDestination(traces.destination);
  return { ...traces, page: traces.page ?? (await findJaegerPage(traces.destination)) };
}
