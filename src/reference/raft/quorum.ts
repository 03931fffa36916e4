// Majorities: for elections, commits, reads, and whether a leader still leads.

import type { Progress } from './progress.ts';
import type { Configuration, NodeId } from './protocol.ts';

/**
 * Whether the nodes for which `agrees` is true can decide. While the voters change, this takes a
 * majority of the former voters and one of the new ones (dissertation 4.3).
 */
export function isQuorum({ voters, outgoing }: Configuration, agrees: (voter: NodeId) => boolean): boolean {
  return isMajority(voters, agrees) && (outgoing === undefined || isMajority(outgoing, agrees));
}

function isMajority(voters: readonly NodeId[], agrees: (voter: NodeId) => boolean): boolean {
  let agreeing = 0;
  for (const voter of voters) if (agrees(voter)) agreeing++;
  return 2 * agreeing > voters.length;
}

/**
 * `isQuorum` for a leader. Followers that recover from the loss of their disk don't count.
 * @param own whether the leader itself agrees. It counts only if it is a voter
 */
export function isQuorumOfLeader(
  configuration: Configuration,
  followers: ReadonlyMap<NodeId, Progress>,
  own: boolean,
  agrees: (follower: Progress) => boolean,
): boolean {
  return isQuorum(configuration, (voter) => {
    const progress = followers.get(voter);
    return progress === undefined ? own : progress.counts && agrees(progress);
  });
}

/** Whether a quorum has answered the leader's broadcast `round`, or a later one. */
export function quorumAnswered(configuration: Configuration, followers: ReadonlyMap<NodeId, Progress>, round: number): boolean {
  return isQuorumOfLeader(configuration, followers, true, (progress) => progress.answeredRound >= round);
}
