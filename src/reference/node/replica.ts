// Combines a node's log, consensus, state machine and the founding of its cluster. Opens no socket, file or thread itself, so the
// same code runs in a real node (node.ts) and in the simulation.

import { type Cancel, type Clock, every } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import { type ActorEventListener, type ActorRef, ActorSystem } from '../actor/system.ts';
import { RaftCore } from '../raft/core.ts';
import type { RaftOptions } from '../raft/options.ts';
import type { Message, NodeId, RaftEvent } from '../raft/protocol.ts';
import type { RpcError } from '../rpc/errors.ts';
import type { NodeEvent } from '../rpc/node-event.ts';
import type { Introduction, ReplicaDigest, SpanRequest } from '../rpc/peer-wire.ts';
import type { SnapshotMessage } from '../rpc/snapshot-wire.ts';
import type { Store } from '../store/store.ts';
import { Compaction } from './compaction.ts';
import { Founding } from './founding.ts';
import type { RaftLog } from './log.ts';
import type { MembershipRecord, RecordFiles } from './membership-record.ts';
import { type HostMessage, type HostMeter, type HostPorts, RaftHost, type RoleEvent } from './raft-host.ts';
import type { RaftTracing } from './raft-tracing.ts';
import { COMPARISON_MARK, isMark, ReplicaComparison } from './replica-comparison.ts';
import { type FetchProgress, SnapshotFetch } from './snapshot-fetch.ts';
import type { SnapshotFiles } from './snapshot-files.ts';
import { SnapshotSource } from './snapshot-source.ts';
import { TICK_MS } from './timing.ts';

export type Said = DistributiveOmit<NodeEvent, 'time' | 'node'>;

/** Links to the peers. Any message may be lost. */
export interface PeerLinks {
  readonly send: (to: NodeId, messages: readonly Message[]) => void;
  /** Requests spans from a peer. Required if tracing is on. */
  readonly requestSpans?: (to: NodeId, requests: readonly SpanRequest[]) => void;
  readonly introduce: (to: NodeId, introduction: Introduction) => void;
  readonly sendDigest: (to: NodeId, digest: ReplicaDigest) => void;
  readonly sendSnapshot: (to: NodeId, message: SnapshotMessage) => void;
}

export interface ReplicaMeter extends HostMeter {
  readonly onRaftEvent: (event: RaftEvent) => void;
  readonly onReplicaDiffers: () => void;
  readonly onSnapshot: (progress: FetchProgress) => void;
  readonly onActorEvent?: ActorEventListener;
  readonly onMailboxWait?: (actor: string, waitedMs: number) => void;
}

export interface ReplicaOptions {
  readonly id: NodeId;
  /** Every other node. */
  readonly peers: readonly NodeId[];
  readonly log: RaftLog;
  readonly store: Pick<Store, 'applied' | 'apply' | 'sync' | 'digestInBackground'>;
  readonly snapshots: SnapshotFiles;
  readonly record: MembershipRecord;
  readonly recordFiles: RecordFiles;
  readonly links: PeerLinks;
  readonly endpointOf: (node: NodeId) => string;
  readonly clock: Clock;
  readonly random: Random;
  readonly meter: ReplicaMeter;
  readonly tracing?: RaftTracing | undefined;
  readonly say: (event: Said) => void;
  /** Disk, state machine or consensus failed. The replica does nothing more. */
  readonly onFatal: (error: Error) => void;
  /** Mailbox depth above which peer messages are dropped. The node's own messages always fit. */
  readonly mostWaiting: number;
  /** Settings of consensus that differ from the defaults. */
  readonly settings?: Omit<
    RaftOptions,
    'id' | 'peers' | 'random' | 'hardState' | 'base' | 'entries' | 'appliedIndex' | 'recovery'
  >;
  /** Bytes of a snapshot in one message. Default 128 KiB. */
  readonly snapshotChunkBytes?: number;
  /** See CompactionOptions. Default 256 MiB. */
  readonly mostLogBytes?: number;
  /** See ActorSystemOptions. Set by the simulation, which has no event loop to yield to. */
  readonly messagesPerTurn?: number;
  /** Creates the Raft core. The simulation uses this to observe each step. */
  readonly newCore?: (options: RaftOptions) => RaftCore;
}

/** This node's database differs from the cluster's. The next start rebuilds it. */
export class DamagedStoreError extends Error {
  override readonly name = 'DamagedStoreError';
  /** Index at which a majority had a different database. Undefined if the file itself is damaged. */
  readonly contradictedAt: number | undefined;

  constructor(message: string, options?: ErrorOptions & { readonly contradictedAt?: number }) {
    super(message, options);
    this.contradictedAt = options?.contradictedAt;
  }
}

const STOP_GRACE_MS = 1_000;

/**
 * Default amount of log to keep, which holds tens of thousands of small writes. A starting node reads two or three times as much,
 * in under a second.
 */
const KEPT_LOG_BYTES = 8 << 20;
const SNAPSHOT_CHUNK_BYTES = 128 << 10;
/**
 * Default limit on the log's size. It holds half a minute or more of writes at full speed. In that time, a follower can fetch a
 * snapshot of some gigabytes.
 */
const MAX_LOG_BYTES = 256 << 20;

/** Every node emits an 'applied' event whenever its applied index is a multiple of this, so that the nodes can be compared. */
const SAID_EVERY = 1_000;

/** Interval between comparisons of the replicas' databases. See replica-comparison.ts for the cost of a comparison. */
const COMPARE_EVERY_MS = 300_000;
/**
 * Delay between the reconnection of a peer and a comparison of the databases. The peer's database may have been changed while the
 * peer was away.
 */
const COMPARE_AFTER_START_MS = 10_000;

export class Replica {
  readonly host: RaftHost;
  /** Mailbox of the Raft actor, for the requests of clients. */
  readonly mailbox: ActorRef<HostMessage>;
  readonly #options: ReplicaOptions;
  readonly #actors: ActorSystem;
  readonly #founding: Founding;
  readonly #comparison: ReplicaComparison;
  readonly #source: SnapshotSource;
  readonly #fetch: SnapshotFetch;
  readonly #timers: Cancel[] = [];
  readonly #foundEntries: number;
  #compareAtMs: number;
  #takesPart = false;
  #left = false;
  #failed = false;

  constructor(options: ReplicaOptions) {
    const { id, peers, log, record, links, clock, random, meter } = options;
    this.#options = options;
    this.#compareAtMs = clock.now() + COMPARE_EVERY_MS;
    this.#comparison = this.#makeComparison();
    this.#fetch = this.#makeFetch();
    this.#source = new SnapshotSource({
      files: options.snapshots,
      configurationAt: (index) => this.host.configurationAt(index),
      status: () => this.host.status,
      send: links.sendSnapshot,
      chunkBytes: options.snapshotChunkBytes ?? SNAPSHOT_CHUNK_BYTES,
      clock,
    });
    this.#foundEntries = log.entries.length;
    this.host = this.#makeHost();
    // Free the memory of these entries. The Raft core has its own list.
    log.entries.length = 0;
    const { onActorEvent: onEvent, onMailboxWait } = meter;
    const { messagesPerTurn } = options;
    this.#actors = new ActorSystem({
      name: id,
      clock,
      ...(onEvent && { onEvent }),
      ...(onMailboxWait && { onMailboxWait }),
      ...(messagesPerTurn !== undefined && { messagesPerTurn }),
    });
    this.mailbox = this.#actors.spawn<HostMessage>(() => ({ receiveBatch: (messages) => this.#receiveBatch(messages) }), {
      id: 'raft',
      mailbox: { capacity: 4 * options.mostWaiting, whenFull: 'reject' },
    });
    this.#founding = new Founding({
      peers,
      record,
      token: random.integer(1, 2 ** 48),
      send: links.introduce,
      onMember: (lostDisk) => void this.#takePart(lostDisk).catch((error: unknown) => this.#fail(error as Error)),
      onFailure: (error) => this.#fail(error),
      clock,
    });
  }

  /** Joins consensus as soon as the node knows whether its cluster is new. */
  start(): void {
    this.#timers.push(every(this.#options.clock, 1_000, () => this.#compareNowAndThen()));
    this.#founding.start();
  }

  /** Peers that have not yet reported whether the cluster is new. Empty once this node has joined consensus. */
  get waitsFor(): readonly NodeId[] {
    return this.#founding.waitsFor;
  }

  /** Delivers peer messages. Drops them if the mailbox is too full: Raft retransmits, and the node's own work must go on. */
  receive(messages: readonly Message[]): void {
    if (!this.#takesPart || this.#left || this.mailbox.statistics().mailboxDepth > this.#options.mostWaiting) return;
    for (const message of messages) this.mailbox.tell({ type: 'input', input: { type: 'message', message } });
  }

  hear(from: NodeId, introduction: Introduction): void {
    this.#founding.hear(from, introduction);
  }

  compare(from: NodeId, digest: ReplicaDigest): void {
    this.#comparison.hear(from, digest);
  }

  transfer(from: NodeId, message: SnapshotMessage): void {
    if (!this.#takesPart || this.#left) return;
    const work = message.type === 'request' ? this.#source.answer(from, message) : this.#fetch.hear(from, message);
    work.catch((error: unknown) => this.#fail(error as Error));
  }

  get awaitsSnapshot(): boolean {
    return this.#fetch.isBusy || this.host.status.lacksState;
  }

  /**
   * Call this when a peer reconnects. Schedules a comparison of the databases, because the peer's database may have been changed
   * meanwhile.
   */
  compareSoon(): void {
    this.#compareAtMs = Math.min(this.#compareAtMs, this.#options.clock.now() + COMPARE_AFTER_START_MS);
  }

  /** Starts a comparison of all replicas' databases. Has an effect only if this node leads. */
  compareReplicas(): void {
    const ignore = () => {};
    this.mailbox.tell({ type: 'write', command: COMPARISON_MARK, deadlineMs: Infinity, resolve: ignore, reject: ignore });
  }

  /**
   * Emits an 'applied' event.
   * @param digest hash of the database, if known
   */
  sayApplied(digest?: string): void {
    this.#options.say({ event: 'applied', ...this.#options.store.applied, ...(digest !== undefined && { digest }) });
  }

  /** Leaves consensus and rejects every waiting request. Disk and database finish their work. */
  leave(error: (maybeApplied: boolean) => RpcError): void {
    this.#left = true;
    this.#founding.stop();
    for (const cancel of this.#timers.splice(0)) cancel();
    this.#fetch.close();
    this.host.close(error);
  }

  /** Handles the messages left in the mailbox, and then stops. */
  async close(): Promise<void> {
    await this.#actors.shutdown({ timeoutMs: STOP_GRACE_MS });
    await this.#source.close();
  }

  #makeComparison(): ReplicaComparison {
    const { id, peers, store, links, meter, say } = this.#options;
    return new ReplicaComparison({
      id,
      peers,
      configuration: () => this.host.status.configuration,
      digest: () => store.digestInBackground(),
      send: links.sendDigest,
      onDigest: (digested) => say({ event: 'digest', ...digested }),
      onDifference(index, peer) {
        meter.onReplicaDiffers();
        say({ event: 'replicas-differ', index, peer });
      },
      onDamage: (index) =>
        this.#fail(
          new DamagedStoreError(`this node's database differs from that of a majority of nodes at log entry ${index}`, {
            contradictedAt: index,
          }),
        ),
    });
  }

  #makeFetch(): SnapshotFetch {
    const { snapshots, recordFiles, links, meter, say, random, clock } = this.#options;
    return new SnapshotFetch({
      files: snapshots,
      record: recordFiles,
      send: links.sendSnapshot,
      onReceived: (snapshot) => this.mailbox.tell({ type: 'input', input: { type: 'snapshot-received', snapshot } }),
      onProgress: (progress) => {
        meter.onSnapshot(progress);
        const { type, ...details } = progress;
        say({ event: `snapshot-${type}`, ...details } as Said);
      },
      random,
      clock,
    });
  }

  #makeHost(): RaftHost {
    const { log, links, endpointOf, meter, tracing, say, clock } = this.#options;
    return new RaftHost(this.#makeCore(), {
      log,
      store: { apply: (entries) => this.#apply(entries) },
      snapshots: {
        need: (from, index) => this.#fetch.need(from, index),
        install: () => this.#install(),
        discard: () => this.#fetch.discard(),
      },
      send: links.send,
      requestSpans: links.requestSpans,
      tell: (message) => this.mailbox.tell(message),
      recordRecovery: (index) => this.#recordRecovery(index),
      endpointOf,
      onEvent: meter.onRaftEvent,
      onDurableRole: (event) => this.#sayRole(event),
      onRefused: (peer, problem) => say({ event: 'refused', peer, problem }),
      onFatal: (error) => this.#fail(error),
      meter,
      tracing,
      clock,
    });
  }

  #makeCore(): RaftCore {
    const { id, random, log, store, record, settings, newCore = (core) => new RaftCore(core) } = this.#options;
    return newCore({
      id,
      random,
      hardState: log.hardState,
      base: log.base,
      entries: log.entries,
      appliedIndex: store.applied.index,
      tickMs: TICK_MS,
      ...settings,
      keptLogBytes: settings?.keptLogBytes ?? KEPT_LOG_BYTES,
      ...(record.recovery && { recovery: record.recovery }),
    });
  }

  async #takePart(lostDisk: boolean): Promise<void> {
    const { clock, log, record, say, settings, store } = this.#options;
    if (lostDisk) {
      // The new incarnation number must exceed the number that was lost with the disk. The lost number was an earlier timestamp,
      // so the current time is larger.
      const incarnation = Math.floor(clock.wallTime());
      await record.beginRecovery(incarnation);
      this.mailbox.tell({ type: 'input', input: { type: 'disk-lost', incarnation } });
    }
    await this.#fetch.start();
    if (this.#left) return;
    say({
      event: 'recovered',
      logEntries: this.#foundEntries,
      appliedIndex: store.applied.index,
      term: log.hardState.term,
      ...(log.cut && { cutBytes: log.cut.bytes }),
      ...((lostDisk || this.host.status.recovers) && { recovers: true }),
    });
    this.#takesPart = true;
    const compaction = new Compaction({
      status: () => this.host.status,
      syncStore: () => store.sync(),
      copies: this.#source,
      compact: (index) => this.mailbox.tell({ type: 'input', input: { type: 'compact', index } }),
      onFailure: (error) => this.#fail(error),
      keptLogBytes: settings?.keptLogBytes ?? KEPT_LOG_BYTES,
      mostLogBytes: this.#options.mostLogBytes ?? MAX_LOG_BYTES,
      clock,
    });
    this.#timers.push(
      () => compaction.close(),
      every(clock, settings?.tickMs ?? TICK_MS, () => this.mailbox.tell({ type: 'input', input: { type: 'tick' } })),
    );
  }

  #receiveBatch(messages: readonly HostMessage[]): void {
    if (this.#failed) return;
    try {
      this.host.receive(messages);
    } catch (error) {
      // The core is in an impossible state. Continuing could break promises made to other nodes.
      this.#fail(error instanceof Error ? error : new Error(String(error)));
    }
  }

  async #apply(entries: Parameters<HostPorts['store']['apply']>[0]): ReturnType<Store['apply']> {
    const { store } = this.#options;
    // End the batch at an entry after which the database's state must be reported or compared.
    const pause = entries.findIndex(({ index, data }) => index % SAID_EVERY === 0 || isMark(data));
    const batch = pause < 0 ? entries : entries.slice(0, pause + 1);
    const outcomes = await store.apply(batch);
    const last = batch[outcomes.length - 1];
    if (store.applied.index % SAID_EVERY === 0) this.sayApplied();
    if (isMark(last?.data)) this.#comparison.begin(store.applied.index).catch((error: unknown) => this.#fail(error as Error));
    return outcomes;
  }

  async #install(): Promise<void> {
    await this.#fetch.install();
    this.#options.say({ event: 'snapshot-installed', index: this.#options.store.applied.index });
    this.sayApplied();
  }

  async #recordRecovery(index: number): Promise<void> {
    await this.#options.record.finishRecovery();
    this.#options.say({ event: 'rejoined', index });
  }

  #sayRole({ role, term, leader }: RoleEvent): void {
    this.#options.say({ event: 'role', role, term, ...(leader !== undefined && { leader }) });
    this.sayApplied();
  }

  #compareNowAndThen(): void {
    const nowMs = this.#options.clock.now();
    if (nowMs < this.#compareAtMs) return;
    this.#compareAtMs = nowMs + COMPARE_EVERY_MS;
    if (this.host.status.role === 'leader') this.compareReplicas();
  }

  #fail(error: Error): void {
    // Errors are expected while disk and state machine are being closed.
    if (this.#failed || this.#left) return;
    this.#failed = true;
    this.#options.onFatal(error);
  }
}

type DistributiveOmit<T, K extends PropertyKey> = T extends unknown ? Omit<T, K> : never;
