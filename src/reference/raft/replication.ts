// Log replication (dissertation 3.5, 3.6): what a leader sends and counts, and what a follower
// accepts and acknowledges.

import { known } from '../../runtime/assert.ts';
import { isLearner } from './configuration.ts';
import { requestLease } from './lease.ts';
import type { Progress } from './progress.ts';
import type { Entry, EntryKind, Message, NodeId, Recovery } from './protocol.ts';
import { isQuorumOfLeader } from './quorum.ts';
import type { Follower, Leader, State } from './state.ts';

type AppendRequest = Extract<Message, { type: 'append-request' }>;
type AppendResponse = Extract<Message, { type: 'append-response' }>;

const NO_ENTRIES: readonly Entry[] = [];

/** Sends the entries while the leader's own disk still writes them. */
export function appendAsLeader(state: State, leader: Leader, kind: EntryKind, data: readonly Uint8Array[]): void {
  let index = state.log.lastIndex;
  state.append(data.map((bytes) => ({ term: state.term, index: ++index, kind, data: bytes })));
  broadcastEntries(state, leader);
}

/** Sends every follower what it lacks, as far as its window allows. */
export function broadcastEntries(state: State, leader: Leader): void {
  for (const [follower, progress] of leader.followers) sendEntries(state, leader, follower, progress);
}

/** Asserts leadership, spreads the commit index and reveals lost requests. Carries no entries. */
export function broadcastHeartbeat(state: State, leader: Leader): void {
  leader.round++;
  leader.ticksSinceHeartbeat = 0;
  requestLease(state, leader);
  for (const [follower, progress] of leader.followers) sendAppend(state, leader, follower, progress.nextIndex - 1, NO_ENTRIES);
}

function sendEntries(state: State, leader: Leader, follower: NodeId, progress: Progress): void {
  const { maxEntriesPerMessage, maxBytesPerMessage } = state.settings;
  while (progress.nextIndex <= state.log.lastIndex && progress.canSend) {
    const entries = state.log.slice(progress.nextIndex, maxEntriesPerMessage, maxBytesPerMessage);
    sendAppend(state, leader, follower, progress.nextIndex - 1, entries);
    progress.sent(progress.nextIndex + entries.length - 1);
  }
}

function sendAppend(state: State, leader: Leader, to: NodeId, previousIndex: number, entries: readonly Entry[]): void {
  const { base } = state.log;
  state.send({
    type: 'append-request',
    from: state.settings.id,
    to,
    term: state.term,
    previousIndex,
    previousTerm: known(state.log.termAt(previousIndex), 'the next index of a follower is beyond the log'),
    entries,
    commitIndex: state.commitIndex,
    round: leader.round,
    ...(previousIndex === base.index && base.index > 0 && { isBase: true as const }),
    ...recoveryGoal(state, leader, to),
  });
}

export function onAppendResponse(state: State, leader: Leader, progress: Progress, message: AppendResponse): void {
  if (message.accepted && message.matchIndex > state.log.lastIndex) {
    state.refuse(message, `${message.from} reports index ${message.matchIndex}, which was never sent`);
    return;
  }
  progress.heardTick = state.nowTick;
  progress.answeredRound = Math.max(progress.answeredRound, message.round);
  if (message.accepted) {
    if (progress.accepted(message.matchIndex)) progress.learnedRound = leader.round;
    progress.appliedIndex = message.appliedIndex ?? 0;
  } else {
    const agreeIndex = state.log.lastIndexUpToTerm(message.hintIndex, message.hintTerm);
    if (!progress.rejected(message.rejectedIndex, agreeIndex, state.log.base.index)) return;
  }
  sendEntries(state, leader, message.from, progress);
}

/**
 * Commits up to the highest index that a majority has on disk. Entries of older terms are committed
 * only by a later one of this term, never by counting (dissertation 3.6.2).
 */
export function advanceCommit(state: State, leader: Leader): void {
  // The result is one of the match indexes. With few voters, trying each is cheaper than sorting.
  let candidate = bestWithQuorum(state, leader, state.persistence.durableIndex, 0);
  for (const progress of leader.followers.values()) candidate = bestWithQuorum(state, leader, progress.matchIndex, candidate);
  if (candidate > state.commitIndex && candidate >= leader.firstIndex) state.commitUpTo(candidate);
}

function bestWithQuorum(state: State, leader: Leader, index: number, best: number): number {
  if (index <= best || index <= state.commitIndex) return best;
  const isHolder = ({ matchIndex }: Progress) => matchIndex >= index;
  const isOwn = state.persistence.durableIndex >= index;
  return isQuorumOfLeader(state.configuration, leader.followers, isOwn, isHolder) ? index : best;
}

export function onAppendRequest(state: State, follower: Follower, message: AppendRequest): void {
  const { previousIndex, previousTerm, entries } = message;
  const { base } = state.log;
  const matches = previousIndex < base.index || state.log.matches(previousIndex, previousTerm);
  const missing = matches ? state.log.firstMissing(entries) : 0;
  if (matches && missing < entries.length) {
    const firstNew = previousIndex + missing + 1;
    if (firstNew <= state.commitIndex) {
      state.refuse(message, `entry ${firstNew} would replace a committed one (commit index ${state.commitIndex})`);
      return;
    }
    if (firstNew <= follower.matchedIndex) {
      state.refuse(message, `the leader of term ${state.term} changed entry ${firstNew}, which it had sent before`);
      return;
    }
  }
  follower.round = Math.max(follower.round, message.round);
  state.heardRound = Math.max(state.heardRound, message.round);
  if (message.recovery !== undefined && message.recovery.incarnation === state.recovery?.incarnation)
    follower.recoveryGoal = message.recovery.upTo;
  if (!matches) {
    reject(state, message);
    if (message.isBase) state.needSnapshot(message.from, previousIndex);
    return;
  }
  if (state.lacksState) state.needSnapshot(message.from, base.index);
  if (missing < entries.length) state.append(missing === 0 ? entries : entries.slice(missing));
  const lastMatched = Math.max(previousIndex + entries.length, base.index);
  follower.matchedIndex = Math.max(follower.matchedIndex, lastMatched);
  state.commitUpTo(Math.min(message.commitIndex, lastMatched));
  // New entries are acknowledged when they are on disk. Anything else is answered at once, because
  // a heartbeat asks whether this node is alive.
  if (missing === entries.length) acknowledge(state, follower, message.from);
}

/** Reports what the disk has confirmed, in one answer for all requests of the leader. */
export function acknowledgeDurable(state: State, follower: Follower): void {
  if (follower.leader === undefined) return;
  if (reportedIndex(state, follower) > follower.acknowledgedIndex) acknowledge(state, follower, follower.leader);
}

/**
 * A follower whose state machine is far behind reports no further entries. The leader then stops
 * sending, as for a slow disk. Otherwise the follower's log would grow without limit, because only
 * applied entries can be compacted.
 */
function reportedIndex({ log, appliedIndex, handedIndex, persistence, settings }: State, follower: Follower): number {
  const durable = Math.min(follower.matchedIndex, persistence.durableIndex);
  const isBehind = log.bytesAfter(appliedIndex) - log.bytesAfter(handedIndex) >= settings.maxUnappliedBytes;
  return isBehind ? Math.min(durable, follower.acknowledgedIndex) : durable;
}

function acknowledge(state: State, follower: Follower, leader: NodeId): void {
  const matchIndex = reportedIndex(state, follower);
  follower.acknowledgedIndex = Math.max(follower.acknowledgedIndex, matchIndex);
  state.send({
    type: 'append-response',
    from: state.settings.id,
    to: leader,
    term: state.term,
    round: follower.round,
    accepted: true,
    matchIndex,
    appliedIndex: state.appliedIndex,
    ...recoveryOf(state),
  });
}

function reject(state: State, message: AppendRequest): void {
  const { log } = state;
  const hintIndex = Math.max(log.base.index, log.lastIndexUpToTerm(message.previousIndex, message.previousTerm));
  state.send({
    type: 'append-response',
    from: state.settings.id,
    to: message.from,
    term: state.term,
    round: message.round,
    accepted: false,
    rejectedIndex: message.previousIndex,
    hintIndex,
    hintTerm: known(log.termAt(hintIndex), 'a hint is inside the log'),
    ...recoveryOf(state),
  });
}

/** Every answer has this field once the node has lost a disk. */
export function recoveryOf({ recovery }: State): { readonly recovery?: Recovery } {
  return recovery === undefined ? {} : { recovery: { incarnation: recovery.incarnation, over: recovery.over } };
}

/**
 * Says how far a recovering follower must catch up, once all other nodes but the learners have
 * confirmed the leader.
 */
function recoveryGoal(state: State, leader: Leader, to: NodeId): Pick<AppendRequest, 'recovery'> {
  const progress = leader.followers.get(to);
  if (progress?.recovery === undefined) return {};
  const { round, upTo } = progress.recovery;
  if (state.persistence.durableIndex < upTo) return {};
  for (const [id, other] of leader.followers) {
    if (id !== to && !isLearner(state.configuration, id) && (other.answeredRound < round || other.matchIndex < upTo)) return {};
  }
  return { recovery: { incarnation: progress.incarnation, upTo } };
}
