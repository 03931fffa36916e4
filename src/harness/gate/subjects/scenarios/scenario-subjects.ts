// Scenarios as a kind of subject.

import { sum } from '../../../../runtime/sum.ts';
import type { GateSubject } from '../../../result/documents/gate.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { isBlocking } from '../../../verdict/questions.ts';
import type { FailingRequest } from '../../gate-options.ts';
import type { GateLists } from '../../lists/listed-ids.ts';
import { ExperimentError } from '../../../compare/rounds/experiment.ts';
import { isInShard } from '../../shard.ts';
import type { GateContext, SubjectGroup, SubjectListing } from '../subject-group.ts';
import { alwaysFails, type CountedRoute, isCompared } from './counts/counted-routes.ts';
import { describeFailedCounts } from './counts/failure-notes.ts';
import { type JudgedCounts, withoutCounts } from './counts/judge-counts.ts';
import { explainSlower } from './explain-slower.ts';
import { ScenarioExperiment } from './scenario-experiment.ts';
import { sidesOf } from './scenario-sides.ts';

/** Time that one run of a scenario takes besides its load: start, warm-up, stop and checks. */
const AROUND_WINDOW_MS = 16_000;

const NOT_COUNTABLE = 'checked workloads, private networks and the reference cluster are not counted: remove --counts-only';
const NONE_SUCCEEDED = 'no request succeeded three times on both sides: try the load with `run --once`';

export function listScenarioSubjects(context: GateContext, lists: GateLists): SubjectListing {
  return { isEmpty: context.scenarios.length === 0, lists, prepare: () => prepareScenarios(context, lists) };
}

/** Returns the time of one round, for the default budget. */
export function assumedRoundMs({ totalDurationMs }: ValidScenario): number {
  return 2 * (totalDurationMs + AROUND_WINDOW_MS);
}

/** Builds, starts and counts both sides of each scenario. */
async function prepareScenarios(context: GateContext, lists: GateLists): Promise<SubjectGroup> {
  const { random } = context;
  const scenarios = context.scenarios.filter(({ name }) => isInShard(name, context.shard));
  const rules = { acceptances: lists.acceptances, minChange: context.minChange };
  const printed = new Set<string>();
  // Each start of a system repeats the notes on it.
  const onNote = (note: string): void => {
    if (!printed.has(note)) context.onNote?.(note);
    printed.add(note);
  };
  const experiments: ScenarioExperiment[] = [];
  const counted: GateSubject[] = [];
  for (const scenario of scenarios) {
    const { experiment, changes = [], losses } = await countScenario(scenario, { ...context, onNote }, lists);
    const subjects = [
      ...changes,
      ...(await experiment.compareDataGrowth({ ...context, random: random.fork('data'), core: undefined })),
      ...(experiment.hasRounds ? [] : losses),
    ];
    experiments.push(experiment);
    counted.push(...subjects);
    if (!experiment.hasRounds) await experiment[Symbol.asyncDispose]();
    else for (const note of describeFailedCounts(subjects, scenarios, rules)) onNote(note);
  }
  return {
    experiments: experiments.filter(({ hasRounds }) => hasRounds),
    cost: { roundMs: sum(scenarios, assumedRoundMs) },
    count: () => Promise.resolve(counted),
    async countRest(soFar, budgetMs) {
      let subjects = soFar;
      const surroundings = { ...context, random: random.fork('rest'), core: undefined };
      for (const each of experiments) subjects = await each.countRest(subjects, budgetMs / experiments.length, surroundings);
      return subjects;
    },
    async confirm(judged) {
      const confirmed: GateSubject[] = [];
      const surroundings = { ...context, random: random.fork('cpu'), core: undefined };
      for (const each of experiments) confirmed.push(...(await each.judgeRouteCpu(judged, surroundings)));
      return confirmed;
    },
    async explain(judged) {
      let subjects = judged;
      for (const experiment of experiments)
        subjects = await explainSlower(subjects, experiment, { ...context, random: random.fork('growth'), core: undefined });
      return subjects;
    },
    answers: () => experiments.flatMap(({ answers }) => answers),
    describe: () => (experiments.length === 0 ? {} : { scenarios: experiments.map(({ summary }) => summary) }),
  };
}

interface CountedScenario {
  readonly experiment: ScenarioExperiment;
  readonly changes?: readonly GateSubject[];
  /** The rounds find failures themselves, so these subjects are needed only without them. */
  readonly losses: readonly GateSubject[];
}

/** @param leftOut the operations that earlier plans of the load have dropped */
async function countScenario(
  scenario: ValidScenario,
  context: GateContext,
  lists: GateLists,
  leftOut: readonly FailingRequest[] = [],
): Promise<CountedScenario> {
  const { name } = scenario;
  const sides = await sidesOf(scenario, context.trees);
  const experiment = context.cleanup.use(new ScenarioExperiment(scenario, { ...context, ...lists, sides }));
  for (const request of leftOut) experiment.leaveOut(request);
  let counts: JudgedCounts | undefined;
  try {
    counts = await experiment.count({ ...context, random: context.random.fork(`count ${name}`), core: undefined });
  } catch (error) {
    if (!(error instanceof ExperimentError)) throw error;
    return { experiment, losses: [withoutCounts(name, 'failed', error.message)] };
  }
  if (counts === undefined)
    return { experiment, losses: context.countsOnly === true ? [withoutCounts(name, 'undecided', NOT_COUNTABLE)] : [] };
  const failing = findFailing(counts.routes).filter((each) => !leftOut.some(({ operation }) => operation === each.operation));
  const replanned =
    failing.length === 0 || experiment.deaths.length > 0 ? undefined : await context.planWithout?.([...leftOut, ...failing]);
  if (replanned !== undefined) {
    // The sides may have different data now, so both start anew.
    await experiment[Symbol.asyncDispose]();
    return countScenario(replanned, context, lists, [...leftOut, ...failing]);
  }
  const isEmpty = counts.losses.length === 0 && !counts.questions.some(isBlocking) && !counts.routes.some(isCompared);
  const losses = isEmpty ? [withoutCounts(name, 'undecided', NONE_SUCCEEDED)] : counts.losses;
  return { experiment, changes: counts.changes, losses };
}

/** A request that always fails in BASE has nothing to be compared with, and would spoil the times of all rounds. */
function findFailing(routes: readonly CountedRoute[]): FailingRequest[] {
  return routes
    .filter(({ base }) => alwaysFails(base))
    .map(({ operation, head }) => ({
      operation,
      reason: alwaysFails(head) ? 'it fails in both commits' : 'it works only in HEAD',
    }));
}
