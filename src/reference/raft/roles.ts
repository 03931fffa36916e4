// Changes of role (dissertation figure 3.3, with the pre-vote of 9.6). Every change of role, leader
// or term passes through here and is reported.

import { assert } from '../../runtime/assert.ts';
import { isVoter, membersOf } from './configuration.ts';
import { Progress } from './progress.ts';
import type { NodeId } from './protocol.ts';
import { isQuorum, isQuorumOfLeader } from './quorum.ts';
import { rejectUnsettledReads } from './read-index.ts';
import { appendAsLeader } from './replication.ts';
import type { Candidate, Follower, Leader, PreCandidate, RoleState, State } from './state.ts';

/** @param leader the leader of `term`, if known */
export function becomeFollower(state: State, term: number, leader: NodeId | undefined): Follower {
  if (term > state.term) state.setHardState(term, undefined);
  const wasFollower = state.role.name === 'follower';
  const follower: Follower = { name: 'follower', leader, matchedIndex: 0, acknowledgedIndex: 0, round: 0 };
  enter(state, follower);
  // A node that only learns of a new term keeps its timer, because the one that raised it may be
  // unable to win.
  if (!wasFollower) state.resetElectionTimer();
  return follower;
}

/** The term stays, so a node that cannot win disturbs nobody. */
export function becomePreCandidate(state: State): void {
  const preCandidate: PreCandidate = { name: 'pre-candidate', granted: new Set([state.settings.id]) };
  enter(state, preCandidate);
  state.resetElectionTimer();
  requestVotes(state, 'pre-vote-request', state.term + 1);
  if (isElected(state, preCandidate)) becomeCandidate(state);
}

/** @param isTransfer whether the leader asked for it */
export function becomeCandidate(state: State, isTransfer = false): void {
  state.setHardState(state.term + 1, state.settings.id);
  const candidate: Candidate = { name: 'candidate', granted: new Set() };
  enter(state, candidate);
  state.resetElectionTimer();
  requestVotes(state, 'vote-request', state.term, isTransfer);
}

export function countVote(state: State, candidate: PreCandidate | Candidate, voter: NodeId): void {
  candidate.granted.add(voter);
  if (!isElected(state, candidate)) return;
  if (candidate.name === 'pre-candidate') becomeCandidate(state);
  else becomeLeader(state);
}

function isElected(state: State, { granted }: PreCandidate | Candidate): boolean {
  return isQuorum(state.configuration, (voter) => granted.has(voter));
}

function becomeLeader(state: State): void {
  assert(state.role.name === 'candidate', `a ${state.role.name} cannot become leader`);
  assert(state.persistence.hardStateIsDurable, 'votes were counted before the own vote was durable');
  const firstIndex = state.log.lastIndex + 1;
  const followers = [...membersOf(state.configuration)]
    .filter((id) => id !== state.settings.id)
    .map((id) => [id, new Progress(firstIndex, state.settings.maxInflightMessages, state.nowTick)] as const);
  const leader: Leader = {
    name: 'leader',
    followers: new Map(followers),
    firstIndex,
    ticksSinceHeartbeat: 0,
    electedTick: state.nowTick,
    staysUntilTick: 0,
    settledConfigurationIndex: -1,
    round: 0,
    confirming: undefined,
    queuedReads: [],
    transfer: undefined,
    hasAskedHeir: false,
    lease: undefined,
    requestedLease: undefined,
  };
  enter(state, leader);
  appendAsLeader(state, leader, 'noop', [new Uint8Array()]);
}

/**
 * Without a quorum, a leader can commit nothing, and another may have been elected (dissertation
 * 6.2).
 */
export function stepDownWithoutQuorum(state: State, leader: Leader): void {
  if (!state.settings.checkQuorum) return;
  const isHeard = ({ heardTick }: Progress) => state.nowTick - heardTick <= state.settings.electionMaxTicks;
  if (!isQuorumOfLeader(state.configuration, leader.followers, true, isHeard)) becomeFollower(state, state.term, undefined);
}

/** How long the disk of a leader may stall, in longest election timeouts. */
const STALLED_DISK_TIMEOUTS = 3;

/**
 * Steps down if only the leader's own disk stalls. Its heartbeats prevent an election, and a
 * majority commits its entries, but it can't apply or answer what its disk lacks.
 *
 * A commit index above `durableIndex` shows that others can take over. If all disks stall alike, an
 * election would only add to the trouble. The node does not win again at once, because its vote for
 * itself needs the same disk.
 */
export function stepDownWithStalledDisk(state: State, leader: Leader): void {
  const { persistence, settings } = state;
  if (state.role !== leader || !settings.checkQuorum || state.commitIndex <= persistence.durableIndex) return;
  const owedTicks = state.nowTick - (persistence.owedSinceTick ?? state.nowTick);
  if (owedTicks > STALLED_DISK_TIMEOUTS * settings.electionMaxTicks) becomeFollower(state, state.term, undefined);
}

function enter(state: State, next: RoleState): void {
  const former = state.role;
  const formerLeader = state.leader;
  state.role = next;
  state.emit({ type: 'event', event: { type: 'role', role: next.name, term: state.term, leader: state.leader } });
  if (formerLeader !== undefined) rejectUnsettledReads(state, former.name === 'leader' ? former : undefined);
}

function requestVotes(state: State, type: 'pre-vote-request' | 'vote-request', term: number, isTransfer = false): void {
  const { lastIndex: lastLogIndex, lastTerm: lastLogTerm } = state.log;
  const request = { type, from: state.settings.id, term, lastLogIndex, lastLogTerm, ...(isTransfer && { isTransfer }) };
  for (const to of membersOf(state.configuration))
    if (to !== state.settings.id && isVoter(state.configuration, to)) state.send({ ...request, to });
}
