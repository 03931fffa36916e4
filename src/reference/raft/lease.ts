// Reads under a lease (dissertation 6.4.1). A node that hears a leader votes for no other during
// the shortest election timeout. So after a quorum has answered a broadcast, no other leader can
// be elected for that long, and reads need no confirmation. This holds only while no clock runs
// more than `leaseClockRatio` times as fast as the leader's.
//
// 1. The lease counts from the broadcast, because an answer may have been delayed.
// 2. The leader goes by its clock, because a paused process misses ticks. Voters count ticks, and
//    missed ones only make them wait longer.
// 3. A node that starts has forgotten whom it heard. It acts as if it had just heard a leader.
// 4. A voter keeps its promise even if it has learnt of a later term meanwhile.
// 5. Voters elect a transfer target at once, and the request to stand may reach it at any time.
//    So a leader that has sent one has no lease for the rest of its term.
// 6. Each read counts the quorum again, because the voters may have changed.

import { quorumAnswered } from './quorum.ts';
import type { Leader, State } from './state.ts';

/** Lets the latest broadcast renew the lease, unless an earlier one still waits for answers. */
export function requestLease({ settings, nowMs }: State, leader: Leader): void {
  if (settings.leaseMs === undefined || nowMs === undefined) return;
  leader.requestedLease ??= { round: leader.round, untilMs: nowMs + settings.leaseMs };
}

export function advanceLease(state: State, leader: Leader): void {
  const { requestedLease } = leader;
  if (requestedLease === undefined || !quorumAnswered(state.configuration, leader.followers, requestedLease.round)) return;
  leader.lease = requestedLease;
  leader.requestedLease = undefined;
}

/** End of the lease on the host's clock. -Infinity without a lease. */
export function leaseEndMs({ configuration }: State, { lease, hasAskedHeir, followers }: Leader): number {
  const isValid = lease !== undefined && !hasAskedHeir && quorumAnswered(configuration, followers, lease.round);
  return isValid ? lease.untilMs : -Infinity;
}

export function holdsLease(state: State, leader: Leader): boolean {
  return state.nowMs !== undefined && state.nowMs < leaseEndMs(state, leader);
}

/** Whether a leader may rely on this node not to vote. */
export function backsLease(state: State): boolean {
  return state.settings.leaseMs !== undefined && state.hearsLeader;
}
