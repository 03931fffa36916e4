// Divides the calls of a row's run into those before, during and after the failure. Detectors read the result.

import type { Call } from '../../result/documents/details.ts';
import { CUT_OFF } from '../../result/parts/subjects.ts';
import type { FaultWindow, MemberFailure } from '../../result/schema.ts';
import type { Member } from '../../systems/running-system.ts';
import { judgeCallerExit } from './caller-exits.ts';
import type { ControlRun, Knowledge } from './knowledge.ts';
import { groupAssertions, groupCalls, type Operation } from './operations.ts';
import type { Played } from './player.ts';
import type { RowPlan } from './row-plan.ts';
import { isOutage, type Row } from './rows.ts';
import { matchesOperation, matchesWords, type RowSelector } from './selector.ts';
import type { Survey } from './survey.ts';
import type { ResilienceTarget } from './variant.ts';
import type { ObservedOperation, RunEvidence } from './run-evidence.ts';

export interface RowEvidence extends RunEvidence {
  readonly row: Row;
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
  const [fault, again] = [
    plan.kinds.length === 0 ? windowOfLoad(row, plan) : joinWindows(parts),
    joinWindows(own.filter((each) => !parts.includes(each))),
  ];
  if (fault === undefined) return undefined;
  const firstFaultMs = Math.min(fault.startMs, ...result.faults.map(({ startMs }) => startMs));
  const declared = isOutage(row) ? optional.filter((selector) => matchesWords(selector, [row.from, row.to])) : [];
  const { exits = [], readiness = [] } = details;
  knowledge.addExits(exits.filter(({ atMs }) => atMs < firstFaultMs));
  // Several rows may judge the same run.
  const isNew = knowledge.addRun(details);
  const loadEndMs = Math.min(plan.durationMs, ...result.loads.map(({ endMs = Infinity }) => endMs));
  // A slow flow still begins requests when the load is over. The end of the run cuts them off before their time is up, however
  // well the service works, so they are no failures.
  const isCutShort = ({ startMs, tookMs, error }: Call): boolean =>
    error === CUT_OFF && startMs > loadEndMs && tookMs < timeoutMs;
  const observe = (operation: Operation): ObservedOperation => {
    const { name } = operation;
    const calls = operation.calls.filter((call) => !isCutShort(call));
    const before = calls.filter(({ startMs, endMs }) => startMs >= warmupMs && endMs < firstFaultMs);
    const during = calls.filter(({ startMs, endMs }) => endMs >= fault.startMs && startMs < fault.endMs);
    // The second failure may be the cause if a request fails that was still waiting in a queue.
    const after = calls.filter(
      ({ startMs, endMs, error }) =>
        startMs >= fault.endMs &&
        (again === undefined || endMs < again.startMs || (error === undefined && startMs < again.startMs - 1_000)),
    );
    if (isNew) knowledge.addCalm(name, before);
    const unused =
      fault.proof.proven && operation.assertion === undefined ? row.failure.whyUnused?.(row, before, during) : undefined;
    if (unused !== undefined) knowledge.addUnused(name, row, unused);
    return {
      ...operation,
      calls,
      cutShort: operation.calls.length - calls.length,
      before,
      during,
      after,
      late: after.filter(({ startMs }) => startMs >= fault.endMs + recoveryMs),
      calm: knowledge.calm(name),
      whyUnused: knowledge.whyUnused(operation, row),
      unusedPart: row.failure.findUnusedPart?.(row, operation, survey),
      isOptional: declared.some((selector) => matchesOperation(selector, operation)),
    };
  };
  const isDone = (member: string): boolean =>
    knowledge.isJob(member) && exits.findLast((exit) => exit.member === member)?.code === 0;
  const { failureMs, stopped } = plan;
  const run = { row, result, members, fault, stopped, exits, recoveryMs, mayRecoverLater: plan.allowedRecoveryMs > recoveryMs };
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
    statements: details.statements ?? [],
    casualties: (result.casualties ?? []).filter(counts),
    resumeMs: plan.load.changes?.find((_, at, all) => all[at - 1]?.rate(1) === 0)?.atMs,
    giveUpMs: plan.load.giveUpMs,
    // The user vouches for a rate that the command has not raised.
    endures: Object.keys(plan.extras.rates).length === 0 || knowledge.endures,
    longCalls,
    readiness,
    isWatchedLongest: plan.extras.watchesLongest,
    control: knowledge.control,
    timeoutMs,
    warmupMs,
  };
}

/** Returns the window of a failure that only changes the load. A run that does not send its whole load is invalid. */
function windowOfLoad({ failure }: Row, { failureStartMs: startMs, failureMs }: RowPlan): FaultWindow {
  const proof = { proven: true, observations: [] };
  return { kind: failure.name, target: 'the load', nodes: [], startMs, endMs: startMs + failureMs, proof };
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

/** Names a row's failure after it has ended, such as 'the restart of `db`'. */
export function describePastFailure(row: Row): string {
  return row.failure.describePast(row);
}

/** Says when something happens in a row, such as 'while `db` is silent'. */
export function describeFailure(row: Row): string {
  return row.failure.describe(row);
}
