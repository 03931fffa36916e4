// Scenarios as a kind of subject.

import { sum } from '../../../../runtime/sum.ts';
import type { GateRow, JudgedRow } from '../../../result/documents/rows.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { GateLists } from '../../lists/listed-ids.ts';
import { isInShard } from '../../shard.ts';
import type { GateContext, SubjectGroup, SubjectListing } from '../subject-group.ts';
import { type CountedScenario, countScenario } from './count-scenario.ts';
import type { ComparedCosts } from './costs/cost-answers.ts';
import { describeFailedCounts } from './counts/failure-notes.ts';
import { explainSlower } from './explain-slower.ts';
import { addLines, toLineSource } from './lines/add-lines.ts';
import { makeSurroundings } from './loads/count-load.ts';
import type { UncomparedScenario } from './without-base.ts';
import { factsOf } from '../../../systems/registry.ts';
import { type GatedSuite, gateSuite } from './suite/gate-suite.ts';

/** Time that one run of a scenario takes besides its load: start, warm-up, stop and checks. */
const AROUND_WINDOW_MS = 16_000;

export function listScenarioSubjects(context: GateContext, lists: GateLists): SubjectListing {
  return { isEmpty: context.scenarios.length === 0, lists, prepare: () => prepareScenarios(context, lists) };
}

/** Returns the time of one round, for the default budget. */
export function assumedRoundMs({ totalDurationMs }: ValidScenario): number {
  return 2 * (totalDurationMs + AROUND_WINDOW_MS);
}

/** The costs of a cluster take the place of single requests that cannot be counted. */
function listLosses({ losses, isUncountable }: CountedScenario, costs: ComparedCosts | undefined): readonly JudgedRow[] {
  if (costs === undefined || isUncountable !== true) return losses;
  const { failure } = costs;
  return failure === undefined ? [] : losses.map((each) => ({ ...each, reason: `no cost could be counted: ${failure}` }));
}

/** Builds, starts and counts both sides of each scenario. */
async function prepareScenarios(context: GateContext, lists: GateLists): Promise<SubjectGroup> {
  const scenarios = context.scenarios.filter(({ name }) => isInShard(name, context.shard));
  const rules = { acceptances: lists.acceptances, minChange: context.minChange };
  const printed = new Set<string>();
  // Each start of a system repeats the notes on it.
  const onNote = (note: string): void => {
    if (!printed.has(note)) context.onNote?.(note);
    printed.add(note);
  };
  const compared: CountedScenario[] = [];
  const uncompared: UncomparedScenario[] = [];
  const counted: GateRow[] = [];
  const suites: GatedSuite[] = [];
  for (const scenario of scenarios) {
    if (factsOf(scenario.system).hasTests) {
      const suite = await gateSuite(scenario, { ...context, ...lists, onNote });
      suites.push(suite);
      counted.push(...suite.subjects);
      continue;
    }
    const outcome = await countScenario(scenario, { ...context, ...lists, onNote });
    if ('summary' in outcome) {
      uncompared.push(outcome);
      continue;
    }
    const { experiment, changes = [] } = outcome;
    const costs = await experiment.compareCosts(makeSurroundings(context, `costs ${scenario.name}`));
    const subjects = [
      ...changes,
      ...(costs?.subjects ?? []),
      ...(await experiment.compareDataGrowth(makeSurroundings(context, 'data'))),
      ...(experiment.hasRounds ? [] : listLosses(outcome, costs)),
    ];
    compared.push(outcome);
    counted.push(...subjects);
    if (!experiment.hasRounds) await experiment[Symbol.asyncDispose]();
    else if (context.search === undefined) for (const note of describeFailedCounts(subjects, scenarios, rules)) onNote(note);
  }
  const experiments = compared.map(({ experiment }) => experiment);
  return {
    experiments: experiments.filter(({ hasRounds }) => hasRounds),
    cost: { roundMs: sum(scenarios, assumedRoundMs) },
    count: () => Promise.resolve(counted),
    async countRest(soFar, budgetMs) {
      let subjects = soFar;
      const surroundings = makeSurroundings(context, 'rest');
      for (const each of experiments) subjects = await each.countRest(subjects, budgetMs / experiments.length, surroundings);
      return subjects;
    },
    async confirm(judged) {
      const confirmed = experiments.flatMap((each) => [...each.judgeSpans(), ...each.judgeLimits()]);
      const surroundings = makeSurroundings(context, 'cpu');
      for (const each of experiments) confirmed.push(...(await each.judgeRouteCpu(judged, surroundings)));
      return confirmed;
    },
    async explain(judged) {
      let subjects = judged;
      for (const experiment of experiments)
        subjects = await explainSlower(subjects, experiment, { ...context, ...makeSurroundings(context, 'growth') });
      for (const each of [...compared.map((one) => toLineSource(one, context)), ...suites])
        subjects = await addLines(subjects, each, context);
      return subjects;
    },
    answers: () => [...experiments, ...suites, ...uncompared].flatMap(({ answers }) => answers),
    describe() {
      const summaries = compared.map(({ experiment, routes }) => ({ ...experiment.summary, ...routes }));
      return scenarios.length === 0
        ? {}
        : { scenarios: [...summaries, ...[...suites, ...uncompared].map(({ summary }) => summary)] };
    },
  };
}
