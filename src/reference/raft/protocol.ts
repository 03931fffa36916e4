// Types of the consensus core: its data, messages, inputs and effects.
// Terms follow D. Ongaro, "Consensus: Bridging Theory and Practice" (2014), chapters 3, 6.4 and
// 9.6.

export type NodeId = string;

/**
 * `noop` opens a leader's term and has no data. `configuration` changes the members; see
 * membership.ts.
 */
export type EntryKind = 'command' | 'noop' | 'configuration';

/**
 * Invariants:
 * 1. `index` >= 1, and consecutive in a log.
 * 2. `term` >= 1, and never decreases along a log.
 */
export interface Entry {
  readonly term: number;
  readonly index: number;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** Must be on disk before any message that depends on it leaves (dissertation figure 3.1). */
export interface HardState {
  readonly term: number;
  readonly votedFor: NodeId | undefined;
}

export interface Configuration {
  /** Nodes that take part in decisions; see quorum.ts. */
  readonly voters: readonly NodeId[];
  /** The former voters, while the voters change. Decisions then need a majority of both. */
  readonly outgoing?: readonly NodeId[];
  /** Nodes that receive the log but have no vote. */
  readonly learners?: readonly NodeId[];
}

/**
 * The last entry before a log, and the configuration after it. Index and term are 0 for a whole
 * log.
 */
export interface Base {
  readonly index: number;
  readonly term: number;
  readonly configuration: Configuration;
}

/** Log position of a copy of another node's state machine, taken after the entry at `base`. */
export interface Snapshot {
  readonly base: Base;
  /**
   * The other node's term at that time. Every leader of this term or a later one has the log up to
   * `base`.
   */
  readonly term: number;
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

interface Envelope {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's term. In a pre-vote-request, the term in which it would stand. */
  readonly term: number;
}

/** Sent by a node that once lost its disk; see recovery.ts. */
export interface Recovery {
  /** Identifies the disk. Above 0, and higher after each loss. */
  readonly incarnation: number;
  /** False while the node recovers and counts towards no majority. */
  readonly over: boolean;
}

export type Message = Envelope &
  (
    | {
        readonly type: 'pre-vote-request' | 'vote-request';
        readonly lastLogIndex: number;
        readonly lastLogTerm: number;
        /**
         * The leader asked for this, so even nodes that hear it may vote. Only in a vote-request.
         */
        readonly isTransfer?: true;
      }
    | { readonly type: 'pre-vote-response' | 'vote-response'; readonly granted: boolean }
    | {
        readonly type: 'append-request';
        readonly previousIndex: number;
        readonly previousTerm: number;
        readonly entries: readonly Entry[];
        readonly commitIndex: number;
        /**
         * Number of the leader's latest heartbeat broadcast, from 0 in each term. An answer repeats
         * it, which proves leadership at or after that broadcast.
         */
        readonly round: number;
        /** The log begins after `previousIndex`. A follower without that entry needs a snapshot. */
        readonly isBase?: true;
        /** A recovering follower is done when it has the log on disk up to `upTo`. */
        readonly recovery?: { readonly incarnation: number; readonly upTo: number };
      }
    /**
     * `matchIndex`: the follower's disk agrees with the leader's log up to here. Heartbeats are
     * answered at once, new entries when they are durable, with one answer for all of them.
     */
    | {
        readonly type: 'append-response';
        readonly round: number;
        readonly accepted: true;
        readonly matchIndex: number;
        /** How far the follower's state machine is. Without it, no leader hands over for that. */
        readonly appliedIndex?: number;
        readonly recovery?: Recovery;
      }
    /** Also tells a leader of an older term about the new one. Round and indexes are 0 then. */
    | {
        readonly type: 'append-response';
        readonly round: number;
        readonly accepted: false;
        /** The `previousIndex` that did not match. Identifies answers to older requests. */
        readonly rejectedIndex: number;
        /** The last index at which the logs could still agree, and the term there. */
        readonly hintIndex: number;
        readonly hintTerm: number;
        readonly recovery?: Recovery;
      }
    /**
     * A follower asks on behalf of its own reader. `readIndex` is undefined if the receiver does
     * not lead.
     */
    | { readonly type: 'read-index-request'; readonly requestId: number }
    | { readonly type: 'read-index-response'; readonly requestId: number; readonly readIndex: number | undefined }
    /**
     * Asks a follower to stand for election at once; see transfer.ts. `round` is the latest
     * broadcast.
     */
    | { readonly type: 'timeout-now'; readonly round: number }
  );

export interface Proposal {
  /** Chosen by the host, unique while it runs. Comes back in `proposed` or in a refusal. */
  readonly id: number;
  readonly data: Uint8Array;
}

export type Input =
  /** `tickMs` of time have passed. After a stall the host sends one tick, not the missed ones. */
  | { readonly type: 'tick' }
  | { readonly type: 'message'; readonly message: Message }
  | { readonly type: 'propose'; readonly proposals: readonly Proposal[] }
  /**
   * Asks for an index that makes a read linearizable (dissertation 6.4). Answered exactly once,
   * with `read-ready` or `read-rejected`. The host chooses `id`, unique among pending reads. One id
   * can serve all waiting reads, which saves messages.
   */
  | { readonly type: 'read-index'; readonly id: number }
  /**
   * Hands over to `to`, or to the most up-to-date follower. The leader rejects proposals until
   * another node leads or `transfer-abandoned` comes back.
   */
  | { readonly type: 'transfer-leadership'; readonly to: NodeId | undefined }
  /**
   * Makes these the only members. Complete when the status shows them and the entry is committed.
   * `change-refused` comes back if the change cannot begin.
   */
  | { readonly type: 'change-configuration'; readonly voters: readonly NodeId[]; readonly learners: readonly NodeId[] }
  /** Every persist effect with a sequence up to this one is durable. */
  | { readonly type: 'persisted'; readonly sequence: number }
  /** The state machine has applied every entry up to this index. */
  | { readonly type: 'applied'; readonly index: number }
  /**
   * The result of the entries up to `index`, all applied, is durable, so no restart needs them. The
   * core forgets them, except for the last ones, which slow followers may need.
   */
  | { readonly type: 'compact'; readonly index: number }
  /**
   * The host has another node's snapshot on disk. The answer is `install-snapshot` or
   * `discard-snapshot`.
   */
  | { readonly type: 'snapshot-received'; readonly snapshot: Snapshot }
  /**
   * This node had another disk before, and the host has recorded that durably. Valid only as the
   * first input, without `recovery` in the options; see recovery.ts.
   */
  | { readonly type: 'disk-lost'; readonly incarnation: number }
  /** Answers `recovered`, after the host has recorded it durably. */
  | { readonly type: 'recovery-recorded' };

export type RaftEvent =
  | { readonly type: 'role'; readonly role: Role; readonly term: number; readonly leader: NodeId | undefined }
  /**
   * The latest configuration of the log has changed. It may be rolled back until it is committed.
   */
  | { readonly type: 'configuration'; readonly index: number; readonly configuration: Configuration }
  /** The commit index rose to `index`; `term` is the term of the entry there. */
  | { readonly type: 'commit'; readonly index: number; readonly term: number };

/**
 * What the host must do, in this order. A `send` need not wait for an earlier `persist`: the core
 * holds back messages that must wait, and releases them on `persisted`.
 */
export type Effect =
  /**
   * Write to disk. With `base`, the log is emptied and begins anew after it. Then `entries` replace
   * everything from entries[0].index on. Sequences are 1, 2, 3 ... The host may make several
   * durable with one fsync and report only the last.
   */
  | {
      readonly type: 'persist';
      readonly sequence: number;
      readonly hardState: HardState | undefined;
      readonly base?: Base;
      readonly entries: readonly Entry[];
    }
  | { readonly type: 'send'; readonly message: Message }
  /**
   * Committed entries, durable here, each exactly once and in order while the host runs. Answer
   * with `applied`.
   */
  | { readonly type: 'apply'; readonly entries: readonly Entry[] }
  /** The host can delete the entries up to `index`. */
  | { readonly type: 'compacted'; readonly index: number }
  /**
   * This node needs a snapshot from `from` that includes `index`. Repeated until one is installed,
   * so ignore it while one is on its way.
   */
  | { readonly type: 'snapshot-needed'; readonly from: NodeId; readonly index: number }
  /**
   * Replace the state machine by the latest snapshot, after applying all earlier entries. Answer
   * with `applied`.
   */
  | { readonly type: 'install-snapshot'; readonly index: number }
  | { readonly type: 'discard-snapshot'; readonly index: number }
  | { readonly type: 'proposed'; readonly id: number; readonly term: number; readonly index: number }
  /** Definitely never applied. `leader` is the best guess. */
  | { readonly type: 'proposal-rejected'; readonly id: number; readonly leader: NodeId | undefined }
  /** Definitely never applied. The leader's log has reached `maxUnappliedBytes`. */
  | { readonly type: 'proposal-overloaded'; readonly id: number; readonly unappliedBytes: number }
  /** A read of the state machine is linearizable from now on. */
  | { readonly type: 'read-ready'; readonly id: number }
  | { readonly type: 'read-rejected'; readonly id: number; readonly leader: NodeId | undefined }
  | { readonly type: 'change-refused'; readonly reason: string }
  /** Leadership stays where it is. `to` is the node that was to take over. */
  | { readonly type: 'transfer-abandoned'; readonly to: NodeId | undefined; readonly reason: string }
  /**
   * This node has caught up after losing its disk. Record that durably, then answer with
   * `recovery-recorded`.
   */
  | { readonly type: 'recovered'; readonly index: number }
  /**
   * Ignored a message that no correct node sends. The sender is faulty, or an invariant is broken.
   */
  | { readonly type: 'refused'; readonly from: NodeId; readonly reason: string }
  | { readonly type: 'event'; readonly event: RaftEvent };
