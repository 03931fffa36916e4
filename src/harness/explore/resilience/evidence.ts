// Divides the calls of a row's run into those before, during and after the failure. Detectors read the result.

import type { Call, LinkCall, MemberExit, MemberReadiness, TrafficReading } from '../../result/documents/details.ts';
import type { FaultWindow, MemberFailure, ScenarioResult } from '../../result/schema.ts';
import type { Tally } from '../../result/parts/subjects.ts';
import type { Member } from '../../systems/running-system.ts';
import { judgeCallerExit } from './caller-exits.ts';
import type { LongCall } from './long-calls.ts';
import type { ControlRun, Knowledge } from './knowledge.ts';
import { groupAssertions, groupCalls, type Operation } from './operations.ts';
import type { Played } from './player.ts';
import type { Limits, RowPlan } from './row-plan.ts';
import { isOutage, type Row } from './rows.ts';
import { matchesOperation, matchesWords, type RowSelector } from './selector.ts';
import type { Survey } from './survey.ts';
import type { ResilienceTarget } from './variant.ts';

export interface ObservedOperation extends Operation {
  /** Calls that began after the warm-up, and ended before any fault. */
  readonly before: readonly Call[];
  /** Calls that were in flight at any time of the failure. */
  readonly during: readonly Call[];
  /** Calls that began after the failure, and ended before the next one. */
  readonly after: readonly Call[];
  /** The calls of `after` that began when the time for recovery was over. */
  readonly late: readonly Call[];
  /** Counts without faults, of all runs so far. */
  readonly calm: Tally;
  /** The observation that the operation does not use the dependency. Undefined if it does, or if that is not known. */
  readonly whyUnused: string | undefined;
  /** Whether the user has declared that it must work without the dependency. */
  readonly isOptional: boolean;
}

export interface RowEvidence extends Limits {
  readonly row: Row;
  readonly result: ScenarioResult;
  readonly members: readonly Member[];
  readonly survey: Pick<Survey, 'dependencies' | 'fronts' | 'hasTraffic' | 'servicesOf'>;
  /** The row's failure. A restart ends when the member is ready again. */
  readonly fault: FaultWindow;
  /** The faults that make up `fault`, in the order in which they began. */
  readonly parts: readonly FaultWindow[];
  /** The second failure, if the run had two. */
  readonly again: FaultWindow | undefined;
  /** Planned duration of the failure. */
  readonly failureMs: number;
  /** When the load stopped beginning operations. */
  readonly loadEndMs: number;
  readonly operations: readonly ObservedOperation[];
  /** The checks and iterations of flows. Only their failures say something, and not their times. */
  readonly assertions: readonly ObservedOperation[];
  readonly traffic: readonly TrafficReading[];
  /** The HTTP and gRPC calls between members. */
  readonly linkCalls: readonly LinkCall[];
  readonly exits: readonly MemberExit[];
  /** The run's casualties, without jobs that ended with exit code 0, and without callers that their restart policy covers. */
  readonly casualties: readonly MemberFailure[];
  readonly readiness: readonly MemberReadiness[];
  /** Whether the load went on for long enough to tell a slow recovery from none. */
  readonly isWatchedLongest: boolean;
  /** Whether the failure allows a back-off that is longer than this run. Failures at its end are then no weakness yet. */
  readonly mayRecoverLater: boolean;
  /** When the load went on after its pause. Undefined if it did not pause. */
  readonly resumeMs: number | undefined;
  readonly longCalls: readonly LongCall[];
  /** Undefined until a detector has asked for it. */
  readonly control: ControlRun | undefined;
  /** A run of the same row in which the link counted connections instead of refusing them, if a detector has asked for it. */
  readonly counted?: RowEvidence | undefined;
}

export interface EvidenceContext {
  readonly target: Pick<ResilienceTarget, 'valid'>;
  readonly members: readonly Member[];
  readonly survey: Survey;
  readonly knowledge: Knowledge;
  readonly optional: readonly RowSelector[];
}

/** A timer may fire this much before its planned time. */
const EARLY_MS = 100;

/** Returns the evidence of a run, and adds what it shows of the healthy system to the knowledge. Undefined if no fault began. */
export function gatherEvidence(
  row: Row,
  plan: RowPlan,
  { result, details, longCalls = [] }: Played,
  context: EvidenceContext,
): RowEvidence | undefined {
  const { target, members, survey, knowledge, optional } = context;
  const { timeoutMs, recoveryMs, warmupMs } = plan.limits;
  const own = result.faults.filter(({ kind }) => plan.kinds.includes(kind));
  const parts = own.filter(({ startMs }) => startMs < plan.secondMs - EARLY_MS);
  const [fault, again] = [joinWindows(parts), joinWindows(own.filter((each) => !parts.includes(each)))];
  if (fault === undefined) return undefined;
  const firstFaultMs = Math.min(...result.faults.map(({ startMs }) => startMs));
  const declared = isOutage(row) ? optional.filter((selector) => matchesWords(selector, [row.from, row.to])) : [];
  const { exits = [], readiness = [] } = details;
  knowledge.addExits(exits.filter(({ atMs }) => atMs < firstFaultMs));
  // Several rows may judge the same run.
  const isNew = knowledge.addRun(details);
  const observe = (operation: Operation): ObservedOperation => {
    const { name, calls } = operation;
    const before = calls.filter(({ startMs, endMs }) => startMs >= warmupMs && endMs < firstFaultMs);
    const during = calls.filter(({ startMs, endMs }) => endMs >= fault.startMs && startMs < fault.endMs);
    const after = calls.filter(
      ({ startMs, endMs }) =>
        startMs >= fault.endMs && (again === undefined || endMs < again.startMs || startMs < again.startMs - 1_000),
    );
    if (isNew) knowledge.addCalm(name, before);
    if (row.failure.addsDelay && fault.proof.proven && operation.assertion === undefined)
      knowledge.addDelayed(name, row, before, during);
    return {
      ...operation,
      before,
      during,
      after,
      late: after.filter(({ startMs }) => startMs >= fault.endMs + recoveryMs),
      calm: knowledge.calm(name),
      whyUnused: knowledge.whyUnused(operation, row),
      isOptional: declared.some((selector) => matchesOperation(selector, operation)),
    };
  };
  const isDone = (member: string): boolean =>
    knowledge.isJob(member) && exits.findLast((exit) => exit.member === member)?.code === 0;
  const loadEndMs = Math.min(plan.durationMs, ...(result.loads ?? []).map(({ endMs = Infinity }) => endMs));
  const { failureMs } = plan;
  const run = { row, result, members, fault, exits, recoveryMs, mayRecoverLater: plan.allowedRecoveryMs > recoveryMs };
  const counts = (casualty: MemberFailure): boolean =>
    !isDone(casualty.member) && (judgeCallerExit(casualty, run) ?? 'failed') === 'failed';
  return {
    ...run,
    survey,
    parts,
    again,
    failureMs,
    loadEndMs,
    operations: groupCalls(details.calls, target.valid.loads).map(observe),
    assertions: groupAssertions(details, target.valid.loads).map(observe),
    traffic: details.traffic,
    linkCalls: details.linkCalls ?? [],
    casualties: (result.casualties ?? []).filter(counts),
    resumeMs: plan.pause?.resumeMs,
    longCalls,
    readiness,
    isWatchedLongest: plan.extras.watchesLongest,
    control: knowledge.control,
    timeoutMs,
    warmupMs,
  };
}

/** Returns one window from the first start to the last end. It has the name and the proof of a fault that is not proven, if any. */
function joinWindows(windows: readonly FaultWindow[]): FaultWindow | undefined {
  const shown = windows.find(({ proof }) => !proof.proven || proof.doubt !== undefined) ?? windows[0];
  return (
    shown && {
      ...shown,
      startMs: Math.min(...windows.map(({ startMs }) => startMs)),
      endMs: Math.max(...windows.map(({ endMs }) => endMs)),
    }
  );
}

/** Returns the calls that got no response in time. A function without a timeout gets its response, but too late. */
export function unanswered(calls: readonly Call[], timeoutMs: number): Call[] {
  return calls.filter(({ tookMs }) => tookMs >= 0.95 * timeoutMs);
}

/** Names a row's failure after it has ended, such as 'the restart of `db`'. */
export function describePastFailure(row: Row): string {
  return row.failure.describePast(row);
}

/** Says when something happens in a row, such as 'while `db` is silent'. */
export function describeFailure(row: Row): string {
  return row.failure.describe(row);
}
