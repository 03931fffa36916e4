// Judges the routes that a user sends only in its first iteration, such as a login.
//
// The warm-up has one such request of each commit. It may also have filled a cache or met a timer, so it can only raise a suspicion.
// Its iteration is then replayed by new users. Without a suspicion none is, because a registration would refuse them.

import { largestOf, lengthOf } from '../../../../../runtime/intervals.ts';
import { MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import { routeKey } from '../../../../observe/calls/call.ts';
import type { CountRow } from '../../../../result/documents/rows.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import { addressKey, BRANCH_REQUESTS } from '../../../../survey/replays.ts';
import type { SurveyReading } from '../../../../survey/survey.ts';
import type { IterationAddress } from '../../../../workloads/action.ts';
import { askAboutRoute } from './count-questions.ts';
import {
  type CountedRoute,
  countRequests,
  isCompared,
  MIN_SINGLE_GAIN_MS,
  pairRoutes,
  type PassReadings,
} from './counted-routes.ts';
import { type CountContext, judgeRoute } from './judge-route.ts';
import { isFlagged } from './worst-rows.ts';

export interface FirstRequestVerdict {
  /** Has the requests of the replays if there are enough, and otherwise those of the warm-up. */
  readonly route: CountedRoute;
  readonly subjects: readonly CountRow[];
  readonly question: Question;
  /** Present while a suspicion needs further replays. */
  readonly replay?: IterationAddress;
  readonly replayedRequests: number;
}

const UNCONFIRMED = {
  verdict: 'undecided',
  suspected: true,
  reason: "a user's first iteration showed this, and the system refused to repeat that iteration for a new user",
  remedy: 'Send the route in every iteration.',
} as const;

/**
 * @param context its readings have no replays
 * @param all the readings with their replays
 * @param replayed the routes in those replays, by `routeKey`
 */
export function judgeFirstRequests(
  context: CountContext,
  all: PassReadings,
  replayed: ReadonlyMap<string, CountedRoute>,
): FirstRequestVerdict[] {
  return listFirstOnlyRoutes(context.readings).map((route): FirstRequestVerdict => {
    const asked = askAboutRoute(context.scenario, route);
    if (!isCompared(route)) {
      const reason = `${route.name} was sent only in a user's first iteration, and did not succeed in both commits`;
      return { route, subjects: [], question: { ...asked, answer: 'outside the scope', reason }, replayedRequests: 0 };
    }
    const again = replayed.get(routeKey(route));
    const replayedRequests = again === undefined ? 0 : countRequests(again);
    const judged = { route, replayedRequests, question: { ...asked, answer: 'held' } } as const;
    if (again !== undefined && replayedRequests >= MIN_REQUESTS)
      return { ...judged, route: again, subjects: judgeRoute(again, context).subjects };
    const suspects = judgeRoute(route, context).subjects.filter(isFlagged);
    const subjects = suspects.map((each) => ({ ...each, ...UNCONFIRMED }));
    const replay = suspects.length > 0 || mayBeSlower(route) ? chooseReplay(route, all.head) : undefined;
    return { ...judged, subjects, ...(replay && { replay }) };
  });
}

/** Returns the routes that only the warm-up has sent, with the requests of the warm-up. */
export function listFirstOnlyRoutes({ base, head }: PassReadings): CountedRoute[] {
  const later = [base, head].flatMap(({ sent, unpaced }) => [...sent, ...(unpaced?.sent ?? [])]);
  const repeated = new Set(later.map(routeKey));
  const toFirst = (reading: SurveyReading): SurveyReading => ({
    ...reading,
    sent: reading.warmUp,
    single: reading.countedWarmUp ?? [],
  });
  return pairRoutes({ base: toFirst(base), head: toFirst(head) }).filter((route) => !repeated.has(routeKey(route)));
}

function mayBeSlower({ base, head }: CountedRoute): boolean {
  const baseMs = largestOf(base.requests.map(lengthOf));
  return largestOf(head.requests.map(lengthOf)) > Math.max(2 * baseMs, baseMs + MIN_SINGLE_GAIN_MS);
}

function chooseReplay({ head }: CountedRoute, { replays = [] }: SurveyReading): IterationAddress | undefined {
  const address = head.requests[0]?.address;
  if (address === undefined) return undefined;
  const played = replays.filter((each) => each.isNewUser === true && addressKey(each) === addressKey(address));
  return played.length < BRANCH_REQUESTS ? { ...address, isNewUser: true } : undefined;
}
