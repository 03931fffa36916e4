// Sends each route alone and waits for its jobs, to learn which route causes which background write.

import { largestOf } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import { abortable } from '../../../runtime/wait.ts';
import { wallOffsetMs } from '../../../runtime/wall-offset.ts';
import { isActive, MIN_CALLS } from '../../observe/ledger/activity.ts';
import type { CallAccount } from '../../observe/ledger/call-account.ts';
import { listPossibleCauses } from '../../observe/ledger/learn-effects.ts';
import { learnFromSingles, type SingleRequest, SINGLES_PER_ROUTE } from '../../observe/ledger/learn-from-singles.ts';
import { type Ledger, preferWriting, type RouteAccount } from '../../observe/ledger/ledger.ts';
import type { Effect } from '../../result/parts/ledger.ts';
import { followPlan, type RoundBatch, type RoundProgress } from '../round-plan.ts';
import type { SurveySender } from '../survey.ts';
import type { WorkWatch } from './work-watch.ts';

/** A route that this many iterations in a row have not sent is given up, like the login of a user's first iteration. */
const MAX_FRUITLESS_ROUNDS = 5;
/** Limits for the wait after one request. */
const PAUSE_MS = { min: 300, max: 4_000 };
/** Limits for the pauses of all rounds. `resilience` cannot test a worker without their result, so it allows more. */
const BUDGET_MS = { usual: 20_000, needed: 120_000 };
/** Writes that go on for this long after a few single requests are a timer's. */
const SETTLE_MS = { worker: 8_000, serving: 2_500 };

/** Waits for the jobs of earlier requests, and returns their writes. Takes no time if there were none. */
export async function settleWork(watch: WorkWatch): Promise<CallAccount[]> {
  const { ledger, options } = watch;
  const isOfWorker = ({ call }: CallAccount): boolean => ledger.roles.isWorker(call.from);
  const listWrites = (): CallAccount[] =>
    ledger
      .listBackgroundWrites()
      .filter((each) => isOfWorker(each) || (each.calls.total > 1 && listPossibleCauses(each, ledger).length > 0));
  await watch.waitWhile(SETTLE_MS.worker, ({ nowMs, waitedMs }) => {
    const open = listWrites().find((each) => isActive(each.calls, nowMs) && (isOfWorker(each) || waitedMs < SETTLE_MS.serving));
    return open && `${open.call.from} is still writing`;
  });
  for (const { id, calls } of listWrites()) if (isActive(calls, options.clock.wallTime())) ledger.roles.timers.add(id);
  // A survey sends each route several times, so a rarer write is a timer's.
  return listWrites().filter(({ rows }) => rows.total >= MIN_CALLS);
}

export interface SinglesPlan {
  /** The ids of the routes whose jobs are awaited. Empty if that would take too long. */
  readonly routes: readonly string[];
  readonly pauseMs: number;
  readonly limitMs: number;
}

/** Plans from the ledger of a survey whose jobs have ended. @param writes its background writes */
export function planAfterSurvey(ledger: Ledger, writes: readonly CallAccount[]): SinglesPlan {
  return planSingles(ledger, estimateDelayMs(ledger, writes), BUDGET_MS.usual);
}

/** Plans from the ledger of a load. Its requests overlap, so a job may be as old as the request of any route that can cause it. */
export function planAfterLoad(ledger: Ledger, writes: readonly CallAccount[], isNeeded: boolean): SinglesPlan {
  const delaysMs = writes.flatMap(({ calls }) =>
    preferWriting(ledger.routes).map(({ accepted }) =>
      Math.min(calls.firstMs - accepted.firstMs, calls.lastMs - accepted.lastMs),
    ),
  );
  return planSingles(ledger, largestOf([...delaysMs, estimateDelayMs(ledger, writes)]), BUDGET_MS[isNeeded ? 'needed' : 'usual']);
}

function planSingles({ routes }: Ledger, delayMs: number, budgetMs: number): SinglesPlan {
  const pauseMs = Math.min(PAUSE_MS.max, PAUSE_MS.min + 1.5 * delayMs);
  const costMs = ({ length }: readonly RouteAccount[]): number => SINGLES_PER_ROUTE * length * pauseMs;
  const working = routes.filter(({ accepted }) => accepted.total > 1);
  const awaited = costMs(working) <= BUDGET_MS.usual ? working : preferWriting(working);
  return { routes: costMs(awaited) <= budgetMs ? awaited.map(({ id }) => id) : [], pauseMs, limitMs: 2 * budgetMs };
}

/** Plays iterations until each route of the plan was awaited often enough. Earlier jobs must have ended. Never rejects. */
export async function learnSingleEffects(watch: WorkWatch, sender: SurveySender, plan: SinglesPlan): Promise<Effect[]> {
  const { clock, signal, onProgress } = watch.options;
  const singles: SingleRequest[] = [];
  const endMs = clock.now() + plan.limitMs;
  const isOpen = (id: string): boolean =>
    clock.now() < endMs && plan.routes.includes(id) && singles.filter(({ route }) => route.id === id).length < SINGLES_PER_ROUTE;
  let lastRound = MAX_FRUITLESS_ROUNDS;
  const playRound = async (round: number): Promise<void> => {
    onProgress(`learning the background work of each route, round ${round}`);
    for (let isOver = false; !isOver;) {
      const step = await abortable(sender.step({ originMs: -wallOffsetMs(clock), keepsThinkTime: false }), signal);
      isOver = step.isRoundOver;
      // The links pass each request on to the watch.
      for (const request of step.requests) watch.options.links.describeRequest(request);
      const [route, ...others] = watch.ledger.routes.filter(({ id }) => isOpen(id));
      if (route === undefined) continue;
      await awaitJobs(watch, plan);
      const ledger = watch.restart();
      if (others.length > 0 || route.accepted.total !== 1) continue;
      singles.push({ route, ledger });
      lastRound = round + MAX_FRUITLESS_ROUNDS;
    }
  };
  const first = { rounds: 1 };
  const planMore = async ({ rounds }: RoundProgress): Promise<RoundBatch | undefined> =>
    rounds < lastRound && plan.routes.some(isOpen) ? first : undefined;
  watch.restart();
  try {
    if (plan.routes.some(isOpen)) await followPlan(clock, { first, planMore }, playRound);
  } catch {
    // The run reports an interrupt or a failed generator itself.
    sender.cancel();
    return [];
  }
  if (watch.ledger.accepted > 0) await awaitJobs(watch, plan);
  const isComplete = plan.routes.every((id) => singles.some(({ route }) => route.id === id));
  return isComplete || clock.now() < endMs ? learnFromSingles(singles) : [];
}

/** The jobs of several requests may wait for each other, so their pause begins anew with each write. */
async function awaitJobs(watch: WorkWatch, { routes, pauseMs }: SinglesPlan): Promise<void> {
  const { ledger } = watch;
  const requests = sum(ledger.routes, ({ id, accepted }) => (routes.includes(id) ? accepted.total : 0));
  await watch.waitWhile(Math.min(SETTLE_MS.worker, Math.max(1, requests) * pauseMs), ({ nowMs, waitedMs }) => {
    const silentMs = Math.min(waitedMs, ...ledger.listBackgroundWrites().map(({ calls }) => nowMs - calls.lastMs));
    return silentMs < pauseMs ? 'single requests were sent' : undefined;
  });
}

/** The first and the last job show how long one may take. */
function estimateDelayMs({ routes }: Ledger, writes: readonly CallAccount[]): number {
  const lastRequestMs = Math.max(...routes.map(({ accepted }) => accepted.lastMs));
  const delaysMs = writes.flatMap(({ calls }) => {
    const causes = routes.map(({ accepted }) => accepted.firstMs).filter((atMs) => atMs <= calls.firstMs);
    return [calls.firstMs - Math.max(...causes, calls.firstMs - PAUSE_MS.max), calls.lastMs - lastRequestMs];
  });
  return largestOf(delaysMs);
}
