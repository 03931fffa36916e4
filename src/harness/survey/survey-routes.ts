// Surveys the routes of one run, and decides when there have been enough rounds.

import { type Clock, every } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { formatCount, plural } from '../../runtime/numbers.ts';
import { sum } from '../../runtime/sum.ts';
import { MIN_REQUESTS } from '../observe/calls/attribution.ts';
import type { SentRequest } from '../observe/calls/call.ts';
import type { SurveyResult } from '../result/parts/survey.ts';
import { describeSurveyFailures } from '../result/survey-failures.ts';
import { MANY_ROUTES } from './pacer.ts';
import { recordRoutes, type RouteState } from './survey-record.ts';
import type { Survey } from './survey.ts';

/** Rounds are added while a route is open, up to the longest of these times: in all, for each route, and for slow routes. */
const TIME_LIMIT = { ms: 4_500, perRouteMs: 375, timesResponses: 12 };
/** A count that is only a range gets further time, because a timer shows its beat only after several periods. */
const TIME_FOR_RANGES_MS = 12_000;
/** Among many routes, some are nearly always open. Further rounds must not hold back the table of the others beyond this time. */
const MANY_ROUTES_LIMIT_MS = 90_000;
const PROGRESS_MS = 3_000;

export interface SurveyRoutesOptions {
  readonly clock: Clock;
  /** Called before each round, and during a long one. */
  readonly onProgress: (text: string) => void;
  /** Routes that a load has sent already. The survey waits for those that a flow sends only at times. */
  readonly expected?: readonly SentRequest[] | undefined;
}

export interface SurveyOutcome {
  readonly record: SurveyResult;
  readonly notes: readonly string[];
}

/** Plays rounds until the counts of every route repeat, or the time is up. Never rejects: if the survey fails, every route is open. */
export async function surveyRoutes(
  survey: Survey,
  { clock, onProgress, expected = [] }: SurveyRoutesOptions,
): Promise<SurveyOutcome> {
  const startMs = clock.now();
  const elapsedMs = (): number => clock.now() - startMs;
  const roundsMs: number[] = [];
  let states: RouteState[] = [];
  let problem: string | undefined;
  const evaluate = async (): Promise<void> => {
    const reading = await survey.read();
    const failure = reading.gaps.find(({ isFailure }) => isFailure);
    problem ??= failure && failure.reason;
    states = recordRoutes(reading, expected);
  };
  const showProgress = async (title: string, playRound: () => Promise<void>): Promise<void> => {
    const total = survey.sentInRound;
    onProgress(title);
    const stop = every(clock, PROGRESS_MS, () => {
      const next = survey.sentInRound + 1;
      onProgress(`${title}, request ${formatCount(next)}${next > total ? '' : ` of ${formatCount(total)}`}`);
    });
    await playRound().finally(stop);
  };
  const play = async (detail: string): Promise<void> => {
    const fromMs = clock.now();
    const number = roundsMs.length + 1;
    const round = number > MIN_REQUESTS ? `extra round ${number - MIN_REQUESTS}` : `round ${number} of ${MIN_REQUESTS}`;
    await showProgress(`surveying the routes, ${round}: ${detail}`, () => survey.playRound());
    roundsMs.push(clock.now() - fromMs);
  };
  try {
    await showProgress('surveying the routes, warm-up', () => survey.warmUp());
    while (roundsMs.length < MIN_REQUESTS) await play(plural(survey.routeCount, 'route'));
    await evaluate();
    const responsesMs = sum(states, ({ route }) => route.figures?.timeMs.median ?? 0);
    const wantedMs = Math.max(TIME_LIMIT.ms, TIME_LIMIT.perRouteMs * states.length, TIME_LIMIT.timesResponses * responsesMs);
    const limitMs = states.length > MANY_ROUTES ? Math.min(wantedMs, MANY_ROUTES_LIMIT_MS) : wantedMs;
    for (;;) {
      const unsettled = states.filter(({ needsMore }) => needsMore);
      const moreMs = unsettled.some(({ route }) => route.figures !== undefined) ? TIME_FOR_RANGES_MS : 0;
      if (unsettled.length === 0 || problem !== undefined) break;
      // The pauses of the rounds repeat after three.
      if (elapsedMs() + (roundsMs.at(-3) ?? 0) >= limitMs + moreMs) break;
      await play(`${unsettled.length} of ${plural(states.length, 'route')} still without an exact count`);
      await evaluate();
    }
  } catch (error) {
    problem = errorMessage(error);
  }
  const onProfiles = await survey.endProfiles();
  await evaluate();
  const open = problem === undefined ? undefined : `the survey did not finish: ${problem}`;
  const routes = states.map(({ route }) => (open === undefined ? route : { ...route, open }));
  return {
    record: {
      durationMs: elapsedMs(),
      rounds: roundsMs.length,
      routes,
      ...(survey.profiled.length > 0 && { profiled: survey.profiled }),
      ...(problem !== undefined && { problem }),
    },
    notes: open === undefined ? [...describeSurveyFailures(routes), ...onProfiles] : [open],
  };
}
