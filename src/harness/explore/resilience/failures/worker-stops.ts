// Stops a worker in the middle of its jobs: gracefully in one row, and with SIGKILL in another.

import { largestOf } from '../../../../runtime/intervals.ts';
import type { Failure, FailureContext, FailurePlan } from '../failure.ts';
import type { Dependency } from '../row-plan.ts';
import type { RunEvidence } from '../run-evidence.ts';
import { deploy, SLOWED_MS } from './deploy.ts';

const STOPPED_MS = 1_000;
/** Time for a graceful stop, and further time between the stops if the worker was not back in an earlier run. */
const SLACK_MS = { shutdown: 5_000, retry: 15_000 };
const MAX_SHIFT_MS = 50;
/** Time for which the worker works between its return and the slowing of its queue. */
const WORKING_MS = 1_500;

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
    'a service with background work gets its stop signal, and starts again. That happens twice, the second time on slowed links',
  recovery: { startSlackMs: SLACK_MS.shutdown },
  plan: (row, context) => planStops('restart', row, context),
  happenedWithoutProof: (run) => deploy.happenedWithoutProof?.(run) === true,
  whyUntested: (run) => (run.fault.proof.proven ? undefined : deploy.whyUntested?.(run)) ?? whyIdle(run),
  imitates: () => 'a deployment',
  remedyFor: (kind) =>
    kind === 'unfinished-work' || kind === 'repeated-work'
      ? 'On the stop signal, take no more jobs, finish and acknowledge the running ones, and only then exit. The queue must keep the jobs that arrive meanwhile.'
      : undefined,
  describe: ({ from }) => `when \`${from}\` is stopped gracefully`,
};

export const workerKill: Failure = {
  ...COMMON,
  name: 'worker-kill',
  summary: 'the same with SIGKILL',
  plan: (row, context) => planStops('crash', row, context),
  whyUntested: whyIdle,
  imitates: () => 'a crash, or a kill for lack of memory',
  remedyFor: (kind) =>
    kind === 'unfinished-work'
      ? 'Keep each job in the queue until its writes have succeeded, and deliver it again when its lease or its connection ends. Give those writes a unique key.'
      : undefined,
  describe: ({ from }) => `when \`${from}\` is killed`,
};

/** The first stop meets a busy worker before the write of its job. The second meets even a quick one while it waits for a reply. */
function planStops(kind: 'restart' | 'crash', { from: member, to: service }: Dependency, context: FailureContext): FailurePlan {
  const { survey, comebackMs, missedPremise } = context;
  const awayMs = STOPPED_MS + comebackMs + (missedPremise ? SLACK_MS.retry : 0);
  const jobMs = Math.min(WORKING_MS, largestOf(survey.effects.map(({ delayMs }) => delayMs)));
  const secondMs = awayMs + survey.workStartMs + jobMs + WORKING_MS + SLOWED_MS;
  return {
    // Arrivals and faults both fall on round times, so the first stop would otherwise come just before a job.
    faults: [Math.round(Math.min(jobMs / 2, MAX_SHIFT_MS)), secondMs].map((offsetMs) => ({
      fault: { kind, target: member },
      offsetMs,
      durationMs: STOPPED_MS,
    })),
    helpers: survey.dependencies
      .filter((each) => each.from === service && survey.hasTraffic(each))
      .map(({ to }) => {
        // Behind a slow queue, no job might reach the other links in time to prove their delay.
        const slowedMs = SLOWED_MS + (survey.effects.some((effect) => effect.to === to) ? WORKING_MS : 0);
        return {
          fault: { kind: 'latency', between: [member, to], delay: '150ms' },
          offsetMs: secondMs - slowedMs,
          durationMs: slowedMs + STOPPED_MS,
        };
      }),
  };
}

function whyIdle({ row, result, fault, parts: [first, second] }: RunEvidence): string | undefined {
  if (second === undefined || (first?.endMs ?? 0) > second.startMs - SLOWED_MS)
    return `\`${row.from}\` was not back in time for its second stop`;
  const hasWorked = result.ledger?.entries.some(
    ({ effect, firstMs = Infinity }) => effect.from === row.to && firstMs < fault.startMs,
  );
  return hasWorked === true ? undefined : `\`${row.to}\` had finished no job when it was stopped: raise --warmup`;
}
