// Surveys the routes of one run, and decides when there have been enough rounds.

import { type Clock, every } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { formatCount, plural } from '../../runtime/numbers.ts';
import { sum } from '../../runtime/sum.ts';
import { MIN_REQUESTS } from '../observe/calls/attribution.ts';
import { routeKey, type SentRequest, type Traffic } from '../observe/calls/call.ts';
import { listPossibleKeys, renameRequests } from '../observe/calls/request-names.ts';
import type { SurveyResult } from '../result/parts/survey.ts';
import { describeSurveyFailures } from '../result/survey-failures.ts';
import { countCalls, findMissedBranches } from './missed-branches.ts';
import { MANY_ROUTES } from './pacer.ts';
import { followPlan, type RoundBatch, type RoundProgress } from './round-plan.ts';
import { recordRoutes, type RouteState } from './survey-record.ts';
import type { Survey, SurveyReading } from './survey.ts';

/** Rounds are added while a route is open, up to the longest of these times: in all, for each route, and for slow routes. */
const TIME_LIMIT = { ms: 4_500, perRouteMs: 375, timesResponses: 12 };
/** Further time for paths that may hold slugs. If they are not learned now, the load gets a row for each. */
const TIME_FOR_SLUGS_MS = 30_000;
/** A count that is only a range gets further time, because a timer shows its beat only after several periods. */
const TIME_FOR_RANGES_MS = 12_000;
/** Among many routes, some are nearly always open. Further rounds must not hold back the table of the others beyond this time. */
const MANY_ROUTES_LIMIT_MS = 90_000;
/** Rounds wait for rare routes while either limit allows it. The second leaves each iteration of a slow load half a minute. */
const RARE_ROUTE_LIMITS = [
  { rounds: 60, ms: 45_000 },
  { rounds: 20, ms: 600_000 },
] as const;
/** A rare branch needs this many requests before it can be told from a timer. */
const BRANCH_REQUESTS = 4;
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
  const evaluate = async (): Promise<SurveyReading> => {
    const reading = await survey.read();
    const failure = reading.gaps.find(({ isFailure }) => isFailure);
    problem ??= failure && failure.reason;
    states = recordRoutes(reading, expected);
    return reading;
  };
  const showProgress = async (title: string, playRound: () => Promise<unknown>): Promise<void> => {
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
  let limitMs: number | undefined;
  const planMore = async (): Promise<(RoundBatch & { readonly detail: string }) | undefined> => {
    const { hasMergedRoutes } = await evaluate();
    limitMs ??= planTimeMs(states);
    // The ledger of background work cannot rename its requests, so it needs some under the new name.
    if (hasMergedRoutes === true && problem === undefined) return { rounds: 2, detail: 'routes with slugs' };
    const unsettled = states.filter(({ needsMore }) => needsMore);
    const moreMs = unsettled.some(({ route }) => route.figures !== undefined) ? TIME_FOR_RANGES_MS : 0;
    // The pauses of the rounds repeat after three.
    const isLate = elapsedMs() + (roundsMs.at(-3) ?? 0) >= limitMs + (survey.mayHaveSlugs ? TIME_FOR_SLUGS_MS : moreMs);
    if (unsettled.length === 0 || problem !== undefined || isLate) return undefined;
    return { rounds: 1, detail: `${unsettled.length} of ${plural(states.length, 'route')} still without an exact count` };
  };
  try {
    await showProgress('surveying the routes, warm-up', () => survey.warmUp());
    const first = { rounds: MIN_REQUESTS, detail: plural(survey.routeCount, 'route') };
    await followPlan(clock, { first, planMore }, (_, { detail }) => play(detail));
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

function planTimeMs(states: readonly RouteState[]): number {
  const responsesMs = sum(states, ({ route }) => route.figures?.timeMs.median ?? 0);
  const wantedMs = Math.max(TIME_LIMIT.ms, TIME_LIMIT.perRouteMs * states.length, TIME_LIMIT.timesResponses * responsesMs);
  return states.length > MANY_ROUTES ? Math.min(wantedMs, MANY_ROUTES_LIMIT_MS) : wantedMs;
}

/**
 * Continues a finished survey for the routes and branches that a load has reached, and that were too rare for its rounds. The
 * other routes keep their figures. Never rejects.
 */
export async function surveyRareRoutes(
  survey: Survey,
  record: SurveyResult,
  { clock, onProgress, expected = [] }: SurveyRoutesOptions,
  load?: Traffic,
): Promise<SurveyResult> {
  const branches = load === undefined ? new Map<string, number>() : findMissedBranches(survey.traffic(), load);
  const listUnseenBranches = (wanted: number): string[] => {
    const counts = branches.size === 0 ? undefined : countCalls(survey.traffic(), survey.traffic());
    return [...branches].flatMap(([key, limit]) =>
      sum(counts?.get(key) ?? [], (count) => Number(count > limit)) < wanted ? key : [],
    );
  };
  // A route that only the warm-up has sent, such as a login, does not come again.
  const firstOnly = new Set(record.routes.filter(({ sent }) => sent === 0).map(routeKey));
  let ofLoad = expected;
  const listLacking = (): string[] => {
    const sent = Map.groupBy(survey.traffic().requests, routeKey);
    const wanted = new Set([...sent.keys(), ...ofLoad.map(routeKey)]);
    const rare = [...wanted].filter(
      (key) => (sent.get(key)?.length ?? 0) < MIN_REQUESTS && (sent.has(key) || !firstOnly.has(key)),
    );
    return [...rare, ...listUnseenBranches(BRANCH_REQUESTS)];
  };
  const routes = new Set(listLacking());
  if (routes.size === 0 || routes.size > MANY_ROUTES || record.problem !== undefined) return record;
  const why = branches.size > 0 ? 'whose counts varied under load' : 'that only some iterations send';
  onProgress(`surveying ${plural(routes.size, 'route')} ${why}`);
  // A rare route may have another slug each time. Those requests need pauses too, so that they count once the slugs are learned.
  const samples = new Map([...survey.traffic().requests, ...expected].map((each) => [routeKey(each), each]));
  const listKeys = (key: string): string[] => {
    const request = samples.get(key);
    return request === undefined ? [key] : listPossibleKeys(request);
  };
  const playRound = (): Promise<number> => survey.playRound({ routes: new Set([...routes].flatMap(listKeys)) });
  const startMs = clock.now();
  const first = { rounds: 1 };
  const planMore = async ({ rounds, elapsedMs }: RoundProgress): Promise<RoundBatch | undefined> => {
    const reading = survey.mayHaveSlugs ? await survey.read() : undefined;
    if (reading?.hasMergedRoutes === true) {
      ofLoad = renameRequests(ofLoad, reading.routeTable);
      for (const key of listLacking()) routes.add(key);
    }
    const hasTime = RARE_ROUTE_LIMITS.some((limit) => rounds < limit.rounds && elapsedMs < limit.ms);
    const lacking = listLacking();
    // The pauses of routes that have enough requests must not use up the time of the rarest ones.
    if (elapsedMs >= RARE_ROUTE_LIMITS[0].ms) for (const key of routes) if (!lacking.includes(key)) routes.delete(key);
    return hasTime && lacking.some((key) => routes.has(key)) ? first : undefined;
  };
  await survey.resume();
  // The run reports an interrupt or a failed generator itself.
  await followPlan(clock, { first, planMore }, playRound).catch(() => {});
  const settled = new Map(record.routes.flatMap((route) => (route.sent < MIN_REQUESTS ? [] : [[routeKey(route), route]])));
  const durationMs = record.durationMs + clock.now() - startMs;
  const latest = recordRoutes(await survey.read(), expected);
  const unseen = listUnseenBranches(1);
  const choose = ({ route }: RouteState): RouteState['route'] => {
    const earlier = settled.get(routeKey(route)) ?? route;
    const limit = branches.get(routeKey(route));
    if (limit === undefined) return earlier;
    if (!unseen.includes(routeKey(route))) return route;
    const open = `some of its requests under load made over ${Math.floor(limit)} queries or calls, and no single request did`;
    return { open, ...earlier };
  };
  return { ...record, durationMs, routes: latest.map(choose) };
}
