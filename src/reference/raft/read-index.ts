// Linearizable reads without a log entry (dissertation 6.4). The leader takes its commit index
// after the read began. Then a quorum answers a later broadcast, which proves that no newer leader
// was at work. A lease can replace that proof; see lease.ts.
//
// A follower's request shows that the follower was still in this term after its read began. If it
// and the leader are a quorum, as among three nodes, its read needs no broadcast.

import { broadcastHeartbeat } from './replication.ts';
import type { Message, NodeId } from './protocol.ts';
import { holdsLease } from './lease.ts';
import { isQuorum, quorumAnswered } from './quorum.ts';
import { recovers } from './recovery.ts';
import type { Leader, ReadOrigin, State } from './state.ts';
import { RingQueue } from '../../runtime/ring-queue.ts';

type ReadIndexRequest = Extract<Message, { type: 'read-index-request' }>;
type ReadIndexResponse = Extract<Message, { type: 'read-index-response' }>;

export function readIndex(state: State, id: number): void {
  const { role } = state;
  if (role.name === 'leader' && knowsCommitIndex(state, role) && holdsLease(state, role)) indexed(state, id, state.commitIndex);
  else if (role.name === 'leader') role.queuedReads.push({ id });
  // The term of a node that lost its disk proves nothing: it may have voted in a later one.
  else if (state.leader === undefined || recovers(state)) state.emit({ type: 'read-rejected', id, leader: state.leader });
  else askLeader(state, state.leader, id);
}

function askLeader(state: State, leader: NodeId, id: number): void {
  const requestId = state.nextReadRequestId++;
  state.askedReads.set(requestId, { id, expiresTick: state.nowTick + state.settings.electionMaxTicks });
  state.send({ type: 'read-index-request', from: state.settings.id, to: leader, term: state.term, requestId });
}

export function onReadIndexRequest(state: State, { from: follower, requestId }: ReadIndexRequest): void {
  const { role, configuration, settings } = state;
  const isWitness = (voter: NodeId) => voter === settings.id || voter === follower;
  if (role.name !== 'leader') answerFollower(state, follower, requestId, undefined);
  else if (knowsCommitIndex(state, role) && (isQuorum(configuration, isWitness) || holdsLease(state, role)))
    answerFollower(state, follower, requestId, state.commitIndex);
  else role.queuedReads.push({ follower, requestId });
}

/** Ignores answers to reads that were given up meanwhile. */
export function onReadIndexResponse(state: State, message: ReadIndexResponse): void {
  const asked = state.askedReads.get(message.requestId);
  if (asked === undefined) return;
  state.askedReads.delete(message.requestId);
  if (message.readIndex === undefined) state.emit({ type: 'read-rejected', id: asked.id, leader: state.leader });
  else indexed(state, asked.id, message.readIndex);
  // A read index is committed. Without this, the read might wait for the next heartbeat.
  if (state.role.name === 'follower') state.commitUpTo(Math.min(message.readIndex ?? 0, state.role.matchedIndex));
}

/** Gives up reads whose request or answer may be lost. */
export function expireAskedReads(state: State): void {
  for (const [requestId, { id, expiresTick }] of state.askedReads) {
    if (expiresTick > state.nowTick) return;
    state.askedReads.delete(requestId);
    state.emit({ type: 'read-rejected', id, leader: state.leader });
  }
}

/** Answers the present group of reads if a quorum has confirmed it, then begins the next one. */
export function advanceReads(state: State, leader: Leader): void {
  while (true) {
    const { confirming } = leader;
    if (confirming !== undefined) {
      if (!quorumAnswered(state.configuration, leader.followers, confirming.round)) return;
      leader.confirming = undefined;
      for (const origin of confirming.reads) answer(state, origin, confirming.readIndex);
    }
    if (leader.queuedReads.length === 0 || !knowsCommitIndex(state, leader)) return;
    const reads = leader.queuedReads;
    leader.queuedReads = [];
    broadcastHeartbeat(state, leader);
    leader.confirming = { round: leader.round, readIndex: state.commitIndex, reads };
  }
}

/** Until an entry of its own term is committed, a leader does not know what others committed. */
function knowsCommitIndex(state: State, leader: Leader): boolean {
  return state.commitIndex >= leader.firstIndex;
}

function answer(state: State, origin: ReadOrigin, index: number): void {
  if ('id' in origin) indexed(state, origin.id, index);
  else answerFollower(state, origin.follower, origin.requestId, index);
}

function answerFollower(state: State, to: NodeId, requestId: number, index: number | undefined): void {
  state.send({ type: 'read-index-response', from: state.settings.id, to, term: state.term, requestId, readIndex: index });
}

function indexed(state: State, id: number, index: number): void {
  // Answers may overtake one another. Waiting for a later index is correct and keeps the queue in
  // order.
  state.indexedReads.push({ id, readIndex: Math.max(index, state.indexedReads.last?.readIndex ?? 0) });
}

export function releaseReads(state: State): void {
  const reads = state.indexedReads;
  for (let first = reads.first; first !== undefined && first.readIndex <= state.appliedIndex; first = reads.first) {
    state.emit({ type: 'read-ready', id: first.id });
    reads.shift();
  }
}

/**
 * Gives up every read that depended on the former leader. A read whose index is committed here
 * stays, because it waits only for this node's own state machine.
 * @param former the role that ends now, if this node led
 */
export function rejectUnsettledReads(state: State, former: Leader | undefined): void {
  const reject = (id: number) => state.emit({ type: 'read-rejected', id, leader: state.leader });
  for (const origin of [...(former?.confirming?.reads ?? []), ...(former?.queuedReads ?? [])]) {
    if ('id' in origin) reject(origin.id);
    else answerFollower(state, origin.follower, origin.requestId, undefined);
  }
  for (const { id } of state.askedReads.values()) reject(id);
  state.askedReads.clear();
  if ((state.indexedReads.last?.readIndex ?? 0) <= state.commitIndex) return;
  const kept = new RingQueue<{ readonly id: number; readonly readIndex: number }>();
  for (const read of state.indexedReads) {
    if (read.readIndex <= state.commitIndex) kept.push(read);
    else reject(read.id);
  }
  state.indexedReads = kept;
}
