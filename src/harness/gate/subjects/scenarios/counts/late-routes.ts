// Counts the routes that the rounds have seen, but that were too rare for the first single requests.

import { MIN_MISSED_REQUESTS } from '../../../../compare/figures/compare-samples.ts';
import { MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import type { PlannedQuestion, Question } from '../../../../result/parts/questions.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { isRoute } from '../../../../links/route-names.ts';
import { ExperimentError, type Surroundings } from '../../../../compare/rounds/experiment.ts';
import { nameRoute } from './count-questions.ts';
import { isCompared, type PassReadings } from './counted-routes.ts';
import type { JudgedCounts } from './judge-counts.ts';
import { planForOpenRoutes, SHORT_PASS } from './count-plan.ts';
import type { PassBatch, PassPlan } from './play-pass.ts';
import type { RoundProgress } from '../../../../survey/round-plan.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import { type GateRow, isJudged } from '../../../../result/documents/rows.ts';

export interface LateRoute {
  /** The name in its questions. */
  readonly name: string;
  readonly route?: PlannedQuestion['route'];
  /** The route's requests as a share of those of the most frequent route. */
  readonly share: number;
}

export interface LateCounting {
  readonly scenario: string;
  /** Undefined if the systems do not keep running. */
  readonly play: ((plan: PassPlan) => Promise<PassReadings>) | undefined;
  readonly judge: (readings: PassReadings) => JudgedCounts;
  readonly budgetMs: number;
}

interface CountAnswers extends Pick<JudgedCounts, 'questions'> {
  readonly changes: readonly GateRow[];
}

type FirstCounts = CountAnswers & Pick<JudgedCounts, 'routes'>;

/** Returns the first counts, with new rows and answers for the timed routes that they had too few requests of. */
export async function completeCounts(
  first: FirstCounts,
  timed: readonly LateRoute[],
  counting: LateCounting,
  surroundings: Surroundings,
): Promise<CountAnswers> {
  const late = timed.filter((route) => lacksCounts(route, first, counting));
  const { changes, questions } = await countLateRoutes(late, counting, surroundings).catch((error: unknown) => {
    if (!(error instanceof ExperimentError) && !surroundings.signal.aborted) throw error;
    return { changes: [], questions: late.map(leaveUncounted) };
  });
  const answers = new Map(questions.map(({ name, answer }) => [name, answer]));
  const added = changes.filter(({ id, type }) => type !== 'plan' || !first.changes.some((each) => each.id === id));
  return {
    changes: [...first.changes.filter(({ question }) => answers.get(question?.name ?? '') !== 'held'), ...added],
    questions: [...first.questions.filter(({ name }) => !answers.has(name)), ...questions],
  };
}

function lacksCounts({ name }: LateRoute, first: FirstCounts, { scenario, play, budgetMs }: LateCounting): boolean {
  if (!first.questions.some((each) => each.name === name)) return true;
  if (play === undefined || budgetMs <= 0) return false;
  const route = first.routes.find((each) => nameRoute(scenario, each) === name);
  const wasRare = route === undefined || Math.min(route.base.sent, route.head.sent) < MIN_REQUESTS;
  return wasRare && !isSettled(name, scenario, first);
}

function isSettled(name: string, scenario: string, { routes, changes }: FirstCounts): boolean {
  return (
    routes.some((route) => isCompared(route) && nameRoute(scenario, route) === name) &&
    !changes.filter(isJudged).some(({ fewSamples, question }) => fewSamples === true && question?.name === name)
  );
}

/** Rejects like `play`. */
async function countLateRoutes(
  late: readonly LateRoute[],
  { scenario, play, judge, budgetMs }: LateCounting,
  surroundings: Surroundings,
): Promise<CountAnswers> {
  if (late.length === 0 || play === undefined || budgetMs <= 0) return { changes: [], questions: late.map(leaveUncounted) };
  const endMs = surroundings.clock.now() + budgetMs;
  let rounds = 0;
  const isOverdue = ({ share }: LateRoute): boolean => share * rounds >= MIN_MISSED_REQUESTS;
  const planMore = (soFar: PassReadings, progress: RoundProgress): PassBatch | undefined => {
    rounds = progress.rounds;
    const counts = judge(soFar);
    const awaited = late.filter((route) => !isSettled(route.name, scenario, counts) && !isOverdue(route));
    const open = counts.needs.open.filter(({ route }) => late.some(({ name }) => name === nameRoute(scenario, route)));
    if (surroundings.clock.now() >= endMs || awaited.length + open.length === 0) return undefined;
    const { wait, ...batch } = planForOpenRoutes(open, progress);
    // The timed rounds have shown how rare each route is, so there is no need to guess when to give up.
    return awaited.length > 0 || wait === undefined ? batch : { ...batch, wait };
  };
  const readings = await play({ first: SHORT_PASS, planMore, readsPlans: true });
  const { changes, questions } = judge(readings);
  const answer = (route: LateRoute): Question => {
    const found = questions.find(({ name, answer }) => name === route.name && answer !== 'outside the scope');
    if (found !== undefined || !isOverdue(route)) return found ?? leaveUncounted(route);
    const reason = 'a single user never sends it alone';
    return { topic: 'route', name: route.name, figure: 'counts', answer: 'outside the scope', reason };
  };
  return {
    changes: changes.filter(({ question, type }) => type === 'plan' || late.some(({ name }) => name === question?.name)),
    questions: late.map(answer),
  };
}

/** Returns the routes that a threshold names, and that no single request has reached. */
export function listUnreached({ name, thresholds }: ValidScenario, counted: readonly PlannedQuestion[]): Question[] {
  const named = new Set(thresholds.flatMap(({ selector }) => selector.tags.operation ?? []).filter(isRoute));
  return [...named]
    .map((route) => makeId(route))
    .filter((route) => !counted.some((each) => each.route?.name === route))
    .map((route) => leaveUncounted({ name: `${name} ${route}` }));
}

export function leaveUncounted({ name, route }: Omit<LateRoute, 'share'>): Question {
  return {
    topic: 'route',
    name,
    ...(route && { route }),
    figure: 'counts',
    answer: 'not answered',
    reason: `${name} was not counted, because no single request reached it`,
    remedy: 'Send it in every iteration of the load.',
  };
}
