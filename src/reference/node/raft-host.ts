// Joins the pure Raft core with disk, network and state machine. One turn handles the whole
// mailbox: one batch of proposals, one append and one fsync, one frame per peer, one transaction.

import { AssertionError, known } from '../../runtime/assert.ts';
import type { Clock } from '../../runtime/clock.ts';
import { InFlight } from '../../runtime/in-flight.ts';
import { sum } from '../../runtime/sum.ts';
import type { RaftCore, RaftStatus } from '../raft/core.ts';
import type { Configuration, Effect, Entry, Input, Message, NodeId, Proposal, RaftEvent } from '../raft/protocol.ts';
import { type Leader, RpcError } from '../rpc/errors.ts';
import type { SpanRequest } from '../rpc/peer-wire.ts';
import type { StatementOutcome } from '../store/outcome.ts';
import type { LogRecord } from './log-format.ts';
import { type OperatorRequest, OperatorRequests } from './operator-requests.ts';
import type { AppendTrace, RaftTracing } from './raft-tracing.ts';
import type { RequestTimes } from './request-trace.ts';
import type { Sync } from './log.ts';

/** The log position for which a write was test-run before its admission; see write-admission.ts. */
export interface LogPlace {
  readonly term: number;
  /** Index of the entry that must precede the write. */
  readonly after: number;
}

/** Another entry has taken the write's log position. The write was not proposed. */
export class PlaceTakenError extends Error {
  override readonly name = 'PlaceTakenError';
}

export interface WriteRequest {
  readonly type: 'write';
  readonly command: Uint8Array;
  /** Clock time after which the write is not started. */
  readonly deadlineMs: number;
  readonly resolve: (outcome: StatementOutcome) => void;
  readonly reject: (error: RpcError | PlaceTakenError) => void;
  /** Receives the time of each step. Absent if not traced. */
  readonly trace?: RequestTimes | undefined;
  readonly place?: LogPlace | undefined;
}

/** A request for permission to read the local state machine. It is granted when such a read is linearizable. */
export interface ReadRequest {
  readonly type: 'read';
  readonly deadlineMs: number;
  readonly resolve: () => void;
  readonly reject: (error: RpcError) => void;
  readonly trace?: RequestTimes | undefined;
}

export interface InputMessage {
  readonly type: 'input';
  readonly input: Input;
}

export type HostMessage = InputMessage | WriteRequest | ReadRequest | OperatorRequest;

/** The host's interfaces to disk, network and state machine, real or simulated. */
export interface HostPorts {
  readonly log: {
    append(batch: readonly LogRecord[]): Promise<Sync | void>;
    compact(index: number): void;
  };
  /**
   * `apply` applies a prefix of the entries, at least one entry, and returns their outcomes. An entry is `awaited` if a client
   * waits for its outcome.
   */
  readonly store: { apply(entries: readonly (Entry & { readonly awaited: boolean })[]): Promise<StatementOutcome[]> };
  /**
   * Fetches and installs snapshots from other nodes. `need` may ignore a call, because the host repeats the call for as long as
   * it needs a snapshot.
   */
  readonly snapshots: {
    need(from: NodeId, index: number): void;
    install(): Promise<void>;
    discard(): Promise<void>;
  };
  /** Sends messages to a peer. Delivery is not guaranteed. */
  readonly send: (to: NodeId, messages: readonly Message[]) => void;
  /** Requests spans from a peer. Absent if tracing is off. */
  readonly requestSpans?: ((to: NodeId, requests: readonly SpanRequest[]) => void) | undefined;
  /** Puts a message into the host's own mailbox. */
  readonly tell: (message: HostMessage) => void;
  /** Records durably that this node has recovered from the loss of its disk. */
  readonly recordRecovery: (index: number) => Promise<void>;
  readonly endpointOf: (node: NodeId) => string;
  readonly onEvent: (event: RaftEvent) => void;
  /** Receives each change of role once the term of that change is on disk, so that a restart cannot undo a reported change. */
  readonly onDurableRole: (event: RoleEvent) => void;
  readonly meter: HostMeter;
  readonly tracing?: RaftTracing | undefined;
  /** A peer sent a message that no correct node sends. It was ignored. */
  readonly onRefused: (from: NodeId, reason: string) => void;
  /** Called when the disk or the state machine has failed. The node can no longer guarantee anything, and must stop. */
  readonly onFatal: (error: Error) => void;
  readonly clock: Clock;
}

export type RoleEvent = Extract<RaftEvent, { type: 'role' }>;

export interface HostMeter {
  readonly onProposals: (result: 'applied' | 'refused' | 'lost', count: number) => void;
  readonly onSent?: (messages: readonly Message[]) => void;
  readonly onAppended: (entries: number, seconds: number) => void;
  readonly onApplied: (entries: number, seconds: number) => void;
}

interface WaitingWrite {
  readonly term: number;
  readonly request: WriteRequest;
}

type Persist = Extract<Effect, { type: 'persist' }>;
type Install = Extract<Effect, { type: 'install-snapshot' }>;

/** Limits of one transaction, so that reads of fresh data don't wait for a huge one. */
const MAX_ENTRIES_PER_APPLY = 1_024;
const MAX_BYTES_PER_APPLY = 4 << 20;

/** How long a follower gathers entries for one transaction, unless a read waits for them. */
const TICKS_PER_APPLY = 5;

const NO_DATA = new Uint8Array();

export class RaftHost {
  readonly #core: RaftCore;
  readonly #ports: HostPorts;
  #nextId = 1;
  readonly #proposed = new InFlight<number, WriteRequest>();
  /** Writes that wait to be applied, by log index. */
  readonly #waiting = new InFlight<number, WaitingWrite>();
  readonly #reads = new InFlight<number, readonly ReadRequest[]>();
  #persists: { readonly effect: Persist; readonly trace: AppendTrace | undefined }[] = [];
  #persisting = false;
  #toApply: (Entry | Install)[] = [];
  #applying = false;
  #ticksUntilApply = 0;
  #outbox = new Map<NodeId, Message[]>();
  #commitIndex: number;
  /** Role changes that are not reported yet, because their term may not be on disk. */
  #unsaidRoles: RoleEvent[] = [];
  #settling: (() => void)[] = [];
  readonly #operators = new OperatorRequests();

  constructor(core: RaftCore, ports: HostPorts) {
    this.#core = core;
    this.#ports = ports;
    this.#commitIndex = core.status.commitIndex;
  }

  configurationAt(index: number): Configuration {
    return this.#core.configurationAt(index);
  }

  get status(): RaftStatus {
    return this.#core.status;
  }

  /** Number of writes proposed but not yet applied. */
  get waitingWrites(): number {
    return this.#waiting.size;
  }

  receive(messages: readonly HostMessage[]): void {
    const { tracing } = this.#ports;
    const proposals: Proposal[] = [];
    const reads: ReadRequest[] = [];
    const nowMs = this.#ports.clock.now();
    let drainedMs: number | undefined;
    for (const message of messages) {
      if (message.type === 'input') {
        this.#stepInput(message);
      } else if (message.type === 'transfer' || message.type === 'change') {
        this.#operate(message);
      } else if (message.deadlineMs <= nowMs) {
        message.reject(new RpcError('expired', "the deadline passed while the request waited in the node's queue"));
      } else if (message.type === 'write' && message.place !== undefined && !this.#isNext(message.place, proposals.length)) {
        message.reject(
          new PlaceTakenError(
            `the write cannot be appended directly after log entry ${message.place.after}: the log or the term has changed`,
          ),
        );
      } else if (message.type === 'write') {
        const id = this.#nextId++;
        this.#proposed.set(id, message);
        proposals.push({ id, data: message.command });
        if (tracing && message.trace) message.trace.drainedMs = drainedMs ??= tracing.now();
      } else {
        reads.push(message);
        if (tracing && message.trace) message.trace.drainedMs = drainedMs ??= tracing.now();
      }
    }
    if (proposals.length > 0) this.#step({ type: 'propose', proposals });
    if (reads.length > 0) {
      // One read index (the log index that a read must wait for) serves all reads that have arrived.
      const id = this.#nextId++;
      this.#reads.set(id, reads);
      this.#step({ type: 'read-index', id });
    }
    this.#flush();
  }

  /** Resolves when this node has applied its whole log, or when it is not the leader. */
  settled(): Promise<void> {
    return new Promise((resolve) => {
      this.#settling.push(resolve);
      this.#tellSettled();
    });
  }

  #tellSettled(): void {
    if (this.#settling.length === 0) return;
    const { role, appliedIndex, lastIndex } = this.#core.status;
    if (role === 'leader' && appliedIndex < lastIndex) return;
    for (const resolve of this.#settling.splice(0)) resolve();
  }

  #isNext({ term, after }: LogPlace, proposals: number): boolean {
    const { status } = this;
    // If this node does not lead, the write is refused anyway, with the leader's name.
    return status.role !== 'leader' || (proposals === 0 && status.term === term && status.lastIndex === after);
  }

  /** Rejects everything that waits. Don't call `receive` afterwards. */
  close(error: (maybeApplied: boolean) => RpcError): void {
    for (const { request } of this.#waiting.takeAll()) request.reject(error(true));
    for (const reads of this.#reads.takeAll()) for (const request of reads) request.reject(error(false));
    this.#operators.close(error);
    for (const resolve of this.#settling.splice(0)) resolve();
  }

  #operate(request: OperatorRequest): void {
    const { status } = this;
    if (status.role !== 'leader') {
      request.reject(this.#notLeader(status.leader));
      return;
    }
    const input = this.#operators.begin(request, status);
    if (input !== undefined) this.#step(input);
  }

  #stepInput({ input }: InputMessage): void {
    if (input.type === 'tick') this.#ticksUntilApply--;
    if (input.type === 'message') this.#ports.tracing?.received(input.message);
    this.#step(input);
  }

  #step(input: Input): void {
    for (const effect of this.#core.step(input, this.#ports.clock.now())) this.#perform(effect);
    if (this.#unsaidRoles.length === 0 || !this.#core.termIsDurable) return;
    for (const role of this.#unsaidRoles) this.#ports.onDurableRole(role);
    this.#unsaidRoles = [];
  }

  #perform(effect: Effect): void {
    switch (effect.type) {
      case 'persist':
        this.#persists.push({
          effect,
          trace: this.#ports.tracing?.appending(effect.entries.length, effect.entries.at(-1)?.index ?? 0),
        });
        break;
      case 'send': {
        const { to } = effect.message;
        const waiting = this.#outbox.get(to);
        if (waiting) waiting.push(effect.message);
        else this.#outbox.set(to, [effect.message]);
        break;
      }
      case 'apply':
        // Avoid push(...entries): a restart replays a log that may exceed the limit on function arguments.
        for (const entry of effect.entries) this.#toApply.push(entry);
        break;
      case 'proposed': {
        const request = this.#takeProposal(effect.id);
        if (request.trace) request.trace.index = effect.index;
        this.#waiting.set(effect.index, { term: effect.term, request });
        break;
      }
      case 'proposal-rejected':
        this.#takeProposal(effect.id).reject(this.#notLeader(effect.leader));
        this.#ports.meter.onProposals('refused', 1);
        break;
      case 'proposal-overloaded':
        this.#takeProposal(effect.id).reject(
          new RpcError(
            'overloaded',
            `the leader is overloaded: it has ${effect.unappliedBytes} bytes of writes that are not applied yet`,
          ),
        );
        this.#ports.meter.onProposals('refused', 1);
        break;
      case 'read-ready': {
        const readyMs = this.#ports.tracing?.now();
        for (const request of this.#takeReads(effect.id)) {
          if (request.trace) request.trace.readyMs = readyMs;
          request.resolve();
        }
        break;
      }
      case 'read-rejected':
        for (const request of this.#takeReads(effect.id)) request.reject(this.#notLeader(effect.leader));
        break;
      case 'compacted':
        this.#ports.log.compact(effect.index);
        break;
      case 'snapshot-needed':
        this.#ports.snapshots.need(effect.from, effect.index);
        break;
      case 'install-snapshot':
        this.#toApply.push(effect);
        break;
      case 'discard-snapshot':
        void this.#orFail(this.#ports.snapshots.discard());
        break;
      case 'transfer-abandoned':
        this.#operators.abandonTransfers(effect.reason);
        break;
      case 'change-refused':
        this.#operators.refuseChange(effect.reason);
        break;
      case 'recovered':
        void this.#orFail(this.#recordRecovery(effect.index));
        break;
      case 'refused':
        this.#ports.onRefused(effect.from, effect.reason);
        break;
      case 'event':
        if (effect.event.type === 'role') {
          if (effect.event.role !== 'leader') this.#abandonWrites();
          this.#unsaidRoles.push(effect.event);
        } else if (effect.event.type === 'commit') this.#traceCommit(effect.event.index);
        this.#ports.tracing?.happened(effect.event);
        this.#ports.onEvent(effect.event);
        break;
    }
  }

  #traceCommit(index: number): void {
    const { tracing } = this.#ports;
    const from = this.#commitIndex + 1;
    this.#commitIndex = index;
    if (tracing === undefined || this.#waiting.size === 0) return;
    const nowMs = tracing.now();
    for (let at = from; at <= index; at++) {
      const trace = this.#waiting.get(at)?.request.trace;
      if (trace) trace.committedMs = nowMs;
    }
  }

  /** Rejects the writes that wait for their commit. The next leader may still commit them, but this node will not know. */
  #abandonWrites(): void {
    if (this.#waiting.size > 0) this.#ports.meter.onProposals('lost', this.#waiting.size);
    for (const { request } of this.#waiting.takeAll()) {
      request.reject(new RpcError('leadership-lost', 'this node stopped being leader before the write was committed'));
    }
  }

  #takeProposal(id: number): WriteRequest {
    return known(this.#proposed.take(id), 'the core answered a proposal that was never made');
  }

  #takeReads(id: number): readonly ReadRequest[] {
    return known(this.#reads.take(id), 'the core answered a read that was never asked');
  }

  #notLeader(leader: NodeId | undefined): RpcError {
    if (leader === undefined)
      return new RpcError(
        'no-leader',
        'no leader is known: an election is in progress, there is no majority, or this node is not a member',
      );
    const named: Leader = { id: leader, endpoint: this.#ports.endpointOf(leader) };
    return new RpcError('not-leader', `this node is not the leader; the leader is ${leader}`, {
      leader: named,
    });
  }

  #flush(): void {
    const { tracing } = this.#ports;
    for (const [to, messages] of this.#outbox) {
      tracing?.sending(to, messages);
      this.#ports.send(to, messages);
      this.#ports.meter.onSent?.(messages);
    }
    // Replace the map instead of calling `clear`. After `clear`, the map's old table would keep the messages alive; see InFlight.
    if (this.#outbox.size > 0) this.#outbox = new Map();
    if (tracing?.hasRequests) for (const [to, requests] of tracing.takeRequests()) this.#ports.requestSpans?.(to, requests);
    if (this.#persists.length > 0 && !this.#persisting) void this.#persist();
    if (this.#toApply.length > 0 && !this.#applying && this.#isApplyDue) void this.#orFail(this.#apply());
    this.#tellSettled();
    if (this.#operators.areWaiting) this.#operators.settle(this.#core.status);
  }

  /**
   * Whether to apply entries now. A transaction costs far more than an entry, so a follower gathers entries into one transaction,
   * unless a read waits for them.
   */
  get #isApplyDue(): boolean {
    if (this.#ticksUntilApply <= 0 || this.#toApply.length >= MAX_ENTRIES_PER_APPLY) return true;
    return this.#reads.size > 0 || this.#core.status.role === 'leader';
  }

  /** Writes all queued records in one append. Records that arrive meanwhile go into the next append. */
  async #persist(): Promise<void> {
    this.#persisting = true;
    try {
      while (this.#persists.length > 0) {
        const batch = this.#persists;
        this.#persists = [];
        const startMs = this.#ports.clock.now();
        const sync = await this.#ports.log.append(batch.map(({ effect }) => effect));
        this.#ports.tracing?.appended(
          batch.map(({ trace }) => trace),
          sync?.seconds ?? 0,
          sync?.bytes ?? 0,
        );
        const entries = sum(batch, ({ effect }) => effect.entries.length);
        this.#ports.meter.onAppended(entries, (this.#ports.clock.now() - startMs) / 1_000);
        this.#ports.tell({
          type: 'input',
          input: { type: 'persisted', sequence: known(batch.at(-1), 'a batch is not empty').effect.sequence },
        });
      }
      this.#persisting = false;
    } catch (error) {
      // Leave `#persisting` set, because after a failed write nothing may be reported as durable.
      this.#ports.onFatal(error instanceof Error ? error : new Error(String(error)));
    }
  }

  async #recordRecovery(index: number): Promise<void> {
    await this.#ports.recordRecovery(index);
    this.#ports.tell({ type: 'input', input: { type: 'recovery-recorded' } });
  }

  async #orFail(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      this.#ports.onFatal(error instanceof Error ? error : new Error(String(error)));
    }
  }

  /** Applies all queued entries. On a failure `#applying` stays set, so that nothing more is applied. */
  async #apply(): Promise<void> {
    this.#applying = true;
    this.#ticksUntilApply = TICKS_PER_APPLY;
    for (let next = this.#toApply[0]; next !== undefined; next = this.#toApply[0]) {
      let { index } = next;
      if ('type' in next) {
        await this.#ports.snapshots.install();
        this.#toApply.shift();
      } else index += (await this.#applyBatch(this.#nextToApply())) - 1;
      this.#ports.tell({ type: 'input', input: { type: 'applied', index } });
    }
    this.#applying = false;
  }

  /** Returns how many entries were applied, at least one. */
  async #applyBatch(entries: readonly Entry[]): Promise<number> {
    const startMs = this.#ports.clock.now();
    const outcomes = await this.#ports.store.apply(
      entries.map(({ index, term, kind, data }) => ({
        index,
        term,
        kind,
        // The state machine does not need the data of configuration entries.
        data: kind === 'configuration' ? NO_DATA : data,
        awaited: this.#waiting.get(index) !== undefined,
      })),
    );
    this.#toApply.splice(0, outcomes.length);
    this.#ports.meter.onApplied(outcomes.length, (this.#ports.clock.now() - startMs) / 1_000);
    const waited = this.#waiting.size;
    outcomes.forEach((outcome, at) => this.#answer(known(entries[at], 'one outcome for each'), outcome, outcomes.length));
    if (waited > this.#waiting.size) this.#ports.meter.onProposals('applied', waited - this.#waiting.size);
    return outcomes.length;
  }

  #nextToApply(): readonly Entry[] {
    const entries: Entry[] = [];
    let bytes = 0;
    for (const next of this.#toApply) {
      if ('type' in next || entries.length === MAX_ENTRIES_PER_APPLY) break;
      bytes += next.data.byteLength;
      if (bytes > MAX_BYTES_PER_APPLY && entries.length > 0) break;
      entries.push(next);
    }
    return entries;
  }

  #answer(entry: Entry, outcome: StatementOutcome, applied: number): void {
    const waiting = this.#waiting.take(entry.index);
    if (waiting === undefined) return;
    // The terms must match: a write waits only while this node leads in the write's term, so no other leader can have filled its
    // index.
    if (waiting.term !== entry.term)
      throw new AssertionError(
        `another leader replaced the write: log index ${entry.index} was proposed in term ${waiting.term}, but applied in term ${entry.term}`,
      );
    const { trace } = waiting.request;
    if (trace) {
      trace.appliedMs = this.#ports.tracing?.now() ?? 0;
      trace.appliedEntries = applied;
    }
    waiting.request.resolve(outcome);
  }
}
