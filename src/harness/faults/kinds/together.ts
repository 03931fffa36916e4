import { corruptFile } from './corrupt-file.ts';
import type { UntimedFault, ValidFault } from '../fault-kind.ts';
import { powerFailure } from './power-failure.ts';
import { faultKind } from './registry.ts';
import { mayMeet } from '../members/selector.ts';
import { slowDisk } from './slow-disk.ts';
import type { Member } from '../../systems/running-system.ts';

/**
 * Whether the active fault `lasting` only slows the system down, so that the effect of `fault` can still be observed at the same
 * time.
 */
export function isBearable(lasting: UntimedFault, fault: UntimedFault): boolean {
  return (faultKind(lasting.kind).impact === 'slower' && lasting.kind !== fault.kind) || isSlowDiskUnder(lasting, fault);
}

/** Whether `fault` is a power failure during a slow disk. This is allowed: a slow disk has more unsynced data to lose. */
function isSlowDiskUnder(lasting: UntimedFault, fault: UntimedFault): boolean {
  return lasting.kind === slowDisk.kind && fault.kind === powerFailure.kind;
}

/**
 * Whether a fault deletes a member's data. A system may not survive a second such fault before the first member has caught up.
 */
export function deletesData({ kind }: UntimedFault): boolean {
  return faultKind(kind).needs.includes('data');
}

/** Whether a fault may destroy even synced data. No system survives repeated loss of synced data. */
export function harmsSyncedData(fault: UntimedFault): boolean {
  return deletesData(fault) || fault.kind === corruptFile.kind;
}

/** Whether a fault acts on the members themselves, and not on their traffic. */
export function isOnMembers({ kind }: UntimedFault): boolean {
  const { befalls } = faultKind(kind);
  return befalls === 'members' || befalls === 'member';
}

/** Whether one process cannot have both faults at the same time. */
export function excludeEachOther(one: UntimedFault, other: UntimedFault): boolean {
  const [first, second] = [faultKind(one.kind), faultKind(other.kind)];
  return (
    isOnMembers(one) &&
    isOnMembers(other) &&
    !isSlowDiskUnder(one, other) &&
    !isSlowDiskUnder(other, one) &&
    (first === second || first.impact === 'out' || second.impact === 'out')
  );
}

/**
 * Whether two faults could hit one process at the same time, so that the second fault would have no observable effect. Faults on
 * traffic may overlap.
 */
export function collide(one: ValidFault, other: ValidFault, everybody: readonly Member[]): boolean {
  return (
    excludeEachOther(one, other) &&
    one.atMs < other.atMs + other.durationMs &&
    other.atMs < one.atMs + one.durationMs &&
    mayMeet(one.target ?? 'all', other.target ?? 'all', everybody)
  );
}
