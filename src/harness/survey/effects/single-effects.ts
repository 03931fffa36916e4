// Sends each route alone and waits for its jobs, to learn which route causes which background write.

import { largestOf } from '../../../runtime/intervals.ts';
import { abortable } from '../../../runtime/wait.ts';
import { wallOffsetMs } from '../../../runtime/wall-offset.ts';
import { isActive, MIN_CALLS } from '../../observe/ledger/activity.ts';
import type { CallAccount } from '../../observe/ledger/call-account.ts';
import { learnFromSingles, listPossibleCauses } from '../../observe/ledger/learn-effects.ts';
import { isReadRoute, type Ledger } from '../../observe/ledger/ledger.ts';
import type { Effect } from '../../result/parts/ledger.ts';
import type { SurveySender } from '../survey.ts';
import type { WorkWatch } from './work-watch.ts';

const ROUNDS = 2;
/** Limits for the wait after one request. */
const PAUSE_MS = { min: 300, max: 4_000 };
/** Limit for the pauses of all rounds. */
const BUDGET_MS = 20_000;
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

/**
 * Learns the effects of single requests. The watch's ledger must have a survey, whose jobs have ended. Never rejects.
 * @param writes the background writes of that survey
 */
export async function learnSingleEffects(
  watch: WorkWatch,
  sender: SurveySender,
  writes: readonly CallAccount[],
): Promise<Effect[]> {
  const { links, clock, signal, onProgress } = watch.options;
  const { routes } = watch.ledger;
  const pauseMs = choosePauseMs(watch.restart(), writes);
  const fits = ({ length }: readonly unknown[]): boolean => ROUNDS * length * pauseMs <= BUDGET_MS;
  const awaitsReads = fits(routes);
  if (!fits(routes.filter((route) => !isReadRoute(route)))) return [];
  const singles: Ledger[] = [];
  const endMs = clock.now() + 2 * BUDGET_MS;
  try {
    for (let round = 1; round <= ROUNDS; round++) {
      onProgress(`learning the background work of each route, round ${round} of ${ROUNDS}`);
      for (let isOver = false; !isOver;) {
        const step = await abortable(sender.step({ originMs: -wallOffsetMs(clock), keepsThinkTime: false }), signal);
        const requests = step.requests.map((each) => links.describeRequest(each));
        isOver = step.isRoundOver;
        if (requests.length === 0) continue;
        const waits = clock.now() < endMs && (awaitsReads || !requests.every(isReadRoute));
        await watch.waitWhile(waits ? pauseMs : 0, () => 'one request was sent');
        singles.push(watch.restart());
      }
    }
  } catch {
    // The run reports an interrupt or a failed generator itself.
    sender.cancel();
    return [];
  }
  return clock.now() < endMs ? learnFromSingles(singles) : [];
}

/** The first and the last job of the survey show how long one may take. */
function choosePauseMs({ routes }: Ledger, writes: readonly CallAccount[]): number {
  const lastRequestMs = Math.max(...routes.map(({ accepted }) => accepted.lastMs));
  const delaysMs = writes.flatMap(({ calls }) => {
    const causes = routes.map(({ accepted }) => accepted.firstMs).filter((atMs) => atMs <= calls.firstMs);
    return [calls.firstMs - Math.max(...causes, calls.firstMs - PAUSE_MS.max), calls.lastMs - lastRequestMs];
  });
  return Math.min(PAUSE_MS.max, PAUSE_MS.min + 1.5 * largestOf(delaysMs));
}
