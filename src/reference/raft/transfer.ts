// Transfer of leadership (dissertation 3.10), so that a planned change costs no election timeout.
// The leader stops taking proposals, brings the target (its heir) up to date and asks it to stand
// at once. If that takes too long, the leader carries on.

import { isVoter } from './configuration.ts';
import type { Progress } from './progress.ts';
import type { Message, NodeId } from './protocol.ts';
import { becomeCandidate, becomeFollower } from './roles.ts';
import type { Leader, State } from './state.ts';

/** @param to undefined for the most up-to-date follower */
export function transferLeadership(state: State, to: NodeId | undefined): void {
  const { role, settings } = state;
  if (role.name !== 'leader') {
    state.emit({ type: 'transfer-abandoned', to, reason: 'this node does not lead' });
    return;
  }
  const heir = to ?? bestPrepared(state, role);
  const progress = heir === undefined ? undefined : role.followers.get(heir);
  if (heir === undefined || progress?.counts !== true || !state.configuration.voters.includes(heir)) {
    const reason = heir === settings.id ? `${heir} leads already` : `${heir} does not vote`;
    state.emit({ type: 'transfer-abandoned', to, reason: heir === undefined ? 'no follower can take over' : reason });
    return;
  }
  role.transfer = { to: heir, deadlineTick: state.nowTick + settings.electionMaxTicks, askedRound: undefined };
}

/** How long a new leader may apply the entries of former terms, in longest election timeouts. */
const CATCH_UP_TIMEOUTS = 2;

/**
 * Elections compare logs, so a node can win whose state machine is far behind. It answers nobody
 * until it has caught up, so it hands over to a follower that has. If all are behind, it stays.
 */
export function handOverIfBehind(state: State, leader: Leader): void {
  if (state.role !== leader || leader.transfer !== undefined || !isBehind(state, leader)) return;
  if (state.nowTick < leader.staysUntilTick) return;
  const heir = bestPrepared(state, leader, leader.firstIndex - 1);
  if (heir === undefined) return;
  transferLeadership(state, heir);
  leader.staysUntilTick = state.nowTick + 2 * state.settings.electionMaxTicks;
}

function isBehind({ appliedIndex, nowTick, settings }: State, { firstIndex, electedTick }: Leader): boolean {
  return appliedIndex < firstIndex - 1 && nowTick - electedTick >= CATCH_UP_TIMEOUTS * settings.electionMaxTicks;
}

/**
 * Asks the heir to stand once it has the whole log and no writer waits here any more. The writers
 * of a leader that is behind are better off with the heir. Asks again after each heartbeat, which
 * voids the earlier request.
 */
export function advanceTransfer(state: State, leader: Leader): void {
  const { transfer, round } = leader;
  if (transfer === undefined || transfer.askedRound === round) return;
  const { lastIndex } = state.log;
  const { matchIndex = 0 } = leader.followers.get(transfer.to) ?? {};
  if (matchIndex < lastIndex || (state.appliedIndex < lastIndex && !isBehind(state, leader))) return;
  transfer.askedRound = round;
  leader.hasAskedHeir = true;
  state.send({ type: 'timeout-now', from: state.settings.id, to: transfer.to, term: state.term, round });
  // A removed leader gets no vote requests, so it would not learn who leads next.
  if (!isVoter(state.configuration, state.settings.id)) becomeFollower(state, state.term, undefined);
}

/** A leader that is no longer a voter steps down anyway. */
export function expireTransfer(state: State, leader: Leader): void {
  const { transfer } = leader;
  if (transfer === undefined || state.nowTick < transfer.deadlineTick) return;
  leader.transfer = undefined;
  const reason = `${transfer.to} has not taken over within an election timeout`;
  state.emit({ type: 'transfer-abandoned', to: transfer.to, reason });
  if (!isVoter(state.configuration, state.settings.id)) becomeFollower(state, state.term, undefined);
}

/**
 * A request is void once a heartbeat has overtaken it: the leader may have given up the transfer.
 */
export function onTimeoutNow(state: State, { round }: Extract<Message, { type: 'timeout-now' }>): void {
  if (state.role.name !== 'follower' || state.heardRound > round || !state.mayStand) return;
  becomeCandidate(state, true);
}

function bestPrepared(state: State, leader: Leader, leastAppliedIndex = 0): NodeId | undefined {
  const isHeard = ({ heardTick }: Progress) => state.nowTick - heardTick <= state.settings.electionMinTicks;
  const [best] = [...leader.followers]
    .filter(([id, progress]) => state.configuration.voters.includes(id) && progress.counts && isHeard(progress))
    .filter(([, { appliedIndex }]) => appliedIndex >= leastAppliedIndex)
    .sort(([, a], [, b]) => b.matchIndex - a.matchIndex);
  return best?.[0];
}
