// Turns a pass of single requests into subjects of the gate's result.

import { plural } from '../../../../../runtime/numbers.ts';
import { compareMedians, compareSamples } from '../../../../compare/figures/compare-samples.ts';
import { countLimit, selectLargest } from '../../../../compare/figures/count-rule.ts';
import { includeDoubtful, isInDoubt, MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import { routeKey } from '../../../../observe/calls/call.ts';
import type { GateRatios, GateSubject } from '../../../../result/documents/gate.ts';
import { linkName } from '../../../../result/parts/calls.ts';
import type { Question, PlannedQuestion } from '../../../../result/parts/questions.ts';
import { nameCount } from '../../../../result/shown-names.ts';
import type { Edge } from '../../../../links/call-report.ts';
import type { Threshold } from '../../../lists/thresholds.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import type { CountSamples, ExplainedChange } from './count-samples.ts';
import { answerLinks, answerRoute, listFirstOnlyRoutes, nameRoute } from './count-questions.ts';
import {
  alwaysFails,
  type CountedRoute,
  countRequests,
  isCompared,
  listUnreadLinks,
  pairRoutes,
  type PassReadings,
  sampleTotals,
} from './counted-routes.ts';
import { sampleRepeatedCalls } from './repeated-calls.ts';
import { sampleStatementBytes } from './statement-bytes.ts';
import { sampleUnreadTraffic } from './unread-links.ts';
import { compareWorkers } from './worker-counts.ts';
import { askRoute } from '../../../lists/listed-ids.ts';
import { findLimit, TOTALS } from '../../../lists/count-limits.ts';

export interface JudgedCounts {
  readonly routes: readonly CountedRoute[];
  /** The counts that changed. */
  readonly changes: readonly GateSubject[];
  /** The routes that always fail in HEAD, and never in BASE. The rounds judge those, if there are any. */
  readonly losses: readonly GateSubject[];
  /** Whether each link, and each route that is not among the losses, could be compared. */
  readonly questions: readonly Question[];
  /** Whether more requests could decide a count, or reach a rare route. */
  readonly needsMore: boolean;
  readonly notes: readonly string[];
}

interface CountContext {
  readonly scenario: string;
  readonly thresholds: readonly Threshold[];
  readonly readings: PassReadings;
  readonly unreadLinks: readonly Edge[];
}

/** A route or a worker. */
interface CountOwner {
  readonly asked: PlannedQuestion;
  readonly name: string;
  readonly requests: number;
}

type Count = Pick<CountSamples, 'quantity' | 'link'>;

interface JudgedRoute {
  readonly subjects: readonly GateSubject[];
  readonly hasOutlier: boolean;
}

const MIN_ROUNDS_FOR_BRANCHES = 20;
const WORST_FIRST: readonly GateSubject['verdict'][] = ['slower', 'undecided', 'faster', 'same'];
const LOOP_REMEDY =
  'Let the gate read these calls, for example by turning TLS off for the test, or list the rise in results/accepted.json.';
const OPEN_RANGE = {
  verdict: 'undecided',
  fewSamples: true,
  reason:
    "the count is uncertain, because a timer or a job makes the same calls. These are BASE's lowest and HEAD's highest possible value",
  remedy: 'Turn that timer or job off in the tested system, or move it to a service of its own.',
} as const;
const NO_ROUNDS: GateRatios = { rounds: [], judged: 0, pSlower: 1, pFaster: 1 };
const COUNT = {
  kind: 'scenario',
  measure: 'calls',
  unit: 'per operation',
  better: 'lower',
  first: NO_ROUNDS,
  seconds: 0,
} as const;

export function judgeCounts(scenario: string, readings: PassReadings, thresholds: readonly Threshold[]): JudgedCounts {
  const routes = pairRoutes(readings);
  const context: CountContext = { scenario, thresholds, readings, unreadLinks: listUnreadLinks(readings) };
  const workers = compareWorkers(scenario, readings.base.workers, readings.head.workers);
  const ofWorkers = workers.flatMap((each) =>
    each.changes.flatMap((change) => judgeChange({ ...each, asked: { topic: 'worker', name: each.id } }, change, context)),
  );
  const judged = judgeRoutes(routes, context);
  // A queue's own commands vary with the timing of its jobs, so a worker's change within the limit is not shown.
  const changes = [...judged.flatMap(({ subjects }) => subjects), ...ofWorkers.filter(({ verdict }) => verdict !== 'same')];
  const { lost = [], kept = [] } = Object.groupBy(routes, (route) => (isLost(route) ? 'lost' : 'kept'));
  return {
    routes,
    changes,
    losses: lost.map((route) => ({
      ...COUNT,
      id: `${nameRoute(scenario, route)} failures`,
      question: { ...askRoute(scenario, route), figure: 'failures' },
      measure: 'failures',
      unit: 'percent',
      verdict: 'slower',
      base: 0,
      head: 100,
    })),
    questions: [
      ...kept.map((route) => answerRoute(scenario, route, readings)),
      ...listFirstOnlyRoutes(scenario, readings),
      ...answerLinks(scenario, readings),
      ...workers.map(({ question }) => question),
    ],
    needsMore:
      judged.some(({ hasOutlier }) => hasOutlier) ||
      changes.some(({ fewSamples }) => fewSamples) ||
      routes.some((route) => isRare(route, readings.head.rounds)),
    notes: describeLinks(context).filter((note) => !changes.some(({ reason }) => reason === note)),
  };
}

/** Returns the subject of a scenario that has no counts, for a gate that measures nothing else. */
export function withoutCounts(scenario: string, verdict: 'failed' | 'undecided', reason: string): GateSubject {
  const question = { topic: 'scenario', name: scenario, figure: 'counts' };
  return { ...COUNT, id: `${scenario} counts`, question, verdict, reason };
}

function isLost({ base, head }: CountedRoute): boolean {
  return base.sent > 0 && base.failed === 0 && head.sent >= MIN_REQUESTS && alwaysFails(head);
}

function isRare(route: CountedRoute, rounds: number): boolean {
  const sides = [route.base, route.head];
  if (sides.some((side) => alwaysFails(side) && side.sent >= MIN_REQUESTS)) return false;
  const isOccasional = sides.every(({ sent, failed }) => sent - failed < rounds);
  // A flow that skips a route in some iterations may have branches that it has not taken yet.
  if (rounds < MIN_ROUNDS_FOR_BRANCHES) return isOccasional || !isCompared(route);
  return isOccasional && !isCompared(route) && sides.some(({ sent, failed }) => sent - failed < MIN_REQUESTS);
}

/** Where timers may have made some calls, a count is a range. The routes are then judged in the best and in the worst case for HEAD. */
function judgeRoutes(routes: readonly CountedRoute[], context: CountContext): JudgedRoute[] {
  const { readings } = context;
  const open = new Set([...readings.base.single, ...readings.head.single].filter(isInDoubt).map(routeKey));
  const pairWithMost = (side: Side): Map<string, CountedRoute> => {
    if (open.size === 0) return new Map();
    const widened = { ...readings, [side]: { ...readings[side], single: readings[side].single.map(includeDoubtful) } };
    return new Map(pairRoutes(widened).map((route) => [routeKey(route), route]));
  };
  const [best, worst] = [pairWithMost('base'), pairWithMost('head')];
  return routes.filter(isCompared).map((route) => {
    const key = routeKey(route);
    if (!open.has(key)) return judgeRoute(route, context);
    const atBest = judgeRoute(best.get(key) ?? route, context);
    // A timer meets only some requests, so in the worst case these would always look like a new loop.
    const atWorst = judgeRoute(worst.get(key) ?? route, context, (...args) => ({
      change: compareMedians(...args),
      hasOutlier: false,
    }));
    // A rare loop looks like a timer. With all doubtful calls on both sides, the timers cancel out, and the loop remains.
    const withAll = judgeRoute({ ...route, base: (best.get(key) ?? route).base, head: (worst.get(key) ?? route).head }, context);
    const subjects = judgeRanges(atBest.subjects, atWorst.subjects);
    const isFlagged = subjects.some(({ verdict }) => verdict === 'slower' || verdict === 'undecided');
    const rare = isFlagged ? [] : withAll.subjects.filter(({ counted }) => counted?.risen !== undefined);
    return {
      subjects: [
        ...subjects.filter(({ id }) => !rare.some((each) => each.id === id)),
        ...rare.map((each) => ({ ...each, ...OPEN_RANGE, reason: `${each.reason}; a timer or a job may have made these calls` })),
      ],
      hasOutlier: atBest.hasOutlier || withAll.hasOutlier,
    };
  });
}

function judgeRanges(best: readonly GateSubject[], worst: readonly GateSubject[]): GateSubject[] {
  const certain = best.filter(({ verdict, counted }) => verdict === 'slower' || counted?.risen !== undefined);
  const possible = worst.flatMap((subject): GateSubject[] => {
    const { id, verdict, base, head } = subject;
    if (certain.some((each) => each.id === id)) return [];
    const isSame = best.some((each) => each.id === id && each.base === base && each.head === head);
    if (isSame || verdict === 'faster') return [subject];
    // A certain rise has failed the route already.
    return verdict === 'same' || certain.length > 0 ? [] : [{ ...subject, ...OPEN_RANGE }];
  });
  return [...certain, ...possible];
}

function judgeRoute(route: CountedRoute, context: CountContext, compare = compareSamples): JudgedRoute {
  const owner = { asked: askRoute(context.scenario, route), name: route.name, requests: countRequests(route) };
  let hasOutlier = false;
  const judge = (samples: CountSamples): GateSubject[] => {
    const compared = compare(samples, findLimit(owner.asked, samples, context));
    const change = compared.change && samples.explain(compared.change);
    hasOutlier ||= compared.hasOutlier;
    return change === undefined ? [] : judgeChange(owner, { ...samples, ...change }, context, samples.after.length);
  };
  const totals = sampleTotals(route).flatMap(judge);
  // A total names its loops already. A second row with the same verdict would need a second entry in accepted.json.
  const isCovered = (loop: GateSubject): boolean => {
    const verdict = totals.find(({ counted }) => counted?.quantity === (loop.counted && TOTALS[loop.counted.quantity]))?.verdict;
    return verdict === 'slower' || (verdict === 'undecided' && loop.verdict === 'undecided');
  };
  const loops = sampleRepeatedCalls(route)
    .flatMap(judge)
    .filter((loop) => !isCovered(loop));
  // More queries or rows bring more bytes, which for the same reason get no row of their own.
  const bytes = [...totals, ...loops].some(isLargeRise) ? [] : sampleStatementBytes(route);
  const unread = context.unreadLinks.flatMap((link) =>
    sampleUnreadTraffic(link, describeUnreadLink(link, context.readings), route.base.requests, route.head.requests),
  );
  const parts = [...loops, ...[...bytes, ...unread].flatMap(judge)].filter(
    ({ verdict, counted }) => verdict !== 'same' || counted?.quantity === 'round trips',
  );
  return { subjects: [...totals, ...[...Map.groupBy(parts, ({ id }) => id).values()].flatMap(selectWorst)], hasOutlier };
}

/** Whether a count has risen beyond its default limit, even if thresholds.json allows that. */
function isLargeRise({ counted, base = 0, head = 0 }: GateSubject): boolean {
  return counted !== undefined && head > countLimit(counted.quantity, base);
}

/** The loops of a route share an id, and so do its links to one service. The worst stands for all, and names their causes. */
function selectWorst(subjects: readonly GateSubject[]): GateSubject[] {
  const causes = selectLargest(subjects.flatMap((each) => each.causes ?? []));
  return subjects
    .toSorted(
      (a, b) => WORST_FIRST.indexOf(a.verdict) - WORST_FIRST.indexOf(b.verdict) || (b.first.ratio ?? 1) - (a.first.ratio ?? 1),
    )
    .slice(0, 1)
    .map((worst) => (worst.causes === undefined ? worst : { ...worst, causes: [...new Set([...worst.causes, ...causes])] }));
}

function judgeChange(
  owner: CountOwner,
  change: Count & ExplainedChange,
  context: CountContext,
  headRequests = owner.requests,
): GateSubject[] {
  const { quantity, base, head, isCertain, risen, note, link, causes = [] } = change;
  const { asked, requests } = owner;
  const limitFor = findLimit(asked, change, context);
  const limit = limitFor(base);
  // Among readable statements, a new loop of this size would fail. Round trips cannot tell it from as many different statements.
  const loopLimit = findLimit(asked, change, context, (value) => value + countLimit('repeated statements', 0))(base);
  const mayBeLoop = quantity === 'round trips' && head > loopLimit && head <= limit;
  const verdict = !isCertain || mayBeLoop ? 'undecided' : head > limit ? 'slower' : base > limitFor(head) ? 'faster' : 'same';
  const doubt =
    requests < MIN_REQUESTS
      ? `only ${plural(requests, 'request')} could be counted. Send the route in every iteration`
      : `the count varies too much among ${requests} requests. Let them ask for the same data, or raise the limit in thresholds.json`;
  const remarks = [
    risen && `in ${risen.length} of ${plural(headRequests, 'request')}`,
    verdict === 'slower' && note,
    !isCertain && `too few samples: ${doubt}`,
  ].filter((each) => typeof each === 'string');
  return [
    {
      ...COUNT,
      id: `${asked.name} ${nameCount(quantity, link?.to)}`,
      question: { ...asked, figure: nameCount(quantity, link?.to) },
      ...((quantity === 'response bytes' || quantity === 'link bytes') && { measure: 'traffic', unit: 'bytes' }),
      verdict,
      ...(remarks.length > 0 && { reason: remarks.join('; ') }),
      ...(!isCertain && { fewSamples: true, suspected: true }),
      ...(mayBeLoop && { reason: `the ${head - base} further round trips may be one query in a loop`, remedy: LOOP_REMEDY }),
      base,
      head,
      first: { ...NO_ROUNDS, ratio: Math.max(1, head) / Math.max(1, base) },
      counted: {
        route: owner.name,
        quantity,
        ...(link !== undefined && { service: link.to }),
        requests,
        ...(risen && { risen: risen.length }),
        limit: mayBeLoop ? loopLimit : limit,
      },
      ...(causes.length > 0 && { causes }),
    },
  ];
}

function describeLinks({ readings, unreadLinks }: CountContext): string[] {
  if (!readings.base.hasLinks && !readings.head.hasLinks)
    return ['Only response bytes were counted, because no calls to another service could be read.'];
  return unreadLinks.map((link) => describeUnreadLink(link, readings));
}

function describeUnreadLink(link: Edge, { base, head }: PassReadings): string {
  const unread = [...head.unread, ...base.unread].find((each) => linkName(each) === linkName(link));
  const why = unread === undefined ? '.' : `, because ${unread.cause}. To see each call: ${unread.remedy}`;
  return `Calls from ${link.from} to ${link.to} are counted as round trips and bytes${why}`;
}
