// Turns a pass of single requests into subjects of the gate's result.

import { DISMISSING_REQUESTS, MIN_MISSED_REQUESTS } from '../../../../compare/figures/compare-samples.ts';
import { includeDoubtful, MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import { sum } from '../../../../../runtime/sum.ts';
import type { IterationAddress } from '../../../../workloads/action.ts';
import { judgePairs } from './judge-pairs.ts';
import { routeKey, type SentRequest } from '../../../../observe/calls/call.ts';
import type { CountRow, PlanRow, RequestsRow } from '../../../../result/documents/rows.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import type { SurveyReading } from '../../../../survey/survey.ts';
import type { Threshold } from '../../../lists/thresholds.ts';
import { answerLinks, answerOutlier, answerRoute } from './count-questions.ts';
import { judgeFirstRequests } from './first-requests.ts';
import {
  alwaysFails,
  type CountedRoute,
  countRequests,
  isCompared,
  listUnreadLinks,
  pairRoutes,
  type PassReading,
  type PassReadings,
} from './counted-routes.ts';
import { type CountContext, judgeRoute } from './judge-route.ts';
import { judgeWorkers } from './worker-counts.ts';
import { judgePlans } from '../plans/judge-plans.ts';
import { ALL_FAIL, nameOwnedRow, toRouteOwner } from '../scenario-rows.ts';
import { isFlagged, selectWorstOfEach } from './worst-rows.ts';
import { describeUnreadLink } from './unread-links.ts';

export interface JudgedCounts {
  readonly routes: readonly CountedRoute[];
  /** The same routes with the requests that had no pauses, too. */
  readonly roughRoutes: readonly CountedRoute[];
  /** The routes that only a user's first iteration sends. */
  readonly firstRoutes: readonly CountedRoute[];
  /** The counts that changed. */
  readonly changes: readonly (CountRow | PlanRow)[];
  /** The routes that always fail in HEAD, and never in BASE. The rounds judge those, if there are any. */
  readonly losses: readonly RequestsRow[];
  /** Whether each link, and each route that is not among the losses, could be compared. */
  readonly questions: readonly Question[];
  readonly needs: CountNeeds;
  readonly notes: readonly string[];
}

/** The counts that further requests could decide. */
export interface CountNeeds {
  /** The routes that have too few requests for a count, or a count that may have risen. */
  readonly open: readonly OpenRoute[];
  /** The requests of the counted route that has the fewest, with or without pauses. */
  readonly fewestRequests: number;
  /** The `evidence` of the workers that need more single jobs. Undefined if none does. */
  readonly jobs: number | undefined;
}

export interface OpenRoute {
  readonly route: CountedRoute;
  /** See `Wait`. */
  readonly evidence: number;
  /** An iteration whose replay may decide the count. */
  readonly replay?: IterationAddress | undefined;
}

interface RouteVerdict {
  readonly route: CountedRoute;
  readonly subjects: readonly CountRow[];
  readonly isDoubtful: boolean;
  /** Whether an exact count exceeds the limit, but in too few requests for a row. */
  readonly hasOutlier: boolean;
  readonly replay?: IterationAddress;
}

/** A range that is open after this many requests stays so. They also clear a suspicion from the requests without pauses. */
const MAX_DOUBTED_REQUESTS = 40;
const UNCONFIRMED = {
  verdict: 'undecided',
  fewSamples: true,
  suspected: true,
  reason: 'requests without pauses showed this, and too few single requests could confirm it. Send the route in every iteration',
} as const;

export function judgeCounts(scenario: string, all: PassReadings, thresholds: readonly Threshold[]): JudgedCounts {
  // A replay was chosen for its counts, so it is no sample of its route.
  const readings = selectRequests(all, ({ isReplay }) => isReplay !== true);
  const context: CountContext = { scenario, thresholds, readings, unreadLinks: listUnreadLinks(readings) };
  const paced = indexRoutes(readings, (reading) => reading);
  const rough = indexRoutes(readings, addUnpaced);
  const routes = [...rough].map(([key, route]) => paced.get(key) ?? route);
  const replayed = indexRoutes(
    selectRequests(all, ({ isReplay }) => isReplay === true),
    (reading) => reading,
  );
  const judged = routes
    .filter(isCompared)
    .map((route) => judgePacedRequests(route, context))
    .map((each) => addSuspicion(each, rough, context))
    .map((each) => addPairs(each, rough, replayed, { ...context, readings: all }));
  const ofFirst = judgeFirstRequests(context, all, replayed);
  const workers = judgeWorkers(context);
  const openWorkers = workers.flatMap(({ evidence }) => evidence ?? []);
  const changes = [...[...judged, ...ofFirst].flatMap(({ subjects }) => subjects), ...workers.flatMap((each) => each.changes)];
  const plans = judgePlans(scenario, readings, changes);
  const { lost = [], kept = [] } = Object.groupBy(routes, (route) => (isLost(route) ? 'lost' : 'kept'));
  return {
    routes,
    roughRoutes: [...rough.values()],
    firstRoutes: ofFirst.map(({ route }) => route),
    changes: [...changes, ...plans.subjects],
    losses: lost.map((route) => ({
      type: 'requests',
      ...nameOwnedRow(toRouteOwner(scenario, route), 'failures'),
      ...ALL_FAIL,
      singleRequests: route.head.sent,
    })),
    questions: [
      ...kept.map((route) => answerRoute(scenario, route, readings)),
      ...judged
        .filter(({ hasOutlier, subjects }) => hasOutlier && !subjects.some(isFlagged))
        .map(({ route }) => answerOutlier(scenario, route)),
      ...ofFirst.map(({ question }) => question),
      ...answerLinks(scenario, readings),
      ...workers.map(({ question }) => question),
      ...plans.questions,
    ],
    needs: {
      open: [
        ...ofFirst.flatMap(({ route, replay, replayedRequests }) =>
          replay ? { route, replay, evidence: replayedRequests } : [],
        ),
        ...judged.filter(({ isDoubtful }) => isDoubtful).map(describeDoubt),
        ...routes
          .filter((route) => !paced.has(routeKey(route)) || isRare(route))
          .map((route) => ({ route, evidence: countRequests(route) })),
      ],
      fewestRequests: Math.min(...[...rough.values()].filter(isCompared).map(countRequests)),
      jobs: openWorkers.length === 0 ? undefined : sum(openWorkers),
    },
    notes: [...describeLinks(context).filter((note) => !changes.some(({ reason }) => reason === note)), ...plans.notes],
  };
}

function selectRequests(readings: PassReadings, isWanted: (request: SentRequest) => boolean): PassReadings {
  const select = <Requests extends Pick<SurveyReading, 'sent' | 'single'>>(requests: Requests): Requests => ({
    ...requests,
    sent: requests.sent.filter(isWanted),
    single: requests.single.filter(isWanted),
  });
  const selectSide = (reading: PassReading): PassReading => ({
    ...select(reading),
    ...(reading.unpaced && { unpaced: select(reading.unpaced) }),
  });
  return { base: selectSide(readings.base), head: selectSide(readings.head) };
}

/** Requests are new evidence until there are enough to dismiss an outlier. After that, only costly requests are. */
function describeDoubt({ route, subjects, replay }: RouteVerdict): OpenRoute {
  const risen = subjects.flatMap(({ counted }) => counted.risen ?? []);
  return { route, replay, evidence: Math.min(countRequests(route), DISMISSING_REQUESTS) + sum(risen) };
}

function isLost({ base, head }: CountedRoute): boolean {
  return base.sent > 0 && base.failed === 0 && head.sent >= MIN_REQUESTS && alwaysFails(head);
}

function isRare({ base, head }: CountedRoute): boolean {
  const sides = [base, head];
  if (sides.some((side) => alwaysFails(side) && side.sent >= MIN_REQUESTS)) return false;
  const successes = sides.map(({ sent, failed }) => sent - failed);
  return Math.min(...successes) < MIN_REQUESTS && Math.max(...successes) < MIN_MISSED_REQUESTS;
}

function indexRoutes({ base, head }: PassReadings, edit: (reading: SurveyReading) => SurveyReading): Map<string, CountedRoute> {
  return new Map(pairRoutes({ base: edit(base), head: edit(head) }).map((route) => [routeKey(route), route]));
}

function addUnpaced(reading: SurveyReading): SurveyReading {
  const { sent = [], single = [] } = reading.unpaced ?? {};
  return { ...reading, sent: [...reading.sent, ...sent], single: [...reading.single, ...single].map(includeDoubtful) };
}

function judgePacedRequests(route: CountedRoute, context: CountContext): RouteVerdict {
  const { subjects, hasOutlier } = judgeRoute(route, context);
  const staysOpen = ({ counted }: CountRow): boolean =>
    counted.isOpen === true && counted.risen === undefined && countRequests(route) >= MAX_DOUBTED_REQUESTS;
  return { route, subjects, hasOutlier, isDoubtful: hasOutlier || subjects.some((row) => row.fewSamples && !staysOpen(row)) };
}

/** A request without pauses also has the calls of timers and of the request before it, so it can only raise a suspicion. */
function addSuspicion(verdict: RouteVerdict, rough: ReadonlyMap<string, CountedRoute>, context: CountContext): RouteVerdict {
  const { route, subjects } = verdict;
  const all = rough.get(routeKey(route)) ?? route;
  const isKnown = subjects.some(isFlagged) || countRequests(route) >= MAX_DOUBTED_REQUESTS;
  if (isKnown || all.head.requests.length <= route.head.requests.length) return verdict;
  const judged = judgeRoute(all, context);
  const suspects = judged.subjects.filter(isFlagged).map((each) => ({ ...each, ...UNCONFIRMED }));
  return {
    ...verdict,
    subjects: selectWorstOfEach([...subjects, ...suspects]),
    isDoubtful: verdict.isDoubtful || judged.hasOutlier || suspects.length > 0,
  };
}

function addPairs(
  verdict: RouteVerdict,
  rough: ReadonlyMap<string, CountedRoute>,
  replayed: ReadonlyMap<string, CountedRoute>,
  context: CountContext,
): RouteVerdict {
  const { route, subjects } = verdict;
  if (subjects.some((each) => each.verdict === 'slower')) return verdict;
  const key = routeKey(route);
  const pairs = judgePairs(rough.get(key) ?? route, replayed.get(key), context);
  switch (pairs.kind) {
    case 'proven':
      return {
        route,
        subjects: selectWorstOfEach([...subjects.filter((each) => !isFlagged(each)), ...pairs.subjects]),
        isDoubtful: false,
        hasOutlier: false,
      };
    case 'needs a replay':
      return { ...verdict, isDoubtful: true, replay: pairs.replay };
    case 'unconfirmed':
      return { ...verdict, subjects: selectWorstOfEach([...pairs.subjects, ...subjects]), isDoubtful: true };
    case 'no proof':
      return verdict;
  }
}

function describeLinks({ readings, unreadLinks }: CountContext): string[] {
  if (!readings.base.hasLinks && !readings.head.hasLinks && readings.head.hasStatements !== true)
    return ['Only response bytes were counted, because no calls to another service could be read.'];
  return unreadLinks.map((link) => describeUnreadLink(link, readings));
}
