// Counts the routes that the rounds have seen, but that were too rare for the first single requests.

import type { Question } from '../../../../result/parts/questions.ts';
import type { Surroundings } from '../../../rounds/experiment.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import type { RunningSide } from '../running-side.ts';
import { nameRoute } from './count-questions.ts';
import { isCompared, type PassReadings } from './counted-routes.ts';
import type { JudgedCounts } from './judge-counts.ts';
import { playPassTogether } from './play-pass.ts';

export interface LateRoute {
  /** The name in its questions. */
  readonly name: string;
  /** Its requests as a share of those of the most frequent route. */
  readonly share: number;
}

export interface LateCounting {
  readonly scenario: string;
  /** Undefined if the systems do not keep running. */
  readonly sides: ReadonlyMap<Side, RunningSide> | undefined;
  readonly judge: (readings: PassReadings) => JudgedCounts;
  readonly budgetMs: number;
}

/** If a route was due this often and never came, one user alone does not send it. Chance explains that once in 20,000 times. */
const EXPECTED_REQUESTS = 10;

/** Rejects like `playPassTogether`. */
export async function countLateRoutes(
  late: readonly LateRoute[],
  { scenario, sides, judge, budgetMs }: LateCounting,
  surroundings: Surroundings,
): Promise<Pick<JudgedCounts, 'changes' | 'questions'>> {
  if (late.length === 0 || sides === undefined || budgetMs <= 0) return { changes: [], questions: late.map(leaveUncounted) };
  const endMs = surroundings.clock.now() + budgetMs;
  const isOverdue = ({ share }: LateRoute, { head }: PassReadings): boolean => share * head.rounds >= EXPECTED_REQUESTS;
  const needsMore = (soFar: PassReadings): boolean => {
    const { routes, changes } = judge(soFar);
    const isSettled = ({ name }: LateRoute): boolean =>
      routes.some((route) => isCompared(route) && nameRoute(scenario, route) === name) &&
      !changes.some(({ fewSamples, question }) => fewSamples === true && question?.name === name);
    return surroundings.clock.now() < endMs && late.some((route) => !isSettled(route) && !isOverdue(route, soFar));
  };
  const readings = await playPassTogether(sides, needsMore, surroundings, Infinity);
  const { changes, questions } = judge(readings);
  const answer = (route: LateRoute): Question => {
    const found = questions.find(({ name, answer }) => name === route.name && answer !== 'outside the scope');
    if (found !== undefined || !isOverdue(route, readings)) return found ?? leaveUncounted(route);
    const reason = 'a single user never sends it alone';
    return { topic: 'route', name: route.name, figure: 'counts', answer: 'outside the scope', reason };
  };
  return {
    changes: changes.filter(({ question }) => late.some(({ name }) => name === question?.name)),
    questions: late.map(answer),
  };
}

export function leaveUncounted({ name }: LateRoute): Question {
  return {
    topic: 'route',
    name,
    figure: 'counts',
    answer: 'not answered',
    reason: `${name} was not counted, because no single request reached it`,
    remedy: 'Send it more often.',
  };
}
