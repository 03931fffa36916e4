// Checks what must hold after every step of every node: the properties of figure 3.2 in D. Ongaro, "Consensus: Bridging Theory
// and Practice" (2014), and further properties about what must be on disk.

import type { RaftOptions } from '../reference/raft/options.ts';
import { decodeConfiguration, formatConfiguration } from '../reference/raft/configuration.ts';
import type {
  Base,
  Configuration,
  Effect,
  Entry,
  HardState,
  Input,
  Message,
  NodeId,
  Recovery,
  Role,
} from '../reference/raft/protocol.ts';
import { known } from '../runtime/assert.ts';
import { DiskModel, isSame } from './disk-model.ts';
import { fail } from './violation.ts';

/** A node's state as its steps report it. */
export interface View {
  readonly id: NodeId;
  disk: DiskModel;
  /** The whole log, including entries that were compacted or replaced by a snapshot. */
  log: Entry[];
  /** Last index that the node has removed from its log. */
  baseIndex: number;
  hardState: HardState;
  role: Role;
  commitIndex: number;
  handedIndex: number;
  /**
   * The candidate that the node voted for in each term, across all its restarts. Only votes that other nodes could learn of
   * count.
   */
  readonly votes: Map<number, NodeId>;
  /** Whether the node lost a disk with votes or entries that other nodes still rely on. */
  hasForgotten: boolean;
  /** Highest term on any disk that the node has lost. */
  lostTerm: number;
  /** Whether the node lost its disk and has not caught up since. */
  recovers: boolean;
  /** The entries that were on each of the node's lost disks. Other nodes may still count on them. */
  readonly lost: Entry[][];
}

export interface DatabaseState {
  /** Index of the last entry that survives a loss of power. */
  readonly syncedIndex: number;
  /** Whether the database was lost, or a snapshot is about to replace it. */
  readonly mayLackState: boolean;
}

export class RaftProperties {
  readonly views: ReadonlyMap<NodeId, View>;
  /** Voters when the cluster was founded. */
  readonly #founders: readonly NodeId[];
  readonly #leaders = new Map<number, NodeId>();
  /** Each entry by index and term, with the term of the entry before it. */
  readonly #entries = new Map<number, { readonly previousTerm: number; readonly entry: Entry }>();
  /** Committed entries by index - 1, with the term in which the commit was first seen. */
  readonly #committed: { readonly term: number; readonly seenInTerm: number }[] = [];
  readonly #checksums = new Map<number, number>();
  truncations = 0;
  compactions = 0;
  readonly #databaseOf: (id: NodeId) => DatabaseState;

  constructor(ids: readonly NodeId[], founders: readonly NodeId[], databaseOf: (id: NodeId) => DatabaseState) {
    this.#databaseOf = databaseOf;
    this.#founders = founders;
    this.views = new Map(ids.map((id) => [id, this.#newView(id)]));
  }

  get committedCount(): number {
    return this.#committed.length;
  }

  committedTerm(index: number): number | undefined {
    return this.#committed[index - 1]?.term;
  }

  configurationOf({ log }: Pick<View, 'log'>): Configuration {
    const entry = log.findLast(({ kind }) => kind === 'configuration');
    return (entry && decodeConfiguration(entry.data)) ?? { voters: this.#founders };
  }

  /** Returns the sets of voters in which this node needs a majority: one set, or two during a membership change. */
  electorates(view: View): readonly (readonly NodeId[])[] {
    const { voters, outgoing } = this.configurationOf(view);
    return outgoing === undefined ? [voters] : [voters, outgoing];
  }

  /** Whether `nodes` form a quorum in the configuration that the node of `view` uses. */
  canDecide(view: View, nodes: ReadonlySet<NodeId>): boolean {
    return this.electorates(view).every((voters) => 2 * voters.filter((id) => nodes.has(id)).length > voters.length);
  }

  view(id: NodeId): View {
    return this.views.get(id) as View;
  }

  /** Checks what a node found on its disk, and resets its view. */
  started({ id, hardState, base, entries, appliedIndex, recovery }: RaftOptions): void {
    const view = this.view(id);
    if (base === undefined) fail('no node fails', `${id} did not report the first index of its Raft log when it started`);
    if (recovery !== undefined) view.recovers = !recovery.over;
    view.disk.recovered(id, hardState, base, entries);
    view.log = [...view.disk.entries];
    view.hardState = hardState;
    view.role = 'follower';
    view.baseIndex = base.index;
    view.commitIndex = Math.max(appliedIndex, base.index);
    view.handedIndex = appliedIndex;
    for (let index = 1; index <= view.commitIndex; index++) this.#checkCommitted(view, index);
    this.#checkBase(view, base);
    if (appliedIndex < base.index && !this.#databaseOf(id).mayLackState)
      fail('forgets nothing', `${id} has applied entries only up to ${appliedIndex}, but its log begins after ${base.index}`);
  }

  /**
   * Records the loss of a node's disk. Its earlier votes and acknowledgements still count, because others rely on them. Only its
   * votes for itself are void.
   */
  lostDisk(id: NodeId): void {
    const view = this.view(id);
    const { term, votedFor } = view.disk.hardState;
    const votes = [...view.votes].filter(([each]) => each > view.lostTerm);
    // Nobody relies on a node's vote for itself unless it became leader.
    const hasVoted = votes.some(([each, candidate]) => candidate !== id || this.#leaders.get(each) === id);
    view.hasForgotten ||= view.disk.entries.length > 0 || hasVoted || (votedFor ?? id) !== id;
    view.lostTerm = Math.max(view.lostTerm, term);
    view.recovers = view.hasForgotten;
    view.lost.push(view.disk.entries);
    view.disk = this.#newDisk();
    for (const [term, candidate] of view.votes) if (candidate === id && this.#leaders.get(term) !== id) view.votes.delete(term);
  }

  /** Compares the checksum of the entries that a node applied with the checksums of other nodes. */
  applied(id: NodeId, { index, checksum }: { readonly index: number; readonly checksum: number }): void {
    const other = this.#checksums.get(index);
    if (other === undefined) this.#checksums.set(index, checksum);
    else if (other !== checksum)
      fail('state machine safety', `${id} and another node have applied different entries up to ${index}`);
  }

  /** Checks the start or the end (`isOver`) of a recovery after the loss of a disk. */
  recovery(view: View, isOver: boolean, recorded: Recovery | undefined): void {
    if (view.lost.length === 0) fail('recovers from a lost disk', `${view.id} is recovering, although it never lost its disk`);
    if (recorded?.over !== isOver)
      fail(
        'said when durable',
        `${view.id} ${isOver ? 'ends' : 'begins'} its recovery, but the record on its disk is ${JSON.stringify(recorded)}`,
      );
    view.recovers = !isOver;
    if (isOver) view.hasForgotten = false;
  }

  check(view: View, input: Input, effects: readonly Effect[]): void {
    if (input.type === 'persisted') view.disk.persisted(input.sequence);
    if (input.type === 'compact' && input.index > this.#databaseOf(view.id).syncedIndex)
      fail('forgets nothing', `${view.id} is allowed to compact its log up to ${input.index}, which its database can still lose`);
    // Update the role first. A step's persist effect may precede its role change, but its entries belong to the role in which the
    // step ended.
    for (const effect of effects) if (effect.type === 'event' && effect.event.type === 'role') view.role = effect.event.role;
    for (const effect of effects) {
      if (effect.type === 'persist') this.#persists(view, effect);
      else if (effect.type === 'send') this.#says(view, effect.message);
      else if (effect.type === 'apply') this.#applies(view, effect.entries);
      else if (effect.type === 'install-snapshot') this.#installs(view, effect.index);
      else if (effect.type === 'compacted') this.#compacts(view, input, effect.index);
      else if (effect.type === 'event' && effect.event.type === 'role') this.#becomes(view, effect.event.role, effect.event.term);
      else if (effect.type === 'event' && effect.event.type === 'commit')
        this.#commits(view, effect.event.index, effect.event.term);
    }
    // A node must adopt the snapshot's term, because the leader of an earlier term may lack entries of the snapshot.
    if (input.type === 'snapshot-received' && view.hardState.term < input.snapshot.term)
      fail(
        'state machine safety',
        `${view.id} stays in term ${view.hardState.term} with a snapshot of term ${input.snapshot.term}`,
      );
  }

  #persists(view: View, effect: Extract<Effect, { type: 'persist' }>): void {
    const { hardState, entries } = effect;
    view.disk.write(effect);
    if (hardState !== undefined) {
      const { term, votedFor } = view.hardState;
      if (hardState.term < term || (hardState.term === term && votedFor !== undefined && votedFor !== hardState.votedFor))
        fail(
          'hard state never regresses',
          `the term and vote of ${view.id} regress from ${term}/${votedFor} to ${hardState.term}/${hardState.votedFor}`,
        );
      view.hardState = hardState;
    }
    if (effect.base !== undefined) {
      view.log = this.#committedUpTo(effect.base);
      view.baseIndex = effect.base.index;
      this.#checkBase(view, effect.base);
    }
    const first = entries[0];
    if (first === undefined) return;
    if (view.role === 'leader' && first.index !== view.log.length + 1)
      fail(
        'leader append-only',
        `${view.id} is the leader, but overwrites entry ${first.index} of its ${view.log.length} entries`,
      );
    for (let index = first.index; index <= view.log.length; index++) {
      if (this.committedTerm(index) === view.log[index - 1]?.term)
        fail('state machine safety', `${view.id} removes the committed entry at ${index}`);
    }
    if (first.index <= view.log.length) this.truncations++;
    view.log.length = first.index - 1;
    for (const entry of entries) {
      if (entry.kind === 'configuration' && view.role === 'leader') checkChange(view, entry);
      this.#checkLogMatching(view, entry);
      view.log.push(entry);
    }
  }

  /**
   * Checks Raft's log matching: entries with the same index and term are equal, and follow an entry of the same term. By
   * induction, the logs are equal up to there.
   */
  #checkLogMatching(view: View, entry: Entry): void {
    const key = keyOf(entry.index, entry.term);
    const previousTerm = view.log.at(-1)?.term ?? 0;
    const other = this.#entries.get(key);
    if (other === undefined) this.#entries.set(key, { previousTerm, entry });
    else if (other.previousTerm !== previousTerm || !isSame(other.entry, entry))
      fail(
        'log matching',
        `${view.id} and another node both have entry ${entry.index}:${entry.term}, but their logs differ there or before it`,
      );
  }

  #becomes(view: View, role: Role, term: number): void {
    if (role !== 'follower' && view.handedIndex < view.baseIndex)
      fail(
        'forgets nothing',
        `${view.id} becomes ${role}, but its database lacks entries up to ${view.baseIndex}, which its log has dropped`,
      );
    if (role !== 'leader') return;
    const other = this.#leaders.get(term);
    if (other !== undefined && other !== view.id) fail('election safety', `${other} and ${view.id} both lead in term ${term}`);
    this.#leaders.set(term, view.id);
    this.#committed.forEach(({ term: committedTerm, seenInTerm }, at) => {
      // A leader may lack an entry that was committed in its own term or a later one, because such a leader is already deposed
      // and can do no harm.
      if (seenInTerm < term && view.log[at]?.term !== committedTerm)
        fail(
          'leader completeness',
          `${view.id} leads term ${term} but lacks entry ${at + 1}:${committedTerm}, which was committed by term ${seenInTerm}`,
        );
    });
  }

  #commits(view: View, upTo: number, term: number): void {
    if (view.role === 'leader' && term !== view.hardState.term)
      fail(
        'commits its own term',
        `${view.id} leads term ${view.hardState.term} and commits ${upTo}:${term}, an entry of another term, by counting replicas`,
      );
    if (view.role !== 'leader' && upTo > this.#committed.length)
      fail(
        'state machine safety',
        `${view.id} commits entry ${upTo} as a follower, but no leader has committed more than ${this.#committed.length}`,
      );
    for (let index = view.commitIndex + 1; index <= upTo; index++) this.#checkCommitted(view, index);
    view.commitIndex = upTo;
  }

  #checkCommitted(view: View, index: number): void {
    const term = view.log[index - 1]?.term;
    const committed = this.committedTerm(index);
    if (term === undefined) fail('state machine safety', `${view.id} commits entry ${index}, which is not in its log`);
    if (committed !== undefined) {
      if (committed !== term)
        fail('state machine safety', `${view.id} commits ${index}:${term}, but ${index}:${committed} was committed`);
      return;
    }
    this.#committed.push({ term, seenInTerm: view.hardState.term });
    const holders = new Set<NodeId>();
    for (const { id, disk, lost, recovers } of this.views.values())
      if ((!recovers && disk.holds(index, term)) || lost.some((entries) => entries[index - 1]?.term === term)) holders.add(id);
    if (!this.canDecide(view, holders))
      fail(
        'committed is durable',
        `${view.id} commits ${index}:${term}, which is only on the disks of ${[...holders].join(' ')}`,
      );
  }

  /** Checks that a node uses the latest configuration in its log. */
  checkConfiguration(view: View, configuration: Configuration): void {
    const [actual, expected] = [configuration, this.configurationOf(view)].map(formatConfiguration);
    if (actual !== expected)
      fail('knows its cluster', `${view.id} uses the configuration ${actual}, but its log says ${expected}`);
  }

  /** Checks the configuration that is stored with the start of a log. */
  #checkBase(view: View, { index, configuration }: Base): void {
    const expected = formatConfiguration(this.configurationOf({ log: view.log.slice(0, index) }));
    if (formatConfiguration(configuration) !== expected)
      fail(
        'knows its cluster',
        `the log of ${view.id} begins after ${index} with ${formatConfiguration(configuration)}, not ${expected}`,
      );
  }

  /** Checks that a snapshot takes the state machine forward, never back. */
  #installs(view: View, index: number): void {
    if (index <= view.handedIndex)
      fail(
        'applies in order',
        `${view.id} installs a snapshot of index ${index}, although it has already applied ${view.handedIndex}`,
      );
    if (!view.disk.holds(index, this.committedTerm(index) ?? -1))
      fail('committed is durable', `${view.id} installs a snapshot of index ${index}, but its log on disk does not begin there`);
    view.handedIndex = index;
  }

  #compacts(view: View, input: Input, upTo: number): void {
    if (input.type !== 'compact' || upTo > input.index)
      fail('forgets nothing', `${view.id} compacts its log up to ${upTo}, which is further than allowed`);
    view.baseIndex = upTo;
    this.compactions++;
  }

  /** Returns the committed entries that a snapshot replaces. */
  #committedUpTo({ index, term }: Base): Entry[] {
    if (this.committedTerm(index) !== term)
      fail('state machine safety', `a snapshot ends with ${index}:${term}, which is not committed`);
    return this.#committed
      .slice(0, index)
      .map((committed, at) => known(this.#entries.get(keyOf(at + 1, committed.term)), 'it was seen').entry);
  }

  #applies(view: View, entries: readonly Entry[]): void {
    for (const { index, term } of entries) {
      if (index !== view.handedIndex + 1)
        fail('applies in order', `${view.id} applies entries out of order: ${index} after ${view.handedIndex}`);
      if (this.committedTerm(index) !== term)
        fail('state machine safety', `${view.id} applies ${index}:${term}, which is not committed`);
      if (!view.disk.holds(index, term))
        fail('committed is durable', `${view.id} applies ${index}:${term}, which is not on its own disk`);
      view.handedIndex++;
    }
  }

  #says(view: View, message: Message): void {
    const hypothetical = message.type === 'pre-vote-request' || (message.type === 'pre-vote-response' && message.granted);
    if (hypothetical) return;
    const { disk, id } = view;
    if (disk.hardState.term !== message.term)
      fail(
        'said when durable',
        `${id} sends ${message.type} in term ${message.term}, but the term on its disk is ${disk.hardState.term}`,
      );
    if (message.type === 'vote-request') this.#votes(view, message.term, id);
    else if (message.type === 'vote-response' && message.granted) this.#votes(view, message.term, message.to);
    else if (message.type === 'append-response' && message.accepted) this.#acknowledges(view, message);
  }

  #acknowledges(
    { id, disk, log }: View,
    { to, term, matchIndex }: Extract<Message, { type: 'append-response'; accepted: true }>,
  ): void {
    if (matchIndex === 0) return;
    const own = log[matchIndex - 1]?.term ?? -1;
    if (!disk.holds(matchIndex, own))
      fail('said when durable', `${id} acknowledges ${matchIndex}:${own}, which is not on its disk`);
    const leader = this.view(to);
    const led = leader.role === 'leader' && leader.hardState.term === term;
    if (led && leader.log[matchIndex - 1]?.term !== own)
      fail('log matching', `${id} acknowledges ${matchIndex}:${own}, but its leader ${to} has another entry there`);
  }

  #votes(view: View, term: number, candidate: NodeId): void {
    if (view.recovers) fail('recovers from a lost disk', `${view.id} votes for ${candidate} in term ${term} while it recovers`);
    const before = view.votes.get(term);
    if (before !== undefined && before !== candidate)
      fail('one vote per term', `${view.id} votes for ${before} and for ${candidate} in term ${term}`);
    view.votes.set(term, candidate);
    if (view.disk.hardState.votedFor !== candidate)
      fail(
        'said when durable',
        `${view.id} votes for ${candidate} in term ${term}, but the vote on its disk is ${view.disk.hardState.votedFor}`,
      );
  }

  #newDisk(): DiskModel {
    return new DiskModel((base) => this.#committedUpTo(base));
  }

  #newView(id: NodeId): View {
    const hardState = { term: 0, votedFor: undefined };
    return {
      id,
      disk: this.#newDisk(),
      log: [],
      baseIndex: 0,
      hardState,
      role: 'follower',
      commitIndex: 0,
      handedIndex: 0,
      votes: new Map(),
      hasForgotten: false,
      lostTerm: 0,
      recovers: false,
      lost: [],
    };
  }
}

/** Checks that the previous membership change is committed before a new change begins. Otherwise majorities might not overlap. */
function checkChange({ id, log, commitIndex }: View, { index }: Entry): void {
  const previous = log.findLastIndex(({ kind }) => kind === 'configuration') + 1;
  if (previous > commitIndex)
    fail(
      'knows its cluster',
      `${id} changes the membership at index ${index}, although the change at ${previous} is not committed`,
    );
}

const keyOf = (index: number, term: number) => index * 2 ** 20 + term;
