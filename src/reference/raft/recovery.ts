// A node that lost its disk has forgotten the entries it acknowledged and the votes it gave. If it
// voted at once, the cluster could elect a leader without a committed entry, or two leaders in one
// term. So it recovers first: it follows and stores entries, but does not stand, does not vote, and
// counts towards no majority. Source: the recovery protocol in B. Liskov, J. Cowling, "Viewstamped
// Replication Revisited" (2012), 4.3.
//
// Call the node X, and "the former X" what it was before the loss. The recovery ends when:
// - a leader L of term T has heard of it, and has then appended an empty entry E;
// - *every* other voter has answered L in T since, and has E on disk, as L has;
// - X has on disk L's log up to E, and term T with a vote for L.
//
// Why this is enough:
// 1. Votes. Suppose the former X voted for a candidate Z in term V. Z has had V on disk ever since.
//    Z is L or has answered L in T, so V <= T. X can no longer vote below T, and in T it has voted
//    for L, so no other candidate can win there. A majority of answers would not do: with five
//    nodes, it may lack both Z and a node that is about to vote for Z. A candidacy that only the
//    former X knew of is over, because nobody counts its votes.
// 2. Entries. Suppose a majority Q that includes the former X has an entry on disk, so that it may
//    be committed, now or later. While X recovers, leaders are elected by majorities without X.
//    Each shares another node with Q, so the leader has the entry (dissertation 3.6.3). The term of
//    the entry is at most T, by (1) for its leader. If it is below T, L has the entry: L was
//    elected before the loss, with all that X knew, or after it by such a majority. If it is T, L
//    made the entry before it heard of the loss. Either way X has it when the recovery ends, and is
//    then like any slow node.
//
// A minority can recover at once. Let Y be another such node. Its answer counts, although it has
// forgotten its promises:
// 3. Votes. Y may be the Z of (1). If the former Y was not elected in V, its candidacy is over. If
//    it was, a majority voted in V, and one node of it still has its disk. That node has V on disk
//    and has answered in T, so V <= T.
// 4. Entries. Q includes a node that still has its disk. The argument of (2) needs only that one.
//
// If members change, "every other voter" means every node to which L sends its log, except for the
// learners of L's latest configuration. So Z need not answer if it has left, or is a learner:
// 5. Z may have been a voter before. To win, Z needs a majority of its former voters. The entry
//    that removed Z from them needed one too, so some node took part in both. If it stored the
//    entry first, it refuses to vote for Z, whose log lacks the entry. If it voted first, V is not
//    above the term of that entry, which L has.
// 6. Z may have the entry that removed it, and stand because it has not heard of the commit. If Z
//    received E, it was still in T after the loss, so V <= T. If not, every node that has E refuses
//    to vote for Z, and none of them had voted above T before it stored E.
// 7. Z may be a voter in a configuration that L lacks. If a leader after T made it, that leader was
//    elected before the loss, so one of L's voters is beyond T and does not answer. If a leader
//    before T made it, it was never committed, and Z also needs a majority of the voters before it.
//    These are L's voters, who refuse Z as in (6), or they were replaced since, as in (5).
//
// If a majority has lost its disks, committed entries may be gone, and no leader can be elected any
// more. One that was elected before can still bring the others back. `incarnation` separates the
// messages of the former X from those of the new one.

import { assert } from '../../runtime/assert.ts';
import { Progress } from './progress.ts';
import { appendAsLeader, broadcastHeartbeat } from './replication.ts';
import type { Message } from './protocol.ts';
import type { Follower, Leader, State } from './state.ts';

type AppendResponse = Extract<Message, { type: 'append-response' }>;

/**
 * What the leader knows about the follower that answered. Undefined if the answer comes from a disk
 * that was lost since, or from a removed node. At the first answer after a loss, the leader forgets
 * earlier acknowledgements and asks all nodes to confirm that it leads. The leader also forgets them
 * if the follower has gone back to an older copy of its disk, so that it is sent the entries again.
 */
export function progressOf(state: State, leader: Leader, message: AppendResponse): Progress | undefined {
  const { from, recovery, round } = message;
  const progress = leader.followers.get(from);
  if (progress === undefined || round < progress.sinceRound) return undefined;
  const incarnation = recovery?.incarnation ?? 0;
  const wentBack = hasGoneBack(progress, message);
  if (incarnation < progress.incarnation && !wentBack) return undefined;
  if (incarnation > progress.incarnation || wentBack) {
    const anew = new Progress(state.log.lastIndex + 1, state.settings.maxInflightMessages, state.nowTick, incarnation);
    anew.learnedRound = leader.round;
    if (wentBack) {
      anew.sinceRound = round;
      state.refuse(
        message,
        `${from} has lost data that it had acknowledged, perhaps to an older copy of its folder; it gets the entries again`,
      );
    }
    leader.followers.set(from, anew);
    if (recovery?.over === false) {
      broadcastHeartbeat(state, leader);
      appendAsLeader(state, leader, 'noop', [new Uint8Array()]);
      anew.recovery = { round: leader.round, upTo: state.log.lastIndex };
    }
    return anew;
  }
  // Answers may overtake one another, so a late one does not restart the recovery.
  if (recovery?.over !== false) progress.recovery = undefined;
  return progress;
}

/**
 * Whether an answer denies what the follower reported earlier: it names a former disk, or lacks an acknowledged entry. An answer
 * that was overtaken looks the same, so this counts only answers to broadcasts that began after the report had arrived.
 */
function hasGoneBack(progress: Progress, message: AppendResponse): boolean {
  if (message.round <= progress.learnedRound) return false;
  const incarnation = message.recovery?.incarnation ?? 0;
  if (incarnation !== progress.incarnation) return incarnation < progress.incarnation;
  return !message.accepted && progress.matchIndex > 0 && message.rejectedIndex <= progress.matchIndex;
}

/** Must come before the node has sent anything. */
export function beginRecovery(state: State, incarnation: number): void {
  assert(Number.isSafeInteger(incarnation) && incarnation > 0, `an incarnation is an integer above 0, not ${incarnation}`);
  assert(
    state.recovery === undefined && state.term === 0 && state.log.lastIndex === 0 && state.nowTick === 0,
    'only a node that starts with an empty disk can have lost one',
  );
  state.recovery = { incarnation, over: false, reported: false };
}

/** Such a node must not vote or stand for election. */
export function recovers(state: State): boolean {
  return state.recovery !== undefined && !state.recovery.over;
}

/** Reports once that this node has all it needs. Its vote for the leader is on disk by then. */
export function finishRecovery(state: State, follower: Follower): void {
  const { recovery, persistence } = state;
  const { leader, recoveryGoal: goal } = follower;
  if (recovery === undefined || recovery.over || recovery.reported || leader === undefined || goal === undefined) return;
  if (Math.min(follower.matchedIndex, persistence.durableIndex) < goal) return;
  if (state.votedFor === undefined) state.setHardState(state.term, leader);
  if (!persistence.hardStateIsDurable) return;
  recovery.reported = true;
  state.emit({ type: 'recovered', index: persistence.durableIndex });
}

export function endRecovery(state: State): void {
  const { recovery } = state;
  assert(recovery !== undefined && recovery.reported && !recovery.over, 'a recovery ends once, and after it was reported');
  recovery.over = true;
  state.resetElectionTimer();
}
