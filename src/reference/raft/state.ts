// A node's state between inputs, and the steps that all parts of the core share. The
// files that import this one make the decisions.

import { assert, known } from '../../runtime/assert.ts';
import type { Random } from '../../runtime/random.ts';
import { formatConfiguration, isVoter } from './configuration.ts';
import { Log } from './log.ts';
import { settingsOf } from './options.ts';
import type { RaftOptions, Settings } from './options.ts';
import { Persistence } from './persistence.ts';
import type { Progress } from './progress.ts';
import type { Base, Configuration, Effect, Entry, HardState, Message, NodeId } from './protocol.ts';
import { RingQueue } from '../../runtime/ring-queue.ts';

export interface Follower {
  readonly name: 'follower';
  readonly leader: NodeId | undefined;
  /** The log in memory agrees with the leader's up to here. */
  matchedIndex: number;
  /** The part of `matchedIndex` that the leader knows to be durable. */
  acknowledgedIndex: number;
  /** The leader's latest broadcast that this node has heard. */
  round: number;
  /** While recovering: how far the log must be on disk. */
  recoveryGoal?: number;
}

/** Asks whether it could win an election. Its term has not changed yet. */
export interface PreCandidate {
  readonly name: 'pre-candidate';
  readonly granted: Set<NodeId>;
}

/** `granted` includes its own vote only after that is on disk. */
export interface Candidate {
  readonly name: 'candidate';
  readonly granted: Set<NodeId>;
}

/** Who asked for a read: a reader here, or a follower. */
export type ReadOrigin = { readonly id: number } | { readonly follower: NodeId; readonly requestId: number };

/** A lease that is valid if a quorum has answered broadcast `round`; see lease.ts. */
interface Lease {
  readonly round: number;
  readonly untilMs: number;
}

export interface Leader {
  readonly name: 'leader';
  readonly followers: Map<NodeId, Progress>;
  /**
   * First entry of its term. Until it is committed, the leader commits nothing and serves no reads.
   */
  readonly firstIndex: number;
  ticksSinceHeartbeat: number;
  readonly electedTick: number;
  /** Until this tick it does not hand over by itself, because an attempt has just failed. */
  staysUntilTick: number;
  /** Latest configuration that needs no further step; see membership.ts. */
  settledConfigurationIndex: number;
  /** Number of the latest heartbeat broadcast. */
  round: number;
  /** Reads that wait until a quorum answers broadcast `round`. One such group at a time. */
  confirming: { readonly round: number; readonly readIndex: number; readonly reads: readonly ReadOrigin[] } | undefined;
  /** Reads that arrived later and need another broadcast. */
  queuedReads: ReadOrigin[];
  /** `askedRound` is the broadcast after which the transfer target was last asked to stand. */
  transfer: { readonly to: NodeId; readonly deadlineTick: number; askedRound: number | undefined } | undefined;
  /** Whether it has ever asked a transfer target to stand in this term. */
  hasAskedHeir: boolean;
  /** The latest lease that a quorum granted, and the one that waits for answers. */
  lease: Lease | undefined;
  requestedLease: Lease | undefined;
}

export type RoleState = Follower | PreCandidate | Candidate | Leader;

/** A read that waits for the state machine. */
export interface IndexedRead {
  readonly id: number;
  readonly readIndex: number;
}

/**
 * Invariants:
 * 1. appliedIndex <= handedIndex <= min(commitIndex, durable index) <= lastIndex. The log has the
 *    entries from handedIndex + 1 on, or a snapshot comes first.
 * 2. The term never decreases. Within a term, a vote never changes.
 * 3. No message leaves that depends on a term, vote or entry that is not on disk. A leader may send
 *    entries that its own disk lacks, but does not count itself for them.
 */
export class State {
  readonly settings: Settings;
  readonly random: Random;
  readonly log: Log;
  readonly persistence: Persistence;
  /** Set after the loss of a disk. `reported`: the host knows that the node has caught up. */
  recovery: { readonly incarnation: number; over: boolean; reported: boolean } | undefined;

  role: RoleState = { name: 'follower', leader: undefined, matchedIndex: 0, acknowledgedIndex: 0, round: 0 };
  commitIndex: number;
  /** The last entry that the host was given to apply. */
  handedIndex: number;
  appliedIndex: number;
  /** Index of a snapshot that will be installed once the log on disk is ready for it. */
  receivedIndex: number | undefined;

  nowTick = 0;
  /** The host's clock at this step, if the host passed it. Only leases use it. */
  nowMs: number | undefined;
  /** When this node stands for election, unless the timer is reset before. */
  electionTick = 0;
  leaderHeardTick = Number.NEGATIVE_INFINITY;
  /** The latest broadcast heard in this term. Unlike `Follower.round`, it outlasts a pre-vote. */
  heardRound = 0;

  /** Reads asked of the leader, by request id, in the order in which they expire. */
  readonly askedReads = new Map<number, { readonly id: number; readonly expiresTick: number }>();
  nextReadRequestId: number;
  /** In order of their read index. */
  indexedReads = new RingQueue<IndexedRead>();

  #hardState: HardState;
  #reportedConfiguration: Configuration;
  /** Messages that wait for the hard state to be durable. */
  readonly #held = new RingQueue<Message>();
  #effects: Effect[] = [];

  constructor(options: RaftOptions) {
    this.settings = settingsOf(options);
    this.random = options.random;
    this.log = new Log(this.settings.base, options.entries);
    this.persistence = new Persistence(this.log.lastIndex);
    this.#hardState = options.hardState;
    this.#reportedConfiguration = this.log.configuration;
    this.recovery = options.recovery && { ...options.recovery, reported: false };
    this.commitIndex = Math.max(options.appliedIndex, this.log.base.index);
    this.handedIndex = options.appliedIndex;
    this.appliedIndex = options.appliedIndex;
    // An answer to the previous run of this node must not pass for an answer to this one.
    this.nextReadRequestId = options.random.integer(1, 2 ** 48);
    // The previous run of this node may have granted a lease.
    if (this.settings.leaseMs !== undefined) this.leaderHeardTick = 0;
    this.resetElectionTimer();
  }

  get term(): number {
    return this.#hardState.term;
  }

  get votedFor(): NodeId | undefined {
    return this.#hardState.votedFor;
  }

  get configuration(): Configuration {
    return this.log.configuration;
  }

  get mayStand(): boolean {
    return this.#mayBeNeeded && this.recovery?.over !== false && !this.lacksState;
  }

  /**
   * Whether this node is a voter, or does not know yet that its removal is committed. Nodes that
   * lack the removal still need its vote, and can't get it with their shorter logs. So it must
   * stand itself, although its own vote does not count (dissertation 4.2.2).
   */
  get #mayBeNeeded(): boolean {
    const { log, settings } = this;
    if (isVoter(log.configuration, settings.id)) return true;
    return log.configurationIndex > this.commitIndex && isVoter(log.configurationAt(log.configurationIndex - 1), settings.id);
  }

  get leader(): NodeId | undefined {
    if (this.role.name === 'leader') return this.settings.id;
    return this.role.name === 'follower' ? this.role.leader : undefined;
  }

  /**
   * A node that hears a leader does not help to replace it (dissertation 4.2.3). Needs
   * check-quorum, or else a leader that can't commit could stay for ever.
   */
  get hearsLeader(): boolean {
    if (!this.settings.checkQuorum) return false;
    return this.role.name === 'leader' || this.nowTick - this.leaderHeardTick < this.settings.electionMinTicks;
  }

  /**
   * Whether the state machine lacks entries from before the log: it was lost, or the log has just
   * begun anew. Such a node votes and stores entries, but must not lead, because it could not
   * answer requests.
   */
  get lacksState(): boolean {
    return this.handedIndex < this.log.base.index;
  }

  /** Asks the host for a snapshot that includes `index`. */
  needSnapshot(from: NodeId, index: number): void {
    if (this.receivedIndex === undefined) this.emit({ type: 'snapshot-needed', from, index });
  }

  resetElectionTimer(): void {
    const { electionMinTicks, electionMaxTicks } = this.settings;
    this.electionTick = this.nowTick + this.random.integer(electionMinTicks, electionMaxTicks);
  }

  emit(effect: Effect): void {
    this.#effects.push(effect);
  }

  /**
   * Reports a message that contradicts what this node knows for certain. No message may crash a
   * node.
   */
  refuse({ from }: Message, reason: string): void {
    this.emit({ type: 'refused', from, reason });
  }

  setHardState(term: number, votedFor: NodeId | undefined): void {
    assert(term >= this.term, `term ${this.term} cannot become ${term}`);
    assert(term > this.term || this.votedFor === undefined, `already voted for ${this.votedFor} in term ${term}`);
    // Nobody waits for the messages of the old term any more.
    if (term > this.term) this.#held.clear();
    if (term > this.term) this.heardRound = 0;
    this.#hardState = { term, votedFor };
    this.persistence.hardStateChanged(this.#effects, this.#hardState);
  }

  /** Sends at once, or as soon as the current term and vote are on disk. */
  send(message: Message): void {
    if (this.persistence.hardStateIsDurable) this.#effects.push({ type: 'send', message });
    else this.#held.push(message);
  }

  releaseHeld(): void {
    if (!this.persistence.hardStateIsDurable) return;
    for (let message = this.#held.shift(); message !== undefined; message = this.#held.shift()) {
      this.#effects.push({ type: 'send', message });
    }
  }

  /** Appends entries. They replace the present ones from their first index on. */
  append(entries: readonly Entry[]): void {
    const from = known(entries[0], 'entries to append').index;
    const replaces = from <= this.log.lastIndex;
    if (replaces) {
      assert(from > this.commitIndex, `entry ${from} would replace a committed one (commit index ${this.commitIndex})`);
      this.log.truncateFrom(from);
    }
    this.log.append(entries);
    this.persistence.entriesChanged(this.#effects, from, replaces);
  }

  restartLog(base: Base): void {
    assert(base.index > this.commitIndex, `a log committed up to ${this.commitIndex} cannot begin anew after ${base.index}`);
    this.log.restart(base);
    this.persistence.restarted(this.#effects, base, this.commitIndex);
  }

  commitUpTo(index: number): void {
    if (index <= this.commitIndex) return;
    const term = known(this.log.termAt(index), `committed index ${index} is beyond the log's end ${this.log.lastIndex}`);
    this.commitIndex = index;
    this.#effects.push({ type: 'event', event: { type: 'commit', index, term } });
  }

  /** The state machine must never be ahead of the log from which it is rebuilt. */
  handOutCommitted(): void {
    const upTo = Math.min(this.commitIndex, this.persistence.durableIndex);
    if (this.receivedIndex !== undefined && this.receivedIndex <= upTo) {
      this.#effects.push({ type: 'install-snapshot', index: this.receivedIndex });
      this.handedIndex = this.receivedIndex;
      this.receivedIndex = undefined;
    }
    if (upTo <= this.handedIndex || this.lacksState) return;
    this.#effects.push({ type: 'apply', entries: this.log.range(this.handedIndex + 1, upTo) });
    this.handedIndex = upTo;
  }

  reportConfiguration(): void {
    const { configuration, configurationIndex: index } = this.log;
    const before = this.#reportedConfiguration;
    if (configuration === before) return;
    this.#reportedConfiguration = configuration;
    // A snapshot may bring the same configuration again.
    if (formatConfiguration(configuration) === formatConfiguration(before)) return;
    this.emit({ type: 'event', event: { type: 'configuration', index, configuration } });
  }

  /** Ends a step and returns its effects. */
  takeEffects(): Effect[] {
    this.persistence.finish(this.nowTick, this.log.lastIndex, (from) => this.log.range(from, this.log.lastIndex));
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }
}
