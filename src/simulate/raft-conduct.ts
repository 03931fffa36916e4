// Checks a node's decisions to vote, stand for election, lead, serve reads and end a recovery. A decision on too little evidence
// rarely causes harm, so checking only outcomes would miss it.

import type { Clock } from '../runtime/clock.ts';
import { sum } from '../runtime/sum.ts';
import { isVoter } from '../reference/raft/configuration.ts';
import { sizeOf } from '../reference/raft/log.ts';
import type { RaftOptions } from '../reference/raft/options.ts';
import type { Effect, Input, Message, NodeId, RaftEvent } from '../reference/raft/protocol.ts';
import type { RaftProperties, View } from './raft-properties.ts';
import { fail } from './violation.ts';
import type { Weather } from './weather.ts';

type AppendResponse = Extract<Message, { type: 'append-response' }>;
type VoteRequest = Extract<Message, { type: 'vote-request' | 'pre-vote-request' }>;

interface WatchedRead {
  /** Last index that was acknowledged or read before this read began. */
  readonly mustSee: number;
  /** Term in which a leader received the read. */
  readonly term: number;
  /** Number of the leader's last broadcast before the read. */
  readonly round: number;
  /**
   * Number of the leader's last broadcast that is too old to give it a lease for this read. Without a lease, this number equals
   * `round`.
   */
  readonly expiredRound: number;
  /** The follower that asked the leader for a read index, if it asked in `term`. */
  readonly asker: NodeId | undefined;
  /** Whether a majority had confirmed the leader for this read before the voters changed, or before one of them lost its disk. */
  wasConfirmed: boolean;
}

/** The checker's record of what one node has seen since its last start. */
interface Memory {
  tick: number;
  leaderHeardTick: number;
  /** Nodes that granted this node's latest request for votes or pre-votes. */
  readonly granted: Set<NodeId>;
  /**
   * For each vote request that the node has received, a function that reports the violation if the node grants the vote.
   * Undefined if the node may grant it.
   */
  readonly refusals: Map<string, (() => never) | undefined>;
  /** Terms whose leader asked this node to stand for election in the next term. */
  readonly toldInTerms: Set<number>;
  /** Last tick at which the node was asked to transfer its leadership, or had its own reason to transfer it. */
  transferTick: number;
  /** Number of ticks for which the node has led without being a voter. */
  oustedTicks: number;
  /** Reads by the number that the host gave them. */
  readonly reads: Map<number, WatchedRead>;
  /** Writes to the log that the disk has not yet reported as durable, each with the tick at which it was issued. */
  readonly owed: { readonly sequence: number; readonly tick: number }[];
  /** Reads by follower and request number. If a request is repeated, the first copy counts. */
  readonly asked: Map<string, WatchedRead>;
  // Number of the node's latest broadcast. This field and the following ones are used only while the node leads.
  round: number;
  /** Time of each broadcast on the simulation's clock (not the node's), indexed by the broadcast's number minus 1. */
  readonly broadcastsMs: number[];
  hasAskedHeir: boolean;
  readonly followers: Map<NodeId, Heard>;
}

interface Heard {
  tick: number;
  round: number;
  incarnation: number;
  /**
   * Set while the follower recovers: the number of the leader's last broadcast at the time when the leader heard that the
   * follower had lost its disk.
   */
  lossRound: number | undefined;
}

/** How long a leader may stay in office while its disk is stalled, as a multiple of the longest election timeout. */
const LONGEST_STALL_TIMEOUTS = 4;

const ROUNDING_MS = 1e-6;

export class RaftConduct {
  readonly counts = { 'lease-reads': 0, overloaded: 0 };
  readonly #clock: Clock;
  /** Real time for which the voter with the fastest clock honours a lease. Undefined without leases. */
  readonly #promisedMs: number | undefined;
  readonly #maxUnappliedBytes: number;
  readonly #properties: RaftProperties;
  readonly #preVote: boolean;
  readonly #checkQuorum: boolean;
  readonly #electionMinTicks: number;
  readonly #electionMaxTicks: number;
  readonly #memories = new Map<NodeId, Memory>();
  /** Requests for a read index, each with the index that was visible when it was sent. */
  readonly #requests = new Map<string, number>();
  #visibleIndex = 0;

  constructor(properties: RaftProperties, { settings, drift }: Weather, clock: Clock) {
    const { preVote, checkQuorum, electionTimeoutMs, tickMs, leaseClockRatio, maxUnappliedBytes = Infinity } = settings;
    this.#clock = clock;
    this.#promisedMs = leaseClockRatio === undefined ? undefined : (electionTimeoutMs.min - tickMs) / (1 + drift) + ROUNDING_MS;
    this.#maxUnappliedBytes = maxUnappliedBytes;
    this.#properties = properties;
    this.#preVote = preVote;
    this.#checkQuorum = checkQuorum;
    this.#electionMinTicks = Math.ceil(electionTimeoutMs.min / tickMs);
    this.#electionMaxTicks = Math.ceil(electionTimeoutMs.max / tickMs);
  }

  started({ id }: RaftOptions): void {
    this.#memories.set(id, {
      tick: 0,
      // With leases, a restarted node must act as if it had just heard from a leader, because a lease that the node granted
      // before the restart may still be valid.
      leaderHeardTick: this.#promisedMs === undefined ? -Infinity : 0,
      granted: new Set(),
      refusals: new Map(),
      toldInTerms: new Set(),
      transferTick: -Infinity,
      oustedTicks: 0,
      reads: new Map(),
      owed: [],
      asked: new Map(),
      round: 0,
      broadcastsMs: [],
      hasAskedHeir: false,
      followers: new Map(),
    });
  }

  /** Call this before a step, while the view shows the state on which the node decides. */
  before(view: View, input: Input): void {
    const memory = this.#memory(view.id);
    if (mayChangeQuorum(input))
      for (const read of memory.reads.values()) read.wasConfirmed ||= this.#isConfirmed(view, memory, read, read.expiredRound);
    if (input.type === 'tick') memory.tick++;
    else if (input.type === 'transfer-leadership') memory.transferTick = memory.tick;
    else if (input.type === 'persisted') {
      while ((memory.owed[0]?.sequence ?? Infinity) <= input.sequence) memory.owed.shift();
    } else if (input.type === 'read-index') memory.reads.set(input.id, this.#read(view, memory));
    else if (input.type === 'message') this.#hear(view, memory, input.message);
  }

  /** Call this after a step, when the view includes its effects. */
  after(view: View, input: Input, effects: readonly Effect[], appliedIndex: () => number): void {
    const memory = this.#memory(view.id);
    if (input.type === 'message' && input.message.type === 'append-request' && input.message.term === view.hardState.term)
      memory.leaderHeardTick = memory.tick;
    if (input.type === 'applied' && view.role === 'leader')
      this.#visibleIndex = Math.max(this.#visibleIndex, this.#answered(view, input.index));
    for (const effect of effects) {
      if (effect.type === 'event' && effect.event.type === 'role') this.#becomes(view, memory, effect.event);
      else if (effect.type === 'send') this.#says(view, memory, effect.message);
      else if (effect.type === 'read-ready') this.#answersRead(view, memory, effect.id, appliedIndex());
      else if (effect.type === 'read-rejected') memory.reads.delete(effect.id);
      else if (effect.type === 'recovered') this.#recovers(view);
      else if (effect.type === 'proposal-rejected' && view.role === 'leader') this.#rejectsWhileLeading(view, memory);
      else if (effect.type === 'persist' && effect.entries.length > 0)
        memory.owed.push({ sequence: effect.sequence, tick: memory.tick });
    }
    if (input.type === 'propose') this.#checkBacklog(view, effects, appliedIndex());
    if (input.type === 'tick') this.#checkOusted(view, memory);
    // A leader may transfer its leadership unasked while it still has entries of earlier terms to apply.
    if (input.type === 'tick' && view.role === 'leader' && (view.log[appliedIndex()]?.term ?? Infinity) < view.hardState.term)
      memory.transferTick = memory.tick;
    if (input.type === 'tick' && view.role === 'leader' && this.#checkQuorum) {
      const heard = this.#who(view, memory, ({ tick }) => memory.tick - tick <= this.#electionMaxTicks);
      if (!this.#properties.canDecide(view, heard))
        fail('leads with a majority', `${view.id} is still the leader, although it reaches only ${[...heard].join(' ')}`);
      const owedTicks = memory.tick - (memory.owed[0]?.tick ?? memory.tick);
      if (owedTicks > LONGEST_STALL_TIMEOUTS * this.#electionMaxTicks && view.commitIndex > view.disk.entries.length)
        fail('leads with its disk', `${view.id} is still the leader, although its disk has not responded for ${owedTicks} ticks`);
    }
  }

  /** Returns `index` if its write was acknowledged to the client, else 0. A leader acknowledges only writes of its own term. */
  #answered(view: View, index: number): number {
    return view.log[index - 1]?.term === view.hardState.term ? index : 0;
  }

  #read(view: View, memory: Memory, asker?: NodeId): WatchedRead {
    const expiredRound = this.#expiredRound(memory, this.#clock.now());
    return {
      mustSee: this.#visibleIndex,
      term: view.hardState.term,
      round: memory.round,
      expiredRound,
      asker,
      wasConfirmed: false,
    };
  }

  /**
   * Returns the number of the last broadcast that is too old to give the leader a lease at `atMs` (on the simulation's clock).
   */
  #expiredRound({ broadcastsMs, hasAskedHeir }: Memory, atMs: number): number {
    const oldestMs = this.#promisedMs === undefined || hasAskedHeir ? Infinity : atMs - this.#promisedMs;
    return broadcastsMs.findLastIndex((sentMs) => sentMs < oldestMs) + 1;
  }

  /**
   * Checks that a lease is safe until it expires. Checking only reads would miss errors, because few reads arrive just before the
   * expiry. `remainingMs` is on the simulation's clock.
   */
  checkLease(view: View, remainingMs: number): void {
    const memory = this.#memory(view.id);
    const expiredRound = this.#expiredRound(memory, this.#clock.now() + remainingMs);
    const loyal = this.#who(view, memory, ({ round }) => round > expiredRound);
    if (!this.#properties.canDecide(view, loyal))
      fail(
        'reads are confirmed',
        `the lease of ${view.id} lasts ${remainingMs} ms more, but only ${[...loyal].join(' ')} will refuse to elect another leader for that long`,
      );
  }

  #checkBacklog({ id, log }: View, effects: readonly Effect[], appliedIndex: number): void {
    const bytesUpTo = (index: number) => sum(log.slice(appliedIndex, index), sizeOf);
    const last = effects.findLast((effect) => effect.type === 'proposed');
    if (last !== undefined && bytesUpTo(last.index - 1) >= this.#maxUnappliedBytes)
      fail(
        'bounded backlog',
        `${id} accepts a proposal, although its backlog is full (${bytesUpTo(last.index - 1)} unapplied bytes)`,
      );
    if (!effects.some(({ type }) => type === 'proposal-overloaded')) return;
    this.counts.overloaded++;
    if (bytesUpTo(log.length) < this.#maxUnappliedBytes)
      fail('bounded backlog', `${id} refuses a proposal, although its backlog has only ${bytesUpTo(log.length)} unapplied bytes`);
  }

  #isAsked(view: View, memory: Memory, { from, term, requestId }: Extract<Message, { type: 'read-index-request' }>): void {
    const key = `${from}/${requestId}`;
    if (memory.asked.has(key)) return;
    const read = this.#read(view, memory, term === view.hardState.term ? from : undefined);
    memory.asked.set(key, { ...read, mustSee: this.#requests.get(key) ?? read.mustSee });
  }

  #hear(view: View, memory: Memory, message: Message): void {
    const { term } = view.hardState;
    switch (message.type) {
      case 'vote-request':
      case 'pre-vote-request':
        this.#judge(view, memory, message);
        break;
      case 'vote-response':
        if (message.granted && view.role === 'candidate' && message.term === term) memory.granted.add(message.from);
        break;
      case 'pre-vote-response':
        if (message.granted && view.role === 'pre-candidate' && message.term === term + 1) memory.granted.add(message.from);
        break;
      case 'append-response':
        if (view.role === 'leader' && message.term === term) hearFollower(memory, message);
        break;
      case 'read-index-request':
        this.#isAsked(view, memory, message);
        break;
      case 'timeout-now':
        memory.toldInTerms.add(message.term);
        break;
      default:
        break;
    }
  }

  /**
   * Decides, when a vote request arrives, whether the node may grant it. If not, stores the violation in `memory.refusals`. The
   * violation is reported later, if the node sends a response that grants the vote.
   */
  #judge(view: View, memory: Memory, message: VoteRequest): void {
    const key = keyOf(message, message.from);
    // Keep an earlier decision that the vote may be granted. The network may repeat a request while the response to the first
    // copy still waits for the disk.
    if (memory.refusals.has(key) && memory.refusals.get(key) === undefined) return;
    memory.refusals.set(key, undefined);
    const last = view.log.at(-1)?.term ?? 0;
    const isComplete = message.lastLogTerm > last || (message.lastLogTerm === last && message.lastLogIndex >= view.log.length);
    const hearsLeader = view.role === 'leader' || memory.tick - memory.leaderHeardTick < this.#electionMinTicks;
    // Without leases, a node that already knows the candidate's term may vote. A recent message from a leader does not forbid
    // that.
    const isBound = message.term > view.hardState.term || this.#promisedMs !== undefined;
    if (!isComplete)
      memory.refusals.set(key, () =>
        fail(
          'votes for the complete',
          `${view.id} grants ${message.type} of ${message.from}, whose log ends at ${message.lastLogIndex}:${message.lastLogTerm}`,
        ),
      );
    else if (this.#checkQuorum && hearsLeader && isBound && !message.isTransfer)
      memory.refusals.set(key, () =>
        fail('loyal to its leader', `${view.id} grants ${message.type} of ${message.from}, although it has a live leader`),
      );
  }

  #becomes(view: View, memory: Memory, { role, term }: Extract<RaftEvent, { type: 'role' }>): void {
    const voters = new Set([...memory.granted, view.id]);
    if (role === 'leader' || (role === 'candidate' && this.#preVote && !memory.toldInTerms.has(term - 1))) {
      if (!this.#properties.canDecide(view, voters))
        fail('elected by a majority', `${view.id} becomes ${role} of term ${term} with the votes of ${[...voters].join(' ')}`);
    }
    memory.granted.clear();
    if (role !== 'leader') return;
    const { hardState } = view.disk;
    if (hardState.term !== term || hardState.votedFor !== view.id)
      fail('said when durable', `${view.id} leads term ${term}, but its vote for itself is not on disk`);
    memory.round = 0;
    memory.broadcastsMs.length = 0;
    memory.hasAskedHeir = false;
    memory.followers.clear();
    for (const id of this.#properties.views.keys())
      if (id !== view.id) memory.followers.set(id, { tick: memory.tick, round: 0, incarnation: 0, lossRound: undefined });
  }

  #says(view: View, memory: Memory, message: Message): void {
    if ((message.type === 'vote-response' || message.type === 'pre-vote-response') && message.granted)
      memory.refusals.get(keyOf(message, message.to))?.();
    else if (message.type === 'vote-request') {
      if (message.isTransfer && !memory.toldInTerms.has(message.term - 1))
        fail('hands over', `${view.id} campaigns in term ${message.term} for a leadership transfer that no leader requested`);
    } else if (message.type === 'timeout-now') this.#handsOver(view, message.to);
    else if (message.type === 'read-index-request') this.#asks(view, message.requestId);
    else if (message.type === 'append-request') {
      for (; memory.round < message.round; memory.round++) memory.broadcastsMs.push(this.#clock.now());
    } else if (message.type === 'read-index-response') {
      const read = memory.asked.get(`${message.to}/${message.requestId}`);
      if (read === undefined || message.readIndex === undefined) return;
      this.#checkConfirmed(view, memory, read);
      if (message.readIndex < read.mustSee)
        fail(
          'reads see what was visible',
          `${view.id} gives ${message.to} the read index ${message.readIndex}, although clients had already seen index ${read.mustSee}`,
        );
    }
  }

  #rejectsWhileLeading(view: View, { tick, transferTick }: Memory): void {
    const { id } = view;
    // A leader that is no longer a voter transfers its leadership without being asked. See #checkOusted.
    if (!this.#properties.configurationOf(view).voters.includes(id)) return;
    if (tick - transferTick > this.#electionMaxTicks)
      fail(
        'hands over',
        `${id} still leads and refuses proposals, ${tick - transferTick} ticks after it was asked to transfer leadership`,
      );
  }

  #handsOver(view: View, to: NodeId): void {
    this.#memory(view.id).hasAskedHeir = true;
    const last = view.log.at(-1);
    if (last === undefined) return;
    const { disk, lost } = this.#properties.view(to);
    // Entries on a lost disk count too, because the leader may not know yet that the target of the transfer has lost its disk.
    if (!disk.holds(last.index, last.term) && !lost.some((entries) => entries[last.index - 1]?.term === last.term))
      fail('hands over', `${view.id} transfers leadership to ${to}, which lacks entry ${last.index}:${last.term}`);
  }

  /** Checks that request numbers are unique. Otherwise a late response could be taken for the response to another request. */
  #asks({ id, recovers }: View, requestId: number): void {
    if (recovers)
      fail('recovers from a lost disk', `${id} asks for a read index while it recovers, which wrongly confirms its leader`);
    const key = `${id}/${requestId}`;
    if (this.#requests.has(key)) fail('reads are confirmed', `${id} reuses the request id ${requestId} to ask for a read index`);
    this.#requests.set(key, this.#visibleIndex);
  }

  /** Checks that no read is still pending. Call this when no client waits for a response. */
  checkAtRest(): void {
    for (const [id, { reads }] of this.#memories)
      if (reads.size > 0) fail('available again', `${id} has never answered ${reads.size} of the reads that it was asked for`);
  }

  #answersRead(view: View, memory: Memory, id: number, appliedIndex: number): void {
    const read = memory.reads.get(id);
    if (read === undefined) fail('reads are confirmed', `${view.id} answers read ${id}, which is not pending`);
    memory.reads.delete(id);
    this.#checkConfirmed(view, memory, read);
    if (appliedIndex < read.mustSee)
      fail(
        'reads see what was visible',
        `${view.id} answers a read from index ${appliedIndex}, although clients had seen index ${read.mustSee} before the read began`,
      );
    this.#visibleIndex = Math.max(this.#visibleIndex, appliedIndex);
  }

  /** Checks that a majority responded to a broadcast that was sent after the read began, or at most one lease period earlier. */
  #checkConfirmed(view: View, memory: Memory, read: WatchedRead): void {
    // A confirmed read may wait for the state machine until after the leadership has ended.
    if (view.role !== 'leader' || view.hardState.term !== read.term) return;
    if (read.wasConfirmed || this.#isConfirmed(view, memory, read, read.round)) return;
    if (!this.#isConfirmed(view, memory, read, read.expiredRound))
      fail(
        'reads are confirmed',
        `${view.id} answers a read, although no majority has acknowledged a broadcast after round ${read.expiredRound}`,
      );
    this.counts['lease-reads']++;
  }

  #isConfirmed(view: View, memory: Memory, { asker = view.id }: WatchedRead, afterRound: number): boolean {
    return this.#properties.canDecide(view, new Set([asker, ...this.#who(view, memory, ({ round }) => round > afterRound)]));
  }

  /** Checks that a node may end its recovery. See raft/recovery.ts. */
  #recovers(view: View): void {
    const { term, votedFor: leaderId } = view.hardState;
    const earlier = (reason: string): never =>
      fail('recovers from a lost disk', `${view.id} ends its recovery in term ${term}: ${reason}`);
    for (const [votedIn, candidate] of view.votes) {
      if (votedIn <= term) continue;
      if (isVoter(this.#properties.configurationOf(view), candidate)) earlier(`it had voted for ${candidate} in term ${votedIn}`);
      // Forget this vote: the candidate is no longer a voter and cannot win. If the candidate did win, the check for two leaders
      // in one term would fail.
      view.votes.delete(votedIn);
    }
    // Count the node as having voted for this term's leader. A lost vote for another candidate is harmless, because a majority
    // elected the leader without that vote.
    if (leaderId !== undefined) view.votes.set(term, leaderId);
    for (const entries of view.lost) {
      for (const { index, term: had } of entries) {
        if (this.#properties.committedTerm(index) === had && !view.disk.holds(index, had))
          earlier(`it lacks entry ${index}:${had}, which it had before the loss`);
      }
    }
    const leader = this.#properties.view(leaderId ?? view.id);
    if (leader.role !== 'leader' || leader.hardState.term !== term) return;
    const { followers } = this.#memory(leader.id);
    const since = followers.get(view.id)?.lossRound;
    if (since === undefined) return;
    const { voters, outgoing = [] } = this.#properties.configurationOf(leader);
    for (const [id, { round }] of followers) {
      if (id !== view.id && [...voters, ...outgoing].includes(id) && round <= since)
        earlier(`${id} has not answered ${leader.id} since the loss was known`);
    }
  }

  /** Checks that a leader steps down after it has been removed from the cluster. */
  #checkOusted(view: View, memory: Memory): void {
    const { voters, outgoing } = this.#properties.configurationOf(view);
    const index = view.log.findLastIndex(({ kind }) => kind === 'configuration') + 1;
    const isOusted = view.role === 'leader' && outgoing === undefined && !voters.includes(view.id) && view.commitIndex >= index;
    memory.oustedTicks = isOusted ? memory.oustedTicks + 1 : 0;
    if (memory.oustedTicks > this.#electionMaxTicks + 1)
      fail(
        'knows its cluster',
        `${view.id} is still the leader ${memory.oustedTicks} ticks after it was removed from the cluster`,
      );
  }

  /** Returns this node and the followers that satisfy the condition, except recovering ones. */
  #who({ id }: View, memory: Memory, condition: (heard: Heard) => boolean): ReadonlySet<NodeId> {
    const heard = [...memory.followers].filter(([, each]) => each.lossRound === undefined && condition(each));
    return new Set([id, ...heard.map(([follower]) => follower)]);
  }

  #memory(id: NodeId): Memory {
    return this.#memories.get(id) as Memory;
  }
}

function mayChangeQuorum(input: Input): boolean {
  if (input.type !== 'message') return input.type === 'change-configuration';
  return input.message.type === 'append-response' && input.message.recovery !== undefined;
}

const keyOf = ({ type, term }: Message, candidate: NodeId) => `${type.startsWith('pre') ? 'pre-' : ''}${candidate}/${term}`;

function hearFollower(memory: Memory, { from, round, recovery }: AppendResponse): void {
  const heard = memory.followers.get(from);
  const incarnation = recovery?.incarnation ?? 0;
  if (heard === undefined || incarnation < heard.incarnation) return;
  if (incarnation > heard.incarnation) {
    heard.incarnation = incarnation;
    heard.round = 0;
    heard.lossRound = recovery?.over === false ? memory.round : undefined;
  } else if (recovery?.over !== false) heard.lossRound = undefined;
  heard.tick = memory.tick;
  heard.round = Math.max(heard.round, round);
}
