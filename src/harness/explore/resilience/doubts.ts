// Finds the reasons why a row's run cannot be trusted.

import { formatDuration } from '../../../runtime/duration.ts';
import { medianOf } from '../../../runtime/median.ts';
import { plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import { perSecond } from '../../load/statistics/rates.ts';
import { growsThroughout } from '../../observe/ledger/job-waits.ts';
import { describeUnproven } from '../../result/evidence.ts';
import { whyWorkUnknown } from './background-work.ts';
import { within } from './call-lists.ts';
import { judgeCallerExit } from './caller-exits.ts';
import { isFailedRestart } from './detectors/dies.ts';
import type { RowEvidence } from './evidence.ts';
import { bytesOnLink } from './run-evidence.ts';
import { observeLink } from './link-use.ts';
import { countCalls, describeFailures, failuresAmong, type Operation } from './operations.ts';
import { hasLink, isOutage } from './rows.ts';

/** Time after the recovery for which the load must have gone on. */
const MIN_WATCH_MS = 1_000;
/** Most of the calls of the baseline's first second must end before the fault, if there are at least this many. */
const MIN_EARLY_CALLS = 3;
/** Share of failures before the fault above which the system was not healthy. */
const UNHEALTHY = 0.2;
/** Limits for a stall of the load generator, and for the share of a second in which a member waited for a core. */
const BUSY = { stallMs: 100, cpuWait: 0.25, usedShare: 0.85 };
const OVERLOADED = { stallMs: 1_500, cpuWait: 0.8, seconds: 3 };

/** Returns why the run shows nothing about the failure, or undefined. @param needsProof whether the fault must be proven */
export function whyInvalid(evidence: RowEvidence, needsProof: boolean): string | undefined {
  const { row, result, fault, casualties } = evidence;
  const casualty = casualties.find(
    (each) =>
      (each.what === 'not-started' || each.atMs < fault.startMs) &&
      judgeCallerExit(each, evidence) === undefined &&
      !isFailedRestart(each, evidence),
  );
  const unhealthy = casualty?.reason ?? whyCold(evidence) ?? whyOverloaded(evidence);
  if (unhealthy !== undefined) return unhealthy;
  const lacksProof = needsProof && !fault.proof.proven;
  const [skipped] = needsProof ? (result.skippedFaults ?? []) : [];
  if (skipped !== undefined) return `the fault '${skipped.kind} ${skipped.target}' was skipped: ${skipped.reason}`;
  if (lacksProof && hasLink(row) && bytesOnLink(evidence, undefined, fault.startMs) === 0)
    return `\`${row.from}\` sent nothing to \`${row.to}\` before the fault: add a request that uses it, or leave the test out with --skip`;
  if (lacksProof && row.failure.happenedWithoutProof?.(evidence) !== true) return describeUnproven(fault);
  return fault.proof.doubt ?? whyMismeasured(evidence);
}

/** Returns why the run's figures are wrong, or undefined. Unproven faults keep a row from passing, but hide no weakness. */
export function whyMismeasured({ result, giveUpMs }: RowEvidence): string | undefined {
  const kinds = result.invalidKinds;
  // Detectors judge times, so a late generator counts here even if it gave the run only a warning. Callers that give up
  // have a short timeout, which makes that warning too strict, so the premise of their rows judges the generator.
  return (
    result.invalid.find((_, at) => kinds[at] !== 'unproven-fault') ?? (giveUpMs === undefined ? result.lateness?.[0] : undefined)
  );
}

/** Returns why the system was not working properly when the fault began, or undefined. A longer warm-up may help. */
export function whyCold(evidence: RowEvidence): string | undefined {
  const { operations, warmupMs, fault } = evidence;
  const sick = operations.find(
    ({ before, isStep }) => !isStep && countCalls(before).failed > Math.max(1, UNHEALTHY * before.length),
  );
  if (sick !== undefined)
    return `\`${sick.name}\` failed before the fault: ${describeFailures(sick.before)}. Make it work without a fault, or lower --rate`;
  if (operations.every(({ before }) => countCalls(before).succeeded === 0))
    return 'no request succeeded before the fault: raise --warmup if the system starts slowly';
  // The first iteration of a flow also logs in, so it takes longer than those of the survey.
  if (fault.proof.beforeAnySuccess === true) return 'no iteration had succeeded before the fault: raise --warmup';
  const slow = operations.find(({ calls, before }) => {
    const early = calls.filter(({ startMs }) => startMs >= warmupMs && startMs < warmupMs + 1_000);
    return early.length >= MIN_EARLY_CALLS && before.length < early.length / 2;
  });
  return (
    slow &&
    `\`${slow.name}\` did not keep up with ${describeRate(slow, evidence)} after a warm-up of ${formatDuration(warmupMs)}: lower --rate, or raise --warmup`
  );
}

/** A queue that grows before the fault makes requests fail sooner or later, so their failures say nothing about the recovery. */
function whyOverloaded(evidence: RowEvidence): string | undefined {
  const { operations, assertions } = evidence;
  if ([...operations, ...assertions].every(({ late }) => failuresAmong(late).length === 0)) return undefined;
  const queueing = operations.find(({ before }) => growsThroughout(before.map(({ tookMs }) => tookMs)));
  return (
    queueing &&
    `\`${queueing.name}\` got steadily slower even before the fault, so the load of ${describeRate(queueing, evidence)} is too high: lower --rate`
  );
}

/** Names the rate at which an operation was sent before the fault, so that the user can choose a lower one. */
function describeRate({ calls }: Operation, { warmupMs, fault }: RowEvidence): string {
  const sent = within(calls, [warmupMs, fault.startMs]).length;
  return `about ${plural(Math.max(1, Math.round(perSecond(sent, fault.startMs - warmupMs))), 'request')} a second`;
}

/** Returns why a run whose flows did not finish shows no recovery, or undefined. A load that is too high has the same effect. */
export function whyUnfinished({ operations }: RowEvidence): string | undefined {
  const count = sum(operations, ({ cutShort }) => cutShort);
  if (count === 0) return undefined;
  return `the system had not caught up with the load when the run ended, which cut off ${plural(count, 'request')}: lower --rate to see whether the failure is the cause`;
}

/** Returns why nothing that the run watched can speak for the row's link, or undefined. */
export function whyNoWitness(evidence: RowEvidence): string | undefined {
  const { row, survey, operations } = evidence;
  if (!hasLink(row) || !isOutage(row)) return undefined;
  const [from, to] = [`\`${row.from}\``, `\`${row.to}\``];
  const advice = 'add a request that makes it do so, or leave the test out with --skip';
  const [link] = observeLink(evidence);
  if (link === undefined || (link.bytesBefore === 0 && !survey.hasTraffic(row)))
    return `${from} does not use ${to} while the load runs, so nothing that was watched depends on this link: ${advice}`;
  const isSeenByLoad = operations.some(({ during, calm }) => calm.failed === 0 && failuresAmong(during).length > 0);
  // A restart also fails the other callers of the dependency, so the load's failures need not come from this link.
  const isOnlyCaller =
    row.failure.actsOn !== 'dependency' || survey.dependencies.every((each) => each.to !== row.to || each.from === row.from);
  if (link.isUsedAgain || (isSeenByLoad && isOnlyCaller)) return undefined;
  return `${from} did not use ${to} after the failure, and was not seen to use it that late in a healthy run either: ${advice}`;
}

/** Returns why the load ended too soon to show the recovery, or undefined. */
export function whyTooShort(evidence: RowEvidence): string | undefined {
  const { row, fault } = evidence;
  if (missingWatchMs(evidence) <= 0) return undefined;
  const back = `\`${row.to || row.failure.name}\` was ${row.to ? 'back' : 'over'}, which took ${formatDuration(fault.endMs - fault.startMs)}`;
  return `the load ${evidence.resumeMs === undefined ? 'ended' : 'went on'} too soon after ${back}: run that test again on an idle machine`;
}

/** Returns why the run may have missed a weakness, or undefined. */
export function whyIncomplete(evidence: RowEvidence): string | undefined {
  const { row, operations, resumeMs } = evidence;
  if (resumeMs === undefined && operations.every(({ during }) => during.length === 0))
    return 'no request was sent during the failure: raise --rate';
  return row.failure.whyUntested?.(evidence) ?? whyWorkUnknown(evidence);
}

/** Returns how much longer the load had to last to show whether operations recover, or to see a replica's callers cope. */
export function missingWatchMs(evidence: RowEvidence): number {
  const { row, fault, again, recoveryMs, loadEndMs } = evidence;
  const usualMs = isOutage(row) ? fault.endMs + recoveryMs + MIN_WATCH_MS - (again?.startMs ?? loadEndMs) : 0;
  return row.failure.overrunMs?.(evidence) ?? usualMs;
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
