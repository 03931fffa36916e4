// Finds members that exited by themselves or failed to restart. Such a failure is a finding about the system under test.
// The run is INVALID instead only if the harness or the machine may be the cause.

import { formatDuration } from '../../../runtime/duration.ts';
import type { MemberFailure, FaultWindow } from '../../result/schema.ts';
import type { SystemEvent } from '../../systems/running-system.ts';

type Exit = SystemEvent & { readonly type: 'exited' };
type Cause = Pick<FaultWindow, 'kind' | 'nodes' | 'startMs' | 'endMs'> & {
  readonly excuses?: readonly MemberFailure['what'][];
  /** Whether the fault restarts its members when it ends. */
  readonly restarts?: boolean;
};

/**
 * Matches the error of a member whose port is in use. Another program on this machine may take the port while the member is down.
 */
const PORT_TAKEN = /EADDRINUSE|address already in use/i;

/** A member that is not ready this long after all other faults have ended is not waiting for one of them. */
const UNDISTURBED_MS = 20_000;

/** Picks the unexpected exits and failed restarts from a system's events. `others` has all other events. */
export function findMemberFailures(
  events: readonly SystemEvent[],
  faults: readonly Cause[],
  originWallMs: number,
): { readonly casualties: MemberFailure[]; readonly others: SystemEvent[] } {
  if (events.some(isOurFailure)) return { casualties: [], others: [...events] };
  const inOrder = faults.toSorted((a, b) => a.startMs - b.startMs);
  const casualties: MemberFailure[] = [];
  const others: SystemEvent[] = [];
  const wipedMs = new Map<string, number>();
  for (const event of events) {
    const atMs = event.wallMs - originWallMs;
    if (event.type === 'wiped') wipedMs.set(event.member, atMs);
    const earlier = inOrder.filter(({ startMs }) => startMs <= atMs);
    const failure = isMemberFailure(event, earlier.length > 0)
      ? describeFailure(event, atMs, earlier, wipedMs.get(event.member))
      : undefined;
    if (failure === undefined) others.push(event);
    else casualties.push(failure);
  }
  return { casualties, others };
}

export type Death = Pick<MemberFailure, 'member' | 'reason' | 'lastLines'>;

/** Returns the first unexpected exit of each member, in a system that gets no faults. */
export function findDeaths(events: readonly SystemEvent[]): Death[] {
  if (events.some(isOurFailure)) return [];
  const exits = events.filter((event) => isMemberFailure(event, false));
  return exits
    .filter((exit) => exit === exits.find(({ member }) => member === exit.member))
    .map(({ member, how, outputTail }) => ({
      member,
      reason: `${member} ended by itself (${how})`,
      lastLines: outputTail?.split('\n') ?? [],
    }));
}

export function describeDeaths(deaths: readonly Death[]): string {
  return deaths.map(({ reason }) => reason).join('; ');
}

/** Whether the harness's own simulated disk or link proxy broke. No member is blamed in such a run. */
function isOurFailure(event: SystemEvent): boolean {
  return event.type === 'disk-failed' || (event.type === 'exited' && event.isOurs === true);
}

function isMemberFailure(event: SystemEvent, isAfterFault: boolean): event is Exit {
  if (event.type !== 'exited') return false;
  if (event.mayBeDone) return isAfterFault;
  return event.failedStart === undefined ? !event.expected : !PORT_TAKEN.test(event.outputTail ?? '');
}

/**
 * Describes an exit as a member failure, and names the fault that most likely caused it. Returns undefined for a slow restart that an
 * overlapping fault may explain.
 * @param earlier the faults that had begun, in order
 * @param wipedMs when the member's data was last deleted
 */
function describeFailure(exit: Exit, atMs: number, earlier: readonly Cause[], wipedMs = -1): MemberFailure | undefined {
  const { member, failedStart, outputTail } = exit;
  const what = failedStart === undefined ? 'ended' : 'not-started';
  const own = earlier.filter(({ nodes }) => nodes.includes(member));
  // A fault that damaged the member's data may allow the member to exit. That permission outlasts later faults, and ends only
  // when the data is wiped.
  const excuse = own.findLast(({ excuses, startMs }) => excuses !== undefined && startMs > wipedMs);
  const excused = excuse?.excuses?.includes(what) === true;
  const starter = failedStart === undefined ? undefined : own.findLast(({ restarts }) => restarts === true);
  const suspect = failedStart === undefined ? nearestFault(earlier, member, atMs) : (starter ?? own.at(-1) ?? earlier.at(-1));
  const cause = excused ? excuse : suspect;
  if (failedStart === 'late' && mayHaveWaited(starter ?? cause, earlier, atMs)) return undefined;
  // A member may end before the load begins, but a result has no earlier time than 0.
  return {
    member,
    what,
    atMs: Math.max(0, atMs),
    reason: reasonOf(exit, atMs, cause),
    lastLines: outputTail?.split('\n') ?? [],
    excused,
  };
}

/**
 * Returns a fault that was active at `atMs`, preferably a fault on the member itself. If no fault was active, returns the fault
 * that ended last.
 */
function nearestFault(earlier: readonly Cause[], member: string, atMs: number): Cause | undefined {
  const inForce = earlier.filter(({ endMs }) => atMs <= endMs);
  const byEnd = earlier.toSorted((a, b) => a.endMs - b.endMs);
  return inForce.findLast(({ nodes }) => nodes.includes(member)) ?? inForce.at(-1) ?? byEnd.at(-1);
}

/**
 * Whether another fault overlapped `cause`. If so, a healthy member may have started slowly because it waited for unreachable
 * peers. That is no excuse if the other fault had ended long before the member's time was up, at `lateMs`.
 */
function mayHaveWaited(cause: Cause | undefined, earlier: readonly Cause[], lateMs: number): boolean {
  const sinceMs = Math.max(cause?.startMs ?? Infinity, lateMs - UNDISTURBED_MS);
  return earlier.some((other) => other !== cause && other.endMs > sinceMs);
}

function reasonOf({ member, how, failedStart }: Exit, atMs: number, cause: Cause | undefined): string {
  const fault = cause && `the ${cause.kind} at ${formatDuration(cause.startMs)}`;
  if (failedStart !== undefined) {
    const why = failedStart === 'late' ? 'it was not ready in time (readyWithin)' : `it ended with ${how}`;
    return `${member} did not start again${fault === undefined ? '' : ` after ${fault}`}: ${why}`;
  }
  const ended = `${member} ended by itself (${how})`;
  if (atMs < 0) return `${ended} before the load began`;
  if (cause === undefined) return `${ended} ${formatDuration(atMs)} after the start, before any fault`;
  return `${ended} ${atMs <= cause.endMs ? 'during' : `${formatDuration(atMs - cause.endMs)} after the end of`} ${fault}`;
}
