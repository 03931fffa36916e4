// Judges the exits of a caller that starts while its dependency is down. Such an exit is fine if a restart policy brings the
// caller back.

import type { MemberFailure } from '../../result/schema.ts';
import { membersOf } from './traffic.ts';
import type { RunEvidence } from './run-evidence.ts';

/** The part of `RowEvidence` that is known before its casualties are chosen. */
type Run = Pick<RunEvidence, 'row' | 'result' | 'members' | 'fault' | 'stopped' | 'exits' | 'recoveryMs' | 'mayRecoverLater'>;

/** restarted: the member is back for good. undecided: it is being restarted, and only a longer run can tell. */
type ExitOutcome = 'restarted' | 'undecided' | 'failed';

/** Returns undefined if the casualty is not a caller that the row has started. */
export function judgeCallerExit({ member, what, atMs }: MemberFailure, run: Run): ExitOutcome | undefined {
  const { row, result, members, fault, exits, recoveryMs, mayRecoverLater } = run;
  if (!run.stopped.includes(row.from) || !membersOf(row.from, members).includes(member) || atMs < fault.startMs) return undefined;
  const returns = result.roles.filter((change) => change.node === member && change.role !== 'down' && change.atMs > atMs);
  const lastExitMs = exits.findLast((exit) => exit.member === member)?.atMs ?? atMs;
  if (lastExitMs < fault.endMs + recoveryMs && returns.some((change) => change.atMs > lastExitMs)) return 'restarted';
  const endings = (result.casualties ?? []).filter((other) => other.member === member && other.what === 'ended');
  return what === 'ended' && mayRecoverLater && (endings.length > 1 || returns.length > 0) ? 'undecided' : 'failed';
}

export function listCallerExits(run: Run, outcome: ExitOutcome): MemberFailure[] {
  return (run.result.casualties ?? []).filter((casualty) => judgeCallerExit(casualty, run) === outcome);
}
