// Compares the jobs of each worker. Its totals tell whether they have changed, and single jobs are then judged like requests.

import { largestOf } from '../../../../../runtime/intervals.ts';
import { formatCount, plural } from '../../../../../runtime/numbers.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { DISMISSING_REQUESTS, findDirection, type LimitRule } from '../../../../compare/figures/compare-samples.ts';
import { countLimit } from '../../../../compare/figures/count-rule.ts';
import { MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import { routeKey } from '../../../../observe/calls/call.ts';
import type { CountRow } from '../../../../result/documents/rows.ts';
import { callKey } from '../../../../result/parts/calls.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import type { WorkerCalls } from '../../../../survey/effects/worker-calls.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import { type Side, SIDES } from '../../benchmarks/paired-round.ts';
import { type CountedRoute, countRequests, isCompared, pairRoutes, type PassReadings } from './counted-routes.ts';
import { type CountContext, judgeRoute } from './judge-route.ts';
import { toWorkerOwner } from '../scenario-rows.ts';
import { isFlagged, selectWorstOfEach } from './worst-rows.ts';

export interface JudgedWorker {
  readonly changes: readonly CountRow[];
  readonly question: Question;
  /** Present if further single jobs could change the answer. See `Wait`. */
  readonly evidence?: number;
}

type Totals = Readonly<Record<Side, WorkerCalls['calls']>>;

/** A queue's own commands vary with the timing of its jobs. Totals that differ by no more than this are equal. */
const NOISE = { calls: 3, share: 0.04 };
/** Single jobs that show this share of a total's rise explain it. */
const EXPLAINED_SHARE = 0.7;
/** A rise that this many jobs of each route do not repeat was that of a timer, or of the worker's start. */
const MAX_JOBS = 30;

export function listPolls({ base, head }: PassReadings): Set<string> {
  return new Set([base, head].flatMap(({ workers }) => workers?.ongoing.map(callKey) ?? []));
}

/**
 * A service that gets requests may run their jobs itself. Returns the `callKey`s of its calls between requests, if HEAD makes one
 * of them far more often. Those of BASE are included, because a query's text may have changed.
 */
export function suspectOwnJobs(
  { base, head }: PassReadings,
  countOwnCalls: (side: Side) => ReadonlyMap<string, number> | undefined,
): string[] {
  const { idleCalls = [] } = head;
  if (idleCalls.length === 0) return [];
  const before = countOwnCalls('base');
  const after = countOwnCalls('head');
  const hasGrown = (key: string): boolean => {
    const former = before?.get(key) ?? 0;
    return (after?.get(key) ?? 0) > Math.max(countLimit('statements', former), former + MAX_JOBS);
  };
  return idleCalls.some(hasGrown) ? [...idleCalls, ...(base.idleCalls ?? [])] : [];
}

export function judgeWorkers(context: CountContext): JudgedWorker[] {
  const { scenario, readings } = context;
  const base = readings.base.workers;
  const head = readings.head.workers;
  if (base === undefined || head === undefined) return [];
  const polls = listPolls(readings);
  const ofBase = new Set(base.calls.map(callKey));
  const work = [base, head].flatMap((side) => [...side.calls, ...side.ongoing.filter(({ isWrite }) => isWrite)]);
  return [...new Set(work.map(({ from }) => from))].map((service): JudgedWorker => {
    const asked = { topic: 'worker', name: makeId(scenario, `jobs of ${service}`), figure: 'counts' };
    const answer = (question: Question): JudgedWorker => ({ changes: [], question });
    const select = ({ calls }: WorkerCalls): WorkerCalls['calls'] =>
      calls.filter((each) => each.from === service && !polls.has(callKey(each)));
    const totals = { base: select(base), head: select(head) };
    const isLate = head.ongoing.some((each) => each.from === service && each.isWrite && ofBase.has(callKey(each)));
    if (isLate || head.ongoing.some(({ from, isBacklog }) => from === service && isBacklog)) {
      const reason = isLate
        ? `${service} finished its jobs in BASE, but was still working in HEAD`
        : `${service} did not finish its jobs in time, so they could not be counted`;
      const remedy = 'Raise `backgroundWork.drainTimeout` in the scenario, if its jobs are meant to take longer.';
      return answer({ ...asked, answer: 'not answered', reason, remedy });
    }
    const idle = SIDES.find((side) => totals[side].length === 0);
    // A new worker has nothing to be compared with, whereas a service of both commits has gained its first job.
    const getsRequests = readings.base.single.some(({ calls }) => calls.some(({ from }) => from === service));
    if (idle !== undefined && !(getsRequests && totals.head.length > 0)) {
      const reason = `no calls of ${service} began and ended with the requests in ${idle.toUpperCase()}`;
      return answer({ ...asked, answer: 'outside the scope', reason });
    }
    const held = { ...asked, answer: 'held' } as const;
    return haveChanged(totals) ? judgeJobs(service, totals, held, context) : answer(held);
  });
}

/** A change leads only to single jobs. So calls have a tighter limit than `countLimit`, within which a rare loop would stay. */
function haveChanged(totals: Totals): boolean {
  const limitCalls: LimitRule = (total) => total + Math.max(NOISE.calls, NOISE.share * total);
  const limitBytes: LimitRule = (bytes) => countLimit('link bytes', bytes);
  const differ = ({ base, head }: Totals, field: 'total' | 'bytes', limitFor: LimitRule): boolean =>
    findDirection({ base: sum(base, (each) => each[field]), head: sum(head, (each) => each[field]) }, limitFor) !== 'same';
  if (differ(totals, 'bytes', limitBytes)) return true;
  const inBase = Map.groupBy(totals.base, callKey);
  const inHead = Map.groupBy(totals.head, callKey);
  return [...inBase.keys(), ...inHead.keys()].some((key) => {
    const ofCall = { base: inBase.get(key) ?? [], head: inHead.get(key) ?? [] };
    return differ(ofCall, 'total', limitCalls) || differ(ofCall, 'bytes', limitBytes);
  });
}

function judgeJobs(service: string, totals: Totals, held: Question, context: CountContext): JudgedWorker {
  const { readings } = context;
  const all = pairJobs(service, readings).filter(isCompared);
  const routes = all.filter((route) => SIDES.some((side) => countCalls(route, side) > 0));
  const owner = toWorkerOwner(context.scenario, `jobs of ${service}`);
  const judged = routes.map((route) => ({ route, ...judgeRoute(route, context, { owner }) }));
  const rows = judged.flatMap(({ route, subjects }) => subjects.map((each) => addRoute(each, makeId(route.name))));
  // A change within the limit may be that of the queue's own commands.
  const changes = selectWorstOfEach(rows.filter(({ verdict }) => verdict !== 'same'));
  const base = sum(totals.base, ({ total }) => total);
  const head = sum(totals.head, ({ total }) => total);
  const jobs = routes.length === 0 ? largestOf(all.map(countRequests)) : Math.min(...routes.map(countRequests));
  const isExplained = jobs >= MIN_REQUESTS && (head <= base || projectRise(routes, readings) >= EXPLAINED_SHARE * (head - base));
  // One costly job can account for the rise, but gets no row until further jobs have repeated it.
  const isUnconfirmed = judged.some(({ hasOutlier, subjects }) => hasOutlier && !subjects.some(isFlagged));
  const isKnown = (isExplained && !isUnconfirmed) || jobs >= MAX_JOBS || changes.some(({ verdict }) => verdict === 'slower');
  const needsMore = !isKnown || judged.some(({ hasOutlier }) => hasOutlier) || rows.some(({ fewSamples }) => fewSamples);
  const evidence = Math.min(jobs, DISMISSING_REQUESTS) + sum(rows.flatMap(({ counted }) => counted.risen ?? []));
  if (isKnown) return { changes, question: held, ...(needsMore && { evidence }) };
  const reason = `${service} made ${plural(head, 'call')} in HEAD and ${formatCount(base)} in BASE, and too few single jobs could be counted to explain that`;
  const remedy = 'Send the routes that queue jobs in every iteration, and let the worker take a job at once.';
  return { changes, question: { ...held, answer: 'not answered', reason, remedy }, evidence };
}

function pairJobs(service: string, readings: PassReadings): CountedRoute[] {
  const select = (side: Side): PassReadings[Side] => {
    const { jobs = [] } = readings[side];
    const single = jobs.map((job) => ({ ...job, calls: job.calls.filter(({ from }) => from === service) }));
    return { ...readings[side], sent: single, single };
  };
  return pairRoutes({ base: select('base'), head: select('head') });
}

function countCalls(route: CountedRoute, side: Side): number {
  return sum(route[side].requests, ({ calls }) => calls.length);
}

/** Returns the rise of the worker's total, if all earlier jobs were like the single ones. */
function projectRise(routes: readonly CountedRoute[], readings: PassReadings): number {
  const project = (side: Side): number => {
    const { warmUp, sent, unpaced } = readings[side];
    const accepted = [...warmUp, ...sent, ...(unpaced?.sent ?? [])].filter(({ outcome }) => outcome === 'ok');
    const byRoute = Map.groupBy(accepted, routeKey);
    return sum(
      routes,
      (route) => ((byRoute.get(routeKey(route))?.length ?? 0) * countCalls(route, side)) / route[side].requests.length,
    );
  };
  return project('head') - project('base');
}

function addRoute(subject: CountRow, causedBy: string): CountRow {
  const { counted, reason } = subject;
  return {
    ...subject,
    reason: [`caused by ${causedBy}`, ...(reason === undefined ? [] : [reason])].join(', '),
    counted: { ...counted, causedBy },
  };
}
