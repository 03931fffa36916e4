// Compares the requests of a test suite's runs. The limits and the rows are those of a load's counts.
//
// A route covers unlike requests here, and many occur once, so statistics within one run decide little. A rise counts if every run
// of HEAD shows it against all runs of BASE together.

import { largestOf } from '../../../../../runtime/intervals.ts';
import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import { type Call, isCounted } from '../../../../observe/calls/call.ts';
import type { CountRow } from '../../../../result/documents/rows.ts';
import { classifyStatus } from '../../../../survey/suite/kept-samples.ts';
import type { SurveyReading } from '../../../../survey/survey.ts';
import {
  type CountedRoute,
  isCompared,
  listUnreadLinks,
  pairRoutes,
  type PassReadings,
  withRequests,
} from '../counts/counted-routes.ts';
import { type CountContext, judgeRoute } from '../counts/judge-route.ts';
import { isFlagged, selectWorstOfEach } from '../counts/worst-rows.ts';
import { MIN_FOR_TYPICAL } from '../../../../compare/figures/compare-counts.ts';

export type SuiteRules = Pick<CountContext, 'scenario' | 'thresholds'>;

const IN_DOUBT = {
  verdict: 'undecided',
  suspected: true,
  reason: 'every run had this rise, but another request, a timer or a job may have made these calls',
  remedy: 'Run the tests with one worker, and turn timers off in the tested system.',
} as const;

/** Returns the readings of several runs as one. */
export function joinReadings([first, ...others]: readonly [SurveyReading, ...SurveyReading[]]): SurveyReading {
  const all = [first, ...others];
  return { ...first, sent: all.flatMap(({ sent }) => sent), single: all.flatMap(({ single }) => single) };
}

/** Returns a route for each name and class of status that both sides have. */
export function pairByStatus({ base, head }: PassReadings): CountedRoute[] {
  return [...new Set(head.single.map(classifyStatus))].flatMap((status) => {
    const select = (reading: SurveyReading): SurveyReading => {
      const single = reading.single.filter((each) => classifyStatus(each) === status);
      return { ...reading, sent: single, single };
    };
    return pairRoutes({ base: select(base), head: select(head) }).filter(isCompared);
  });
}

/** Judges one run of HEAD. */
export function judgeSuiteRun(readings: PassReadings, rules: SuiteRules): CountRow[] {
  const context = { ...rules, readings, unreadLinks: listUnreadLinks(readings) };
  const openings = readings.base.single.flatMap((request) => listNewConnections(request));
  const judge = (route: CountedRoute, base: readonly SingleRequest[], head: readonly SingleRequest[]): readonly CountRow[] =>
    judgeRoute(withRequests(route, base, head), context, { isRepeated: true }).subjects;
  const rows = pairByStatus(readings).flatMap((route) => {
    const base = route.base.requests;
    const hasOpened = base.some((each) => listNewConnections(each).length > 0);
    const head = hasOpened ? route.head.requests : route.head.requests.map((each) => withoutSetUp(each, openings));
    // A query that is sent after the response is counted in some runs only: BASE may show 3 queries and HEAD 2, with equal code.
    // Repeats check a rise, but not another change. That is listed only if it remains without these late queries.
    const ofEarly = new Set(judge(route, base.map(withoutLateCalls), head.map(withoutLateCalls)).map(({ id }) => id));
    return judge(route, base, head)
      .filter((row) => isFlagged(row) || ofEarly.has(row.id))
      .map((row) => (row.counted.isOpen === true ? { ...row, ...IN_DOUBT } : row));
  });
  return selectWorstOfEach(rows.filter((row) => !isChanceOfSize(row)));
}

function withoutLateCalls(request: SingleRequest): SingleRequest {
  return { ...request, calls: request.calls.filter(({ fromMs }) => fromMs <= request.toMs) };
}

/** Ids and dates change the size of a response, which few requests cannot tell from a real change. */
function isChanceOfSize({ verdict, unit, counted }: CountRow): boolean {
  return verdict === 'same' && unit === 'bytes' && counted.requests < MIN_FOR_TYPICAL;
}

/** Keeps the rises that all runs have, as far as they have sent the route. @param runs the subjects and the routes of each run */
export function confirmRises(
  runs: readonly { readonly subjects: readonly CountRow[]; readonly routes: ReadonlySet<string> }[],
): CountRow[] {
  return (runs[0]?.subjects ?? []).flatMap((subject): CountRow[] => {
    if (!isFlagged(subject)) return [subject];
    const { route } = subject.counted;
    const witnesses = runs.filter(({ routes }) => routes.has(route));
    const rises = witnesses.map(({ subjects }) => subjects.filter((each) => isFlagged(each) && each.counted.route === route));
    if (rises.some(({ length }) => length === 0)) return [];
    if (witnesses.length === 1)
      return [
        {
          ...subject,
          verdict: 'undecided',
          suspected: true,
          reason: 'no repeat of the tests has sent this route',
          remedy: 'Run the gate again.',
        },
      ];
    const alike = rises.flat().filter(({ id }) => id === subject.id);
    return alike.length === 1 ? [] : [alike.find(({ verdict }) => verdict === 'slower') ?? subject];
  });
}

/** Returns the calls on each connection that the request has opened. */
function listNewConnections({ calls }: SingleRequest): Call[][] {
  const connections = [...Map.groupBy(calls, ({ connection }) => connection).values()];
  return connections.filter((own) => own.some(({ kind }) => kind === 'connect')).map((own) => own.filter(isCounted));
}

/** A driver sets up a new connection in whichever request needs it. @param openings the new connections of BASE's other routes */
function withoutSetUp(request: SingleRequest, openings: readonly (readonly Call[])[]): SingleRequest {
  const setUp = listNewConnections(request).flatMap((calls) => {
    const countCommon = (other: readonly Call[]): number =>
      [...calls, undefined].findIndex((call, at) => call === undefined || call.name !== other[at]?.name);
    return calls.slice(0, largestOf(openings.map(countCommon)));
  });
  return { ...request, calls: request.calls.filter((call) => !setUp.includes(call)) };
}
