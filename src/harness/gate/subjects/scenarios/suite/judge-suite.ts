// Compares the requests of a test suite's runs. The limits and the rows are those of a load's counts.
//
// A route covers unlike requests here, and many occur once, so statistics within one run decide little. A rise counts if every run
// of HEAD shows it against all runs of BASE together.

import { largestOf, quantileOf } from '../../../../../runtime/intervals.ts';
import {
  compareSamples,
  findDirection,
  type LimitRule,
  type SampleChange,
  type SampleComparison,
  type Samples,
} from '../../../../compare/figures/compare-samples.ts';
import { includeDoubtful, type SingleRequest } from '../../../../observe/calls/attribution.ts';
import { type Call, isCounted } from '../../../../observe/calls/call.ts';
import type { CountRow } from '../../../../result/documents/rows.ts';
import { classifyStatus } from '../../../../survey/suite/kept-samples.ts';
import type { SurveyReading } from '../../../../survey/survey.ts';
import { type CountedRoute, isCompared, listUnreadLinks, pairRoutes, type PassReadings } from '../counts/counted-routes.ts';
import { isFlagged } from '../counts/judge-ranges.ts';
import { type CountContext, judgeRoute, selectWorstOfEach } from '../counts/judge-route.ts';
import { sum } from '../../../../../runtime/sum.ts';
import type { GateCause } from '../../../../result/documents/causes.ts';

export type SuiteRules = Pick<CountContext, 'scenario' | 'thresholds'>;

const IN_DOUBT = {
  verdict: 'undecided',
  suspected: true,
  reason: 'every run had this rise, but another request, a timer or a job may have made these calls',
  remedy: 'Run the tests with one worker, and turn timers off in the tested system.',
} as const;
/** A rise of the typical request needs so many requests on each side, because one more miss of a cache moves the median of few. */
const MIN_FOR_TYPICAL = 8;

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
  const judge = (route: CountedRoute, base: readonly SingleRequest[], head: readonly SingleRequest[]) =>
    judgeRoute({ ...route, base: { ...route.base, requests: base }, head: { ...route.head, requests: head } }, context, {
      compare,
    }).subjects.map((each) => withoutUsualCauses(each, base));
  const subjects = pairByStatus(readings).flatMap((route): CountRow[] => {
    const lowest = route.base.requests;
    const highest = lowest.map(includeDoubtful);
    const hasOpened = lowest.some((each) => listNewConnections(each).length > 0);
    const head = hasOpened ? route.head.requests : route.head.requests.map((each) => withoutSetUp(each, openings));
    // A late call falls into its request's turn in only some runs. A repeat tests a rise, but nothing tests the other changes.
    const ofEarly = judge(route, lowest.map(withoutLateCalls), head.map(withoutLateCalls));
    const ofLowest = judge(route, lowest, head).filter((each) => isFlagged(each) || ofEarly.some(({ id }) => id === each.id));
    const ofHighest = judge(route, highest, head.map(includeDoubtful));
    // The same timers run on both sides, so a change must show at both ends of the ranges.
    const certain = ofLowest.filter((each) =>
      ofHighest.some((other) => other.id === each.id && isFlagged(other) === isFlagged(each)),
    );
    return certain.some(isFlagged)
      ? certain
      : [...certain, ...ofHighest.filter(isFlagged).map((each) => ({ ...each, ...IN_DOUBT }))];
  });
  return selectWorstOfEach(subjects.filter((each) => !isChanceOfSize(each)));
}

function withoutLateCalls(request: SingleRequest): SingleRequest {
  return { ...request, calls: request.calls.filter(({ fromMs }) => fromMs <= request.toMs) };
}

/** Ids and dates change the size of a response, which few requests cannot tell from a real change. */
function isChanceOfSize({ verdict, unit, counted }: CountRow): boolean {
  return verdict === 'same' && unit === 'bytes' && (counted?.requests ?? 0) < MIN_FOR_TYPICAL;
}

/** Keeps the rises that all runs have, as far as they have sent the route. @param runs the subjects and the routes of each run */
export function confirmRises(
  runs: readonly { readonly subjects: readonly CountRow[]; readonly routes: ReadonlySet<string> }[],
): CountRow[] {
  return (runs[0]?.subjects ?? []).flatMap((subject): CountRow[] => {
    if (!isFlagged(subject)) return [subject];
    const { route = '' } = subject.counted ?? {};
    const witnesses = runs.filter(({ routes }) => routes.has(route));
    const rises = witnesses.map(({ subjects }) => subjects.filter((each) => isFlagged(each) && each.counted?.route === route));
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

function compare(samples: Samples, limitFor: LimitRule): SampleComparison {
  const { before, after } = samples;
  const fewest = Math.min(before.length, after.length);
  const base = largestOf(before);
  const risen = fewest === 0 ? [] : after.flatMap((value, at) => (value > limitFor(base) ? at : []));
  if (risen.length > 0) {
    const head = quantileOf(
      after.filter((value) => value > limitFor(base)),
      0.5,
    );
    return { change: { base, head, isCertain: true, ...(risen.length < after.length && { risen }) }, hasOutlier: false };
  }
  const ofRank = findRiseOfRank(samples, limitFor);
  if (ofRank !== undefined) return { change: ofRank, hasOutlier: false };
  const { change } = compareSamples(samples, limitFor);
  const isClear =
    change !== undefined && (change.isCertain || (fewest >= MIN_FOR_TYPICAL && quantileOf(after, 0) > limitFor(change.base)));
  if (isClear) return { change: { ...change, isCertain: true }, hasOutlier: false };
  // Tests have little data, so a rise within the limit may be a loop. It is listed if every request has it.
  const lowest = fewest === 0 ? base : quantileOf(after, 0);
  return { change: lowest > base ? { base, head: lowest, isCertain: true } : undefined, hasOutlier: false };
}

/**
 * A costly request of one test must not hide a rise in the cheap request of another. If all runs have sent the route equally often,
 * each request is compared with those of the same rank in BASE. A count like one of BASE may be a miss of a cache, and is no rise.
 */
function findRiseOfRank({ before, after }: Samples, limitFor: LimitRule): SampleChange | undefined {
  const runs = before.length / after.length;
  if (!Number.isInteger(runs) || runs === 0) return undefined;
  const inBase = before.toSorted((a, b) => a - b);
  for (const [rank, head] of after.toSorted((a, b) => a - b).entries()) {
    const base = inBase[(rank + 1) * runs - 1];
    if (base === undefined || head <= limitFor(base)) continue;
    if (before.some((other) => findDirection({ base: other, head }, limitFor) === 'same')) continue;
    return { base, head, isCertain: true, risen: after.flatMap((value, at) => (value === head ? at : [])) };
  }
  return undefined;
}

/** The median of unlike requests jumps with one retry, so a count that some request of BASE has too explains no rise. */
function withoutUsualCauses(subject: CountRow, base: readonly SingleRequest[]): CountRow {
  const isUsual = ({ name, unit, head }: GateCause): boolean =>
    base.some(
      ({ calls }) =>
        sum(
          calls.filter((call) => call.name === name),
          ({ rows = 0 }) => (unit === 'rows' ? rows : 1),
        ) >= head,
    );
  const causes = subject.causes?.filter((each) => !isUsual(each)) ?? [];
  return isFlagged(subject) && causes.length > 0 ? { ...subject, causes } : subject;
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
