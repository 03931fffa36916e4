// Membership changes (dissertation 4.3, in the form of etcd/raft). Every node uses the latest
// configuration in its log, committed or not, and returns to the one before if that entry is
// replaced.
//
// A change of voters takes two entries. The first lists the former voters as `outgoing`, and every
// decision needs a majority of both groups. Once it is committed, the former voters can't decide
// alone any more, and the leader appends the second entry, without them. A change of learners takes
// only one entry.

import { encodeConfiguration, isSameConfiguration, isSameSet, isVoter, membersOf } from './configuration.ts';
import { Progress } from './progress.ts';
import type { Configuration } from './protocol.ts';
import { isQuorumOfLeader } from './quorum.ts';
import { appendAsLeader, broadcastHeartbeat } from './replication.ts';
import { becomeFollower } from './roles.ts';
import type { Leader, State } from './state.ts';
import { transferLeadership } from './transfer.ts';

/** @param wanted has no outgoing voters */
export function changeConfiguration(state: State, wanted: Configuration): void {
  const { role } = state;
  const problem = role.name === 'leader' ? problemOf(state, role, wanted) : 'this node does not lead';
  if (problem !== undefined) {
    state.emit({ type: 'change-refused', reason: problem });
    return;
  }
  const { configuration } = state.log;
  if (role.name !== 'leader' || isSameConfiguration(configuration, wanted)) return;
  const isJoint = !isSameSet(configuration.voters, wanted.voters);
  appendConfiguration(state, role, isJoint ? { ...wanted, outgoing: configuration.voters } : wanted);
}

function problemOf(state: State, leader: Leader, { voters, learners = [] }: Configuration): string | undefined {
  const { configuration, configurationIndex } = state.log;
  if (voters.length === 0) return 'a cluster needs a voter';
  if (new Set([...voters, ...learners]).size < voters.length + learners.length) return 'a node is there twice';
  if (configurationIndex > state.commitIndex || configuration.outgoing !== undefined) return 'another change is under way';
  if (leader.transfer !== undefined) return 'the leader is handing over';
  // A new voter counts at once. It could hold up every decision until it has the log.
  const unready = voters.find((id) => !isVoter(configuration, id) && leader.followers.get(id)?.isReady !== true);
  if (unready !== undefined) return `${unready} has not caught up: a learner can become a voter only after it has caught up`;
  const isHeard = ({ heardTick }: Progress) => state.nowTick - heardTick <= state.settings.electionMaxTicks;
  if (!isQuorumOfLeader({ voters }, leader.followers, true, isHeard))
    return `the leader does not reach a majority of ${voters.join(', ')}`;
  return undefined;
}

function appendConfiguration(state: State, leader: Leader, configuration: Configuration): void {
  appendAsLeader(state, leader, 'configuration', [encodeConfiguration(configuration)]);
  // Removed members still get the log, until `advanceConfiguration` has told them about the commit.
  const newcomers = [...membersOf(configuration)].filter((id) => id !== state.settings.id && !leader.followers.has(id));
  for (const id of newcomers) {
    const progress = new Progress(state.log.lastIndex + 1, state.settings.maxInflightMessages, state.nowTick);
    // The node may have been a member before, on a disk that it has lost since.
    progress.sinceRound = leader.round + 1;
    leader.followers.set(id, progress);
  }
  if (newcomers.length > 0) broadcastHeartbeat(state, leader);
}

export function advanceConfiguration(state: State, leader: Leader): void {
  const { configuration, configurationIndex } = state.log;
  if (leader.settledConfigurationIndex === configurationIndex || configurationIndex > state.commitIndex) return;
  const { outgoing, ...next } = configuration;
  if (outgoing !== undefined) {
    appendConfiguration(state, leader, next);
    return;
  }
  leader.settledConfigurationIndex = configurationIndex;
  const members = membersOf(configuration);
  if ([...leader.followers.keys()].some((id) => !members.has(id))) {
    // Tells the removed members that their removal is committed.
    broadcastHeartbeat(state, leader);
    for (const id of leader.followers.keys()) if (!members.has(id)) leader.followers.delete(id);
  }
  if (!isVoter(configuration, state.settings.id)) makeWay(state);
}

/** A leader that is no longer a voter must step down (dissertation 4.2.2). */
function makeWay(state: State): void {
  transferLeadership(state, undefined);
  if (state.role.name === 'leader' && state.role.transfer === undefined) becomeFollower(state, state.term, undefined);
}
