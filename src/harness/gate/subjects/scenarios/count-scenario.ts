// Takes one scenario from two prepared trees to its judged counts.

import { ExpectedError } from '../../../../runtime/exit-code.ts';
import { capitalise } from '../../../report/text/layout/phrase.ts';
import type { GatedScenario } from '../../../result/documents/gate.ts';
import type { JudgedRow } from '../../../result/documents/rows.ts';
import { RouteTable } from '../../../result/routes/route-table.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { describeUnseenQueries } from '../../../survey/unseen-queries.ts';
import { factsOf } from '../../../systems/registry.ts';
import { isBlocking } from '../../../verdict/questions.ts';
import { type GateLists, makeId } from '../../lists/listed-ids.ts';
import { mayLackBase, WITHOUT_BASE_ADVICE } from '../../trees/base-entry.ts';
import { BenchmarkProcessError } from '../benchmarks/benchmark-process.ts';
import type { GateContext } from '../subject-group.ts';
import { answerUnseenQueries } from './counts/count-questions.ts';
import { chooseLoad, type ChosenLoad, readLoadOfBase } from './loads/choose-load.ts';
import type { LoadContext } from './loads/count-load.ts';
import { describeNewRoute } from './loads/new-routes.ts';
import type { ScenarioExperiment } from './scenario-experiment.ts';
import { answerFirstRequests } from './scenario-questions.ts';
import { runsSameSystem } from './same-system.ts';
import { sidesOf } from './scenario-sides.ts';
import { checkHeadAlone, type UncomparedScenario } from './without-base.ts';
import { withoutCounts } from './scenario-rows.ts';

const NOT_COUNTABLE = 'checked workloads and private networks are counted only for a cluster: remove --counts-only';
const NONE_SUCCEEDED = 'no request succeeded three times on both sides: try the load with `run --once`';

export interface CountedScenario {
  readonly experiment: ScenarioExperiment;
  readonly changes?: readonly JudgedRow[];
  /** The rounds find these failures themselves, so the subjects are needed only without them. */
  readonly losses: readonly JudgedRow[];
  /** Whether the scenario has no request that can be counted by itself. `losses` then say so. */
  readonly isUncountable?: boolean;
  readonly routes?: Pick<GatedScenario, 'addedRoutes' | 'removedRoutes'>;
}

/** Rejects like `sidesOf`. */
export async function countScenario(
  scenario: ValidScenario,
  given: GateContext & GateLists,
): Promise<CountedScenario | UncomparedScenario> {
  const { trees } = given;
  let context: LoadContext;
  try {
    if (trees.baseFailure !== undefined) throw trees.baseFailure;
    context = { ...given, learnedRoutes: new RouteTable().learned, sides: await sidesOf(scenario, trees) };
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    const sides = await sidesOf(scenario, { ...trees, base: trees.head });
    if (mayLackBase(given)) return checkHeadAlone(scenario, error.message, { ...given, sides });
    throw new BenchmarkProcessError(`${error.message}\n${WITHOUT_BASE_ADVICE}`, { cause: error });
  }
  const { ofBase, problem } = await readLoadOfBase(scenario, context);
  if (ofBase === undefined && problem === undefined && (await runsSameSystem(context))) {
    const { name } = scenario;
    return { summary: { name, measures: [], notCompared: 'unaffected' }, answers: [{ topic: 'scenario', name, answer: 'held' }] };
  }
  const chosen = await chooseLoad(scenario, ofBase, problem === undefined ? context : { ...context, isLoadUnversioned: true });
  const { experiment, failure } = chosen;
  if (problem !== undefined) experiment.notes.add(problem);
  if (failure !== undefined && experiment.isBroken('base')) {
    await experiment[Symbol.asyncDispose]();
    if (mayLackBase(context)) return checkHeadAlone(scenario, failure, context);
    if (!experiment.isBroken('head')) experiment.notes.add(`BASE does not run. ${WITHOUT_BASE_ADVICE}`);
  }
  return listSubjects(scenario, chosen, context);
}

function listSubjects(
  { system }: ValidScenario,
  { experiment, counts, merged, failure }: ChosenLoad,
  { countsOnly, minChangeMs }: GateContext,
): CountedScenario {
  const { id } = experiment;
  if (failure !== undefined) return { experiment, losses: [withoutCounts(id, 'failed', failure)] };
  if (merged === undefined)
    return {
      experiment,
      isUncountable: true,
      losses: countsOnly === true ? [withoutCounts(id, 'undecided', NOT_COUNTABLE)] : [],
    };
  const { changes, losses, questions, added, removed } = merged;
  const { whyNoQueries } = factsOf(system);
  const [missing] = describeUnseenQueries(experiment.queries, whyNoQueries);
  const isBlind = countsOnly === true && whyNoQueries !== undefined && experiment.queries.hasStatements !== true;
  const unseen = missing !== undefined && isBlind ? [answerUnseenQueries(id, missing)] : [];
  if (missing !== undefined && !isBlind) experiment.notes.add(`${capitalise(missing)}.`);
  const slower = countsOnly === true ? [] : answerFirstRequests(id, counts?.firstRoutes ?? [], minChangeMs);
  experiment.replaceCounts({ changes, losses, questions: [...questions, ...unseen, ...slower] });
  const isEmpty =
    losses.length === 0 && !questions.some((each) => isBlocking(each) || (each.topic === 'route' && each.answer === 'held'));
  const { timed = [], untimed = [] } = Object.groupBy(losses, (each) => (counts?.losses.includes(each) ? 'timed' : 'untimed'));
  return {
    experiment,
    changes: [...changes, ...untimed],
    losses: isEmpty ? [withoutCounts(id, 'undecided', NONE_SUCCEEDED)] : timed,
    routes: {
      ...(added.length > 0 && { addedRoutes: added.map(describeNewRoute) }),
      ...(removed.length > 0 && { removedRoutes: removed.map(({ name }) => ({ name: makeId(name) })) }),
    },
  };
}
