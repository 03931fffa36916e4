// Finds the reasons why a row's run cannot be trusted.

import { formatDuration } from '../../../runtime/duration.ts';
import { medianOf } from '../../../runtime/median.ts';
import { NO_DEMAND } from '../../faults/network/disturbance.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { ScenarioData } from '../../scenario/valid-scenario.ts';
import { DEADLINE_EXCEEDED } from '../../workloads/http/answer.ts';
import { ARRIVAL_MS } from './detectors/drops-requests.ts';
import { type RowEvidence, unanswered } from './evidence.ts';
import { countCalls, describeFailures, tookMs } from './operations.ts';
import { isOutage } from './rows.ts';

/** Time after the recovery for which the load must have gone on. */
const MIN_WATCH_MS = 1_000;
/** Most of the calls of the baseline's first second must end before the fault, if there are at least this many. */
const MIN_EARLY_CALLS = 3;
/** Share of failures before the fault above which the system was not healthy. */
const UNHEALTHY = 0.2;
/** Limits for a stall of the load generator, and for the share of a second in which a member waited for a core. */
const BUSY = { stallMs: 100, cpuWait: 0.25, usedShare: 0.85 };
const OVERLOADED = { stallMs: 1_500, cpuWait: 0.8, seconds: 3 };

/** Returns why the run shows nothing about the failure, or undefined. */
export function whyInvalid({ row, result, fault, operations, warmupMs }: RowEvidence): string | undefined {
  const casualty = result.casualties?.find(({ what, atMs }) => what === 'not-started' || atMs < fault.startMs);
  if (casualty !== undefined) return casualty.reason;
  const sick = operations.find(
    ({ before, isStep }) => !isStep && countCalls(before).failed > Math.max(1, UNHEALTHY * before.length),
  );
  if (sick !== undefined) return `\`${sick.name}\` failed before the fault: ${describeFailures(sick.before)}`;
  if (operations.every(({ before }) => countCalls(before).succeeded === 0)) return 'no request succeeded before the fault';
  const slow = operations.find(({ calls, before }) => {
    const early = calls.filter(({ startMs }) => startMs >= warmupMs && startMs < warmupMs + 1_000);
    return early.length >= MIN_EARLY_CALLS && before.length < early.length / 2;
  });
  if (slow !== undefined)
    return `\`${slow.name}\` did not keep up before the fault: lower --rate, or raise the scenario's warmup`;
  // A replica that ends with an error code was stopped all the same.
  const wasStopped =
    row.failure === 'deploy' && fault.proof.observations.some((each) => each.includes('did not end in good order'));
  if (!fault.proof.proven && fault.proof.observations.includes(NO_DEMAND))
    return `\`${row.from}\` sent nothing to \`${row.to}\` before the fault: add a request that uses it, or choose other rows with --only`;
  if (!fault.proof.proven && !wasStopped)
    return `the fault '${fault.kind} ${fault.target}' is not proven: ${fault.proof.observations.join('; ')}`;
  // The delay before a deployment only helps, and needs no proof.
  return fault.proof.doubt ?? result.invalid.find((reason) => !reason.startsWith('the fault '));
}

/** Returns why the run may have missed a weakness, or undefined. */
export function whyIncomplete(evidence: RowEvidence): string | undefined {
  const { row, fault, operations, survey } = evidence;
  if (missingWatchMs(evidence) > 0)
    return `the load ended too soon after \`${row.to}\` was back, which took ${formatDuration(fault.endMs - fault.startMs)}`;
  if (operations.every(({ during }) => during.length === 0)) return 'no request was sent during the failure';
  if (row.failure === 'silent') return whyHangsUnknown(evidence);
  if (row.failure === 'deploy' && fault.proof.observations.some((each) => each.includes('SIGKILL')))
    return `\`${row.from}\` did not end on its stop signal, and was killed when its grace period was over`;
  const wasInFlight = operations.some(({ during }) => during.some(({ startMs }) => startMs < fault.startMs - ARRIVAL_MS));
  if (row.failure === 'deploy' && survey.fronts.includes(row.to) && !wasInFlight)
    return `no request was in flight when \`${row.from}\` was stopped: raise --rate`;
  return undefined;
}

/** Returns how much longer the load had to last to show whether operations recover, or to see a replica's callers cope. */
export function missingWatchMs({ row, fault, again, recoveryMs, loadEndMs, survey }: RowEvidence): number {
  if (isOutage(row)) return fault.endMs + recoveryMs + MIN_WATCH_MS - (again?.startMs ?? loadEndMs);
  return row.failure === 'deploy' && !survey.fronts.includes(row.to) ? fault.endMs - loadEndMs : 0;
}

function whyHangsUnknown({ operations, fault, timeoutMs, result }: RowEvidence): string | undefined {
  for (const { name, during, load } of operations) {
    if (unanswered(during, timeoutMs).length > 0) continue;
    const waited = during.filter(({ endMs, tookMs: ms }) => endMs >= fault.endMs && ms >= 0.8 * timeoutMs);
    if (waited.length > 0)
      return `\`${name}\` waited ${formatDuration(tookMs(waited, 1))} until the silence ended, so it is not known whether it hangs`;
    // A gRPC server may send its code itself, so that code counts only if the load has a timeout of its own.
    const codes = [DEADLINE_EXCEEDED, ...(hasOwnTimeout(result, load) ? ['DEADLINE_EXCEEDED'] : [])];
    const givenUp = during.filter(({ error = '' }) => codes.includes(error));
    if (givenUp.length > 0)
      return `the load gave \`${name}\` up after ${formatDuration(tookMs(givenUp, 1))}, so it is not known whether it hangs: remove the request's own timeout, or give the same --timeout`;
  }
  return undefined;
}

function hasOwnTimeout({ configuration }: ScenarioResult, load: string): boolean {
  const { loads } = configuration as Partial<Pick<ScenarioData, 'loads'>>;
  return (loads?.[load]?.workload as { readonly timeoutMs?: number } | undefined)?.timeoutMs !== undefined;
}

/** Says how far other work kept the load generator from running, and the members between the failure's start and `untilMs`. */
export function machineState({ result, fault }: RowEvidence, untilMs: number): 'calm' | 'busy' | 'overloaded' {
  const { instrument, memberResources = [], machineUse } = result;
  const stallMs = Math.max(instrument.lag.max, instrument.eventLoopDelay.max);
  const waits = memberResources.map(({ at, figures }) =>
    at.map((atMs, index) => (atMs < fault.startMs || atMs > untilMs ? 0 : (figures.cpuWait?.[index] ?? 0))),
  );
  const isStarved = waits.some((own) => own.filter((share) => share >= OVERLOADED.cpuWait).length >= OVERLOADED.seconds);
  if (stallMs >= OVERLOADED.stallMs || isStarved) return 'overloaded';
  const cpuWait = Math.max(0, ...waits.flat());
  const usedShare = machineUse === undefined ? 0 : medianOf(machineUse.busyCores) / machineUse.cores;
  return stallMs >= BUSY.stallMs || cpuWait >= BUSY.cpuWait || usedShare >= BUSY.usedShare ? 'busy' : 'calm';
}
