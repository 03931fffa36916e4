// Stops a worker in the middle of its jobs: gracefully in one row, and with SIGKILL in another.

import { largestOf } from '../../../../runtime/intervals.ts';
import type { Failure, FailureContext, FailurePlan, PlannedFault } from '../failure.ts';
import type { Dependency } from '../row-plan.ts';
import type { RunEvidence } from '../run-evidence.ts';
import { isJobQueue } from '../survey.ts';
import { deploy, SLOWED_MS } from './deploy.ts';

const STOPPED_MS = 1_000;
/** Time for a graceful stop, and further time between the stops if the worker was not back in an earlier run. */
const SLACK_MS = { shutdown: 5_000, retry: 15_000 };
const MAX_SHIFT_MS = 50;
/** Time for which the worker works between its return and the slowing of its queue. */
const WORKING_MS = 1_500;
/** Time in which the running jobs finish their writes before a later kill, beyond their usual duration. */
const FINISHING_MS = 1_000;

const COMMON = {
  actsOn: 'worker',
  isOutage: true,
  failsByChance: true,
  loadLevel: 'light',
  skipsDetector: (kind) => ['amplifies', 'leaks', 'stale-connections'].includes(kind),
  describePast: ({ from }) => `the restart of \`${from}\``,
} satisfies Partial<Failure>;

export const workerStop: Failure = {
  ...COMMON,
  name: 'worker-stop',
  summary:
    'a service with background work gets its stop signal, and starts again. That happens twice, the second time while its dependencies are slowed',
  recovery: { startSlackMs: SLACK_MS.shutdown },
  plan: (row, context) => planStops('restart', row, context),
  happenedWithoutProof: (run) => deploy.happenedWithoutProof?.(run) === true,
  whyUntested: (run) => (run.fault.proof.proven ? undefined : deploy.whyUntested?.(run)) ?? whyIdle(run),
  imitates: () => 'a deployment',
  remedyFor: (kind) =>
    kind === 'unfinished-work' || kind === 'repeated-work'
      ? 'On the stop signal, take no more jobs, finish and acknowledge the running ones, and only then exit. The queue must keep the jobs that arrive meanwhile. A worker may also have fetched jobs that it never began, so turn on the redelivery of stalled jobs.'
      : undefined,
  describe: ({ from }) => `when \`${from}\` is stopped gracefully`,
};

export const workerKill: Failure = {
  ...COMMON,
  name: 'worker-kill',
  summary:
    'like `worker-stop`, but with SIGKILL. If the queue is a separate service, the worker is also killed while a job waits to write its results. If running a job twice would do harm, it is killed once more before a finished job is acknowledged. That kill needs a lasting connection to the queue through a proxy',
  plan: (row, context) => planStops('crash', row, context),
  whyUntested: whyIdle,
  imitates: () => 'a crash, or a kill for lack of memory',
  remedyFor: (kind) =>
    kind === 'unfinished-work'
      ? 'Keep each job in the queue until its writes have succeeded, and deliver it again when its lease or its connection ends. Give those writes a unique key.'
      : undefined,
  describe: ({ from }) => `when \`${from}\` is killed`,
};

/**
 * The first stop meets a busy worker before the write of its job. The second meets even a quick one while it waits for a reply.
 * Before a third kill, the connections to the queue go dead, so that the running jobs are done but never acknowledged.
 * Before the last one, the stores of results are blocked, so that a job has left the queue but cannot finish.
 */
function planStops(kind: 'restart' | 'crash', { from: member, to: service }: Dependency, context: FailureContext): FailurePlan {
  const { survey, comebackMs, missedPremise } = context;
  const awayMs = STOPPED_MS + comebackMs + (missedPremise ? SLACK_MS.retry : 0);
  const jobMs = Math.min(WORKING_MS, largestOf(survey.effects.map(({ delayMs }) => delayMs)));
  const secondMs = awayMs + survey.workStartMs + jobMs + WORKING_MS + SLOWED_MS;
  const links = survey.dependencies.filter((each) => each.from === service && survey.hasTraffic(each));
  const hasResults = ({ to }: Dependency): boolean => survey.effects.some((effect) => effect.to === to);
  const stop = (offsetMs: number): PlannedFault => ({ fault: { kind, target: member }, offsetMs, durationMs: STOPPED_MS });
  // A helper has no effect on a worker that is not back yet, which is no reason to go without it.
  const isKept = missedPremise;
  const slow = (link: Dependency, fromMs: number, toMs: number): PlannedFault => ({
    fault: { kind: 'latency', between: [member, link.to], delay: '150ms' },
    offsetMs: fromMs,
    durationMs: toMs - fromMs,
    isKept: isKept && hasResults(link),
  });
  // Arrivals and faults both fall on round times, so the first stop would otherwise come just before a job.
  const faults = [stop(Math.round(Math.min(jobMs / 2, MAX_SHIFT_MS))), stop(secondMs)];
  // Behind a slow queue, no job might reach the other links in time to prove their delay.
  const helpers = links.map((link) =>
    slow(link, secondMs - SLOWED_MS - (hasResults(link) ? WORKING_MS : 0), secondMs + STOPPED_MS),
  );
  const queues = links.filter((link) => isJobQueue(link, survey));
  const canGoDead = (link: Dependency): boolean => link.isShortLived !== true && !survey.isOnPackets;
  const isRepeatHarmful = survey.effects.some(({ from, isCumulative }) => from === service && isCumulative);
  if (kind === 'restart' || queues.length === 0) return { faults, helpers };
  const finishingMs = jobMs + FINISHING_MS;
  let deadMs = 2 * secondMs;
  const killBehind = (blocked: readonly Dependency[]): void => {
    faults.push(stop(deadMs + finishingMs));
    for (const link of blocked)
      helpers.push({
        // A hold also blocks new connections, but it delivers a write that was already sent.
        fault: { kind: canGoDead(link) ? 'dead-connections' : 'hold', between: [member, link.to] },
        offsetMs: deadMs,
        durationMs: finishingMs + STOPPED_MS,
        isKept,
      });
    deadMs += finishingMs + secondMs;
  };
  if (isRepeatHarmful && queues.some(canGoDead)) {
    helpers.push(...links.filter(hasResults).map((link) => slow(link, deadMs - SLOWED_MS, deadMs)));
    killBehind(queues.filter(canGoDead));
  }
  const stores = links.filter(hasResults);
  if (stores.length > 0) killBehind(stores);
  return { faults, helpers };
}

function whyIdle({ row, result, fault, parts }: RunEvidence): string | undefined {
  if (parts.length < 2 || parts.some(({ endMs }, at) => endMs > (parts[at + 1]?.startMs ?? Infinity) - SLOWED_MS))
    return `\`${row.from}\` was not back in time for its next stop`;
  const hasWorked = result.ledger?.entries.some(
    ({ effect, firstMs = Infinity }) => effect.from === row.to && firstMs < fault.startMs,
  );
  return hasWorked === true ? undefined : `\`${row.to}\` had finished no job when it was stopped: raise --warmup`;
}
