// Granting votes and pre-votes, and counting the answers (dissertation 3.4, 3.6.1, 9.6).

import { backsLease } from './lease.ts';
import { becomeFollower, countVote } from './roles.ts';
import type { Message } from './protocol.ts';
import { recovers } from './recovery.ts';
import type { State } from './state.ts';

type VoteRequest = Extract<Message, { type: 'vote-request' | 'pre-vote-request' }>;
type VoteResponse = Extract<Message, { type: 'vote-response' | 'pre-vote-response' }>;

/** Answers a vote request. The answer is sent only after the vote is on disk. */
export function onVoteRequest(state: State, message: VoteRequest): void {
  const free = state.votedFor === undefined || state.votedFor === message.from;
  const isBound = backsLease(state) && !message.isTransfer;
  const granted = !isBound && free && !recovers(state) && isUpToDate(state, message);
  if (granted) {
    if (state.votedFor === undefined) state.setHardState(state.term, message.from);
    // The voter gives up its own pre-candidacy.
    if (state.role.name !== 'follower') becomeFollower(state, state.term, undefined);
    state.resetElectionTimer();
  }
  state.send({ type: 'vote-response', from: state.settings.id, to: message.from, term: state.term, granted });
}

/**
 * Says whether this node would vote for the sender in `message.term`, without a promise. A refusal
 * carries this node's term, so that the sender can catch up. A grant carries the requested term.
 */
export function onPreVoteRequest(state: State, message: VoteRequest): void {
  const granted = message.term > state.term && !state.hearsLeader && !recovers(state) && isUpToDate(state, message);
  // Peers accept no message of term 0.
  if (!granted && state.term === 0) return;
  const term = granted ? message.term : state.term;
  state.send({ type: 'pre-vote-response', from: state.settings.id, to: message.from, term, granted });
}

export function onVoteResponse(state: State, message: VoteResponse): void {
  const { role } = state;
  if (!message.granted) return;
  if (message.type === 'vote-response' && role.name === 'candidate') countVote(state, role, message.from);
  if (message.type === 'pre-vote-response' && role.name === 'pre-candidate' && message.term === state.term + 1) {
    countVote(state, role, message.from);
  }
}

/**
 * Whether the candidate's log ends in a later term, or in the same term and is at least as long
 * (dissertation 3.6.1).
 */
function isUpToDate(state: State, { lastLogIndex, lastLogTerm }: VoteRequest): boolean {
  const { lastIndex, lastTerm } = state.log;
  return lastLogTerm > lastTerm || (lastLogTerm === lastTerm && lastLogIndex >= lastIndex);
}
