// The Raft core takes one input and returns what to do about it. The same inputs give the same
// effects.
// Follows D. Ongaro, "Consensus: Bridging Theory and Practice" (2014). Comments name the chapters.

import { assert, unreachable } from '../../runtime/assert.ts';
import { membersOf } from './configuration.ts';
import { onPreVoteRequest, onVoteRequest, onVoteResponse } from './election.ts';
import { advanceLease, leaseEndMs } from './lease.ts';
import { sizeOf } from './log.ts';
import type { RaftOptions } from './options.ts';
import { advanceConfiguration, changeConfiguration } from './membership.ts';
import type { ProgressState } from './progress.ts';
import type { Configuration, Effect, Input, Message, NodeId, Proposal, Role } from './protocol.ts';
import {
  advanceReads,
  expireAskedReads,
  onReadIndexRequest,
  onReadIndexResponse,
  readIndex,
  releaseReads,
} from './read-index.ts';
import {
  acknowledgeDurable,
  advanceCommit,
  appendAsLeader,
  broadcastHeartbeat,
  onAppendRequest,
  onAppendResponse,
  recoveryOf,
} from './replication.ts';
import { beginRecovery, endRecovery, finishRecovery, progressOf, recovers } from './recovery.ts';
import {
  becomeCandidate,
  becomeFollower,
  becomePreCandidate,
  countVote,
  stepDownWithoutQuorum,
  stepDownWithStalledDisk,
} from './roles.ts';
import { compact, onSnapshotReceived } from './snapshot.ts';
import { State } from './state.ts';
import { advanceTransfer, expireTransfer, handOverIfBehind, onTimeoutNow, transferLeadership } from './transfer.ts';
import type { Leader } from './state.ts';

export { type RaftOptions, RaftOptionsError } from './options.ts';
export type * from './protocol.ts';

export interface FollowerStatus {
  /** The follower's disk agrees with the leader's log up to here. */
  readonly matchIndex: number;
  readonly nextIndex: number;
  readonly state: ProgressState;
  /** Unanswered append-requests with entries. */
  readonly inflight: number;
}

export interface RaftStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: number;
  readonly votedFor: NodeId | undefined;
  /** Best guess at the current leader. */
  readonly leader: NodeId | undefined;
  /** The log holds the entries after this one. */
  readonly baseIndex: number;
  readonly lastIndex: number;
  /** Approximate memory of the log. */
  readonly logBytes: number;
  /** This node's own disk holds the log up to here. */
  readonly durableIndex: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** The latest configuration in the log, and the index of its entry. Final once committed. */
  readonly configuration: Configuration;
  readonly configurationIndex: number;
  /** Unanswered reads, of this node and of followers that asked it. */
  readonly pendingReads: number;
  /** Whether the node lost its disk, has not caught up, and so counts towards no majority. */
  readonly recovers: boolean;
  /**
   * Whether the state machine lacks entries that no log has any more. The node needs a snapshot
   * before it can lead or answer reads.
   */
  readonly lacksState: boolean;
}

/**
 * One node's part in consensus. The host passes inputs one after another and carries out the
 * effects of each; see protocol.ts. To save broadcasts, propose everything that waits in one input,
 * and ask for one read index for all waiting reads.
 *
 * `step` throws AssertionError when an invariant is broken. The node must then stop, because
 * nothing it says can be trusted.
 * @example
 * ```ts
 * import { RaftCore } from '@windtunnel/harness/raft';
 * import { freshSeed, Random } from '@windtunnel/harness/random';
 * const disk = { hardState: { term: 0, votedFor: undefined }, entries: [], appliedIndex: 0 };
 * const core = new RaftCore({ id: 'a', peers: ['a', 'b', 'c'], random: new Random(freshSeed()), ...disk });
 * const effects = core.step({ type: 'tick' });
 * ```
 */
export class RaftCore {
  readonly #state: State;

  /** Starts as a follower without a leader. Throws RaftOptionsError. */
  constructor(options: RaftOptions) {
    this.#state = new State(options);
  }

  /** @param nowMs a monotonic clock, read after the input arrived. Only lease reads need it */
  step(input: Input, nowMs?: number): Effect[] {
    const state = this.#state;
    state.nowMs = nowMs;
    switch (input.type) {
      case 'tick':
        this.#stepTick();
        break;
      case 'message':
        this.#stepMessage(input.message);
        break;
      case 'propose':
        this.#stepPropose(input.proposals);
        break;
      case 'read-index':
        readIndex(state, input.id);
        break;
      case 'transfer-leadership':
        transferLeadership(state, input.to);
        break;
      case 'change-configuration':
        changeConfiguration(state, input);
        break;
      case 'disk-lost':
        beginRecovery(state, input.incarnation);
        break;
      case 'recovery-recorded':
        endRecovery(state);
        break;
      case 'persisted':
        this.#stepPersisted(input.sequence);
        break;
      case 'compact':
        compact(state, input.index);
        break;
      case 'snapshot-received':
        onSnapshotReceived(state, input.snapshot);
        break;
      case 'applied':
        assert(input.index <= state.handedIndex, `applied ${input.index}, but only ${state.handedIndex} was handed out`);
        state.appliedIndex = Math.max(state.appliedIndex, input.index);
        if (state.role.name === 'follower') acknowledgeDurable(state, state.role);
        break;
      default:
        unreachable(input);
    }
    return this.#settle();
  }

  /** A copy of this node's own state. `followers` has what a leader knows of the others. */
  get status(): RaftStatus {
    const state = this.#state;
    const leader = state.role.name === 'leader' ? state.role : undefined;
    const unconfirmed = leader === undefined ? 0 : leader.queuedReads.length + (leader.confirming?.reads.length ?? 0);
    return {
      id: state.settings.id,
      role: state.role.name,
      term: state.term,
      votedFor: state.votedFor,
      leader: state.leader,
      baseIndex: state.log.base.index,
      lastIndex: state.log.lastIndex,
      logBytes: state.log.bytes,
      durableIndex: state.persistence.durableIndex,
      commitIndex: state.commitIndex,
      appliedIndex: state.appliedIndex,
      configuration: state.configuration,
      configurationIndex: state.log.configurationIndex,
      pendingReads: unconfirmed + state.askedReads.size + state.indexedReads.length,
      recovers: recovers(state),
      lacksState: state.lacksState,
    };
  }

  /** The same as `status`. */
  get ownStatus(): RaftStatus {
    return this.status;
  }

  /** What a leader knows of each follower. Empty on other nodes. */
  get followers(): ReadonlyMap<NodeId, FollowerStatus> {
    const { role } = this.#state;
    return role.name === 'leader' ? role.followers : new Map();
  }

  /** Returns the cluster configuration as of a log index. The entry must be applied, and not yet compacted. */
  configurationAt(index: number): Configuration {
    return this.#state.log.configurationAt(index);
  }

  /** Whether this node would still know its term and vote after a restart. */
  get termIsDurable(): boolean {
    return this.#state.persistence.hardStateIsDurable;
  }

  /** When this node's lease ends, on the clock that `step` gets. -Infinity without a lease. */
  get leaseEndMs(): number {
    const { role } = this.#state;
    return role.name === 'leader' ? leaseEndMs(this.#state, role) : -Infinity;
  }

  /** Takes the steps that any input can make possible. */
  #settle(): Effect[] {
    const state = this.#state;
    if (state.role.name === 'leader') {
      advanceCommit(state, state.role);
      advanceConfiguration(state, state.role);
    }
    if (state.role.name === 'leader') {
      advanceLease(state, state.role);
      advanceReads(state, state.role);
      advanceTransfer(state, state.role);
    }
    if (state.role.name === 'follower') finishRecovery(state, state.role);
    state.handOutCommitted();
    releaseReads(state);
    state.reportConfiguration();
    return state.takeEffects();
  }

  #stepTick(): void {
    const state = this.#state;
    state.nowTick++;
    expireAskedReads(state);
    if (state.role.name === 'leader') {
      if (++state.role.ticksSinceHeartbeat >= state.settings.heartbeatTicks) broadcastHeartbeat(state, state.role);
      const leader = state.role;
      expireTransfer(state, leader);
      stepDownWithoutQuorum(state, leader);
      stepDownWithStalledDisk(state, leader);
      handOverIfBehind(state, leader);
    } else if (state.nowTick >= state.electionTick && !state.mayStand) {
      if (state.leader !== undefined) becomeFollower(state, state.term, undefined);
      state.resetElectionTimer();
      // The others may be unable to elect a leader without this node, so it does not wait for one.
      const others = [...membersOf(state.configuration)].filter((id) => id !== state.settings.id);
      if (state.lacksState && others.length > 0) state.needSnapshot(state.random.pick(others), state.log.base.index);
    } else if (state.nowTick >= state.electionTick) {
      if (state.settings.preVote) becomePreCandidate(state);
      else becomeCandidate(state);
    }
  }

  #stepPropose(proposals: readonly Proposal[]): void {
    const state = this.#state;
    const { role } = state;
    if (role.name !== 'leader' || role.transfer !== undefined) {
      // During a transfer nobody knows yet who will lead.
      const leader = role.name === 'leader' ? undefined : state.leader;
      for (const { id } of proposals) state.emit({ type: 'proposal-rejected', id, leader });
      return;
    }
    const accepted: Uint8Array[] = [];
    let unappliedBytes = state.log.bytesAfter(state.appliedIndex);
    for (const proposal of proposals) {
      const { id, data } = proposal;
      // The proposal's own size does not count, or small ones could keep a large one out for ever.
      if (unappliedBytes >= state.settings.maxUnappliedBytes) {
        state.emit({ type: 'proposal-overloaded', id, unappliedBytes });
        continue;
      }
      unappliedBytes += sizeOf(proposal);
      accepted.push(data);
      state.emit({ type: 'proposed', id, term: state.term, index: state.log.lastIndex + accepted.length });
    }
    if (accepted.length > 0) appendAsLeader(state, role, 'command', accepted);
  }

  #stepPersisted(sequence: number): void {
    const state = this.#state;
    state.persistence.confirm(sequence);
    state.releaseHeld();
    const { role, settings } = state;
    if (role.name === 'follower') acknowledgeDurable(state, role);
    else if (role.name === 'candidate' && state.persistence.hardStateIsDurable) countVote(state, role, settings.id);
  }

  #stepMessage(message: Message): void {
    const state = this.#state;
    assert(message.from !== state.settings.id, `a message from itself: ${message.type}`);
    // The sender may be unknown here: this log may still lack the entry that added it.
    if (message.to !== state.settings.id) return;
    if (message.term < state.term) this.#refuseOldTerm(message);
    else if (message.term === state.term || this.#adoptTerm(message)) this.#stepInTerm(message);
  }

  /** Returns whether to process the message further. */
  #adoptTerm(message: Message): boolean {
    const state = this.#state;
    // A pre-vote does not make its term real.
    if (message.type === 'pre-vote-request' || (message.type === 'pre-vote-response' && message.granted)) return true;
    if (message.type === 'vote-request' && !message.isTransfer && state.hearsLeader) return false;
    becomeFollower(state, message.term, message.type === 'append-request' ? message.from : undefined);
    return true;
  }

  /**
   * Tells the sender that its term is over. Without this, a node that raised its term while it was
   * cut off would be stuck: it refuses the leader, and the others, who hear that leader, don't
   * elect it. The answer makes the leader step down, and a new election brings the node back.
   */
  #refuseOldTerm(message: Message): void {
    const state = this.#state;
    const envelope = { from: state.settings.id, to: message.from, term: state.term };
    switch (message.type) {
      case 'append-request':
        // Zeros have no effect if the receiver leads this term by now.
        state.send({
          type: 'append-response',
          ...envelope,
          round: 0,
          accepted: false,
          rejectedIndex: 0,
          hintIndex: 0,
          hintTerm: 0,
          ...recoveryOf(state),
        });
        break;
      case 'vote-request':
        state.send({ type: 'vote-response', ...envelope, granted: false });
        break;
      case 'pre-vote-request':
        state.send({ type: 'pre-vote-response', ...envelope, granted: false });
        break;
      case 'read-index-request':
        state.send({ type: 'read-index-response', ...envelope, requestId: message.requestId, readIndex: undefined });
        break;
      case 'append-response':
      case 'vote-response':
      case 'pre-vote-response':
      case 'read-index-response':
      case 'timeout-now':
        break;
      default:
        unreachable(message);
    }
  }

  #stepAppendResponse(leader: Leader, message: Extract<Message, { type: 'append-response' }>): void {
    const progress = progressOf(this.#state, leader, message);
    if (progress !== undefined) onAppendResponse(this.#state, leader, progress, message);
  }

  #stepInTerm(message: Message): void {
    const state = this.#state;
    switch (message.type) {
      case 'pre-vote-request':
        onPreVoteRequest(state, message);
        break;
      case 'vote-request':
        onVoteRequest(state, message);
        break;
      case 'pre-vote-response':
      case 'vote-response':
        onVoteResponse(state, message);
        break;
      case 'append-request': {
        let { role } = state;
        if (state.leader !== undefined && state.leader !== message.from) {
          state.refuse(message, `two leaders in term ${state.term}: ${state.leader} and ${message.from}`);
          break;
        }
        if (role.name !== 'follower' || role.leader === undefined) role = becomeFollower(state, state.term, message.from);
        state.leaderHeardTick = state.nowTick;
        state.resetElectionTimer();
        onAppendRequest(state, role, message);
        break;
      }
      case 'append-response':
        if (state.role.name === 'leader') this.#stepAppendResponse(state.role, message);
        break;
      case 'read-index-request':
        onReadIndexRequest(state, message);
        break;
      case 'read-index-response':
        onReadIndexResponse(state, message);
        break;
      case 'timeout-now':
        onTimeoutNow(state, message);
        break;
      default:
        unreachable(message);
    }
  }
}
