// A simulated machine: a disk, and a process that can be started, paused and killed. It runs a
// node's real log, replica and service, without sockets and threads.

import { AssertionError } from '../runtime/assert.ts';
import { type Clock, sleep } from '../runtime/clock.ts';
import type { Random } from '../runtime/random.ts';
import type { LogFile, LogFolder } from '../reference/node/log-files.ts';
import { LogWriteError, openLogIn } from '../reference/node/log.ts';
import { openMembershipRecord, type RecordFiles } from '../reference/node/membership-record.ts';
import { NodeAddresses } from '../reference/node/addresses.ts';
import { NodeService } from '../reference/node/node-service.ts';
import { ProgressWatch } from '../reference/node/progress-watch.ts';
import type { RaftTracing } from '../reference/node/raft-tracing.ts';
import { type PeerLinks, Replica, type ReplicaOptions, type Said } from '../reference/node/replica.ts';
import type { SnapshotFiles } from '../reference/node/snapshot-files.ts';
import { SimulatedLogFolder } from './simulated-log-folder.ts';
import { Pool } from '../reference/pool/pool.ts';
import type { RaftStatus } from '../reference/raft/core.ts';
import type { Message, NodeId, Recovery } from '../reference/raft/protocol.ts';
import { RpcError } from '../reference/rpc/errors.ts';
import { readMessage, writeMessage } from '../reference/rpc/peer-wire.ts';
import { readSnapshotMessage, type SnapshotMessage, writeSnapshotMessage } from '../reference/rpc/snapshot-wire.ts';
import type { Query, QueryAnswer } from '../reference/rpc/wire.ts';
import { altered, type Rehearsals, SimulatedDatabase } from './database.ts';
import type { SimulatedNetwork } from './network.ts';
import { ProcessClock } from './process-clock.ts';
import { fail } from './violation.ts';
import type { Watch } from './watch.ts';
import type { Weather } from './weather.ts';

export interface Members {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
}

/** Settings that are left out have the defaults of a real node. */
export type MachineWeather = Pick<Weather, 'drift' | 'syncMs' | 'applyMs' | 'segmentBytes' | 'maxSessions'> &
  Pick<ReplicaOptions, 'snapshotChunkBytes' | 'mostLogBytes' | 'settings'>;

/** Connects a starting process to its peers and clients. */
export type MachineWiring = (clock: Clock) => {
  readonly links: PeerLinks;
  readonly tracing?: RaftTracing | undefined;
  readonly listen?: (replica: Replica, service: NodeService) => void;
};

export interface MachineOptions {
  readonly id: NodeId;
  readonly peers: readonly NodeId[];
  /** Voters when the cluster is founded. */
  readonly founders: readonly NodeId[];
  readonly clock: Clock;
  readonly random: Random;
  readonly network: SimulatedNetwork | MachineWiring;
  readonly weather: MachineWeather;
  readonly watch?: Watch;
  readonly rehearsals: Rehearsals;
  readonly peer: (id: NodeId) => SimulatedMachine;
  readonly say: (id: NodeId, event: Said) => void;
  /** Called after the node failed and its process ended. */
  readonly onFatal: (machine: SimulatedMachine, error: Error) => void;
}

interface Process {
  readonly clock: ProcessClock;
  database?: SimulatedDatabase;
  replica?: Replica;
  service?: NodeService;
}

/** Callbacks for metrics that the simulation does not need. */
const NO_METERS = {
  onProposals: () => {},
  onAppended: () => {},
  onRaftEvent: () => {},
  onReplicaDiffers: () => {},
  onSnapshot: () => {},
};
const NO_METRICS = {
  inc: () => {},
  observe: () => {},
  recordRequest: () => {},
  recordError: () => {},
  expose: () => Promise.reject(new AssertionError('a simulated node cannot expose metrics')),
};

/**
 * A moment at which a fault can be injected: after a message was sent, between a write and its sync, or before a snapshot step.
 */
type Moment = 'message' | 'write' | 'snapshot';

export class SimulatedMachine {
  readonly id: NodeId;
  syncMs: number;
  applyMs: number;
  /**
   * The disk is stalled until this time: no sync ends before it. In milliseconds of the simulation's clock, not the machine's.
   */
  stalledUntilMs = 0;
  /** Totals of all processes of this machine. */
  readonly work = { syncs: 0, transactions: 0 };
  /** Faults that wait for the node's next moment of this kind. Each is called once. */
  readonly ambushes = new Map<Moment, () => void>();
  readonly #options: MachineOptions;
  /** Speed of this machine's clock: the milliseconds that it counts per millisecond of the simulation's clock. */
  readonly rate: number;
  #log = new SimulatedLogFolder();
  #snapshots = new SimulatedLogFolder();
  #records = new Map<string, string>();
  #image: Uint8Array | undefined;
  /** Whether the database was lost and not replaced yet. */
  #lacksDatabase = false;
  #process: Process | undefined;
  #starts = 0;
  /** The last pre-vote that each peer granted to this node. */
  readonly #preVotes = new Map<NodeId, Message>();

  constructor(options: MachineOptions) {
    const { id, random, weather } = options;
    this.id = id;
    this.#options = options;
    this.rate = (1 + weather.drift) ** (2 * random.float() - 1);
    this.syncMs = weather.syncMs;
    this.applyMs = weather.applyMs;
  }

  /** Undefined while the node starts or is down. */
  get status(): RaftStatus | undefined {
    return this.#process?.replica?.host.status;
  }

  /** Whether the node lost its disk or database and has not caught up since. */
  get recovers(): boolean {
    return this.#records.size === 0 || this.recordedRecovery?.over === false || this.#lacksDatabase;
  }

  /** Index of the last entry that the database cannot lose. */
  get syncedIndex(): number {
    return this.#process?.database?.syncedIndex ?? 0;
  }

  /** Whether the log may begin after the last entry that the database has applied. */
  get mayLackState(): boolean {
    return this.#lacksDatabase || (this.#records.get('snapshot.json') ?? 'null\n') !== 'null\n';
  }

  /** The record, in the data folder, that the node has lost an earlier folder. */
  get recordedRecovery(): Recovery | undefined {
    const text = this.#records.get('recovery.json');
    return text === undefined ? undefined : (JSON.parse(text) as Recovery);
  }

  /** Number of client writes that the node has not answered. */
  get waitingWrites(): number {
    return this.#process?.replica?.host.waitingWrites ?? 0;
  }

  start(): void {
    if (this.#process !== undefined) return;
    const process: Process = { clock: new ProcessClock(this.#options.clock, this.rate) };
    this.#process = process;
    this.#boot(process, this.#options.random.fork(`start ${++this.#starts}`)).catch((error: unknown) =>
      this.#onFatal(process, error as Error),
    );
  }

  /** Ends the process at once. All its writes survive, whether they were synced or not. */
  kill(): void {
    const file = this.#end();
    if (file !== undefined) this.#image = file.newest;
  }

  /** Ends the process. Writes that were not synced are lost, or survive in part. */
  failPower(): void {
    const { random } = this.#options;
    const file = this.#end();
    if (file !== undefined) this.#image = random.chance(0.5) ? file.newest : file.synced;
    this.#log = this.#log.crash(random);
    this.#snapshots = this.#snapshots.crash(random);
  }

  /** Ends the process and empties its data folder. */
  wipe(): void {
    this.kill();
    this.#log = new SimulatedLogFolder();
    this.#snapshots = new SimulatedLogFolder();
    this.#records = new Map();
    this.#image = undefined;
    this.#lacksDatabase = false;
    this.#options.watch?.lostDisk(this.id);
  }

  /** Changes the database from outside. The process must have ended. */
  alterDatabase(): void {
    if (this.#image !== undefined) this.#image = altered(this.#image);
  }

  /** Deletes the database of an ended process. At its next start, the node rebuilds the database from the log or a snapshot. */
  loseDatabase(): void {
    this.#image = undefined;
    this.#lacksDatabase = true;
  }

  failNextSync(): void {
    this.#log.failNextSync();
  }

  pause(): void {
    this.#process?.clock.pause();
  }

  resume(): void {
    this.#process?.clock.resume();
  }

  execute(query: Query, gone: AbortSignal): Promise<QueryAnswer> {
    const process = this.#process;
    // Pass the client's abort on only while the process lives. Otherwise the abort would run code of a process that has ended.
    const heard = new AbortController();
    const { signal } = heard;
    gone.addEventListener('abort', () => process?.clock.receive(() => heard.abort()), { once: true });
    return new Promise((resolve, reject) => {
      if (process === undefined) reject(new RpcError('connect-failed', `${this.id} is down`));
      else
        process.clock.receive(() => {
          if (process.service === undefined) reject(new RpcError('connect-failed', `${this.id} is still starting`));
          else process.service.execute(query, { signal, context: {}, called: undefined }).then(resolve, reject);
        });
    });
  }

  /** Makes all nodes compare their databases, if this node leads. */
  compareReplicas(): void {
    this.#process?.replica?.compareReplicas();
  }

  /** Transfers the leadership, if this node leads. @param to new leader; undefined: the best prepared node */
  transferLeadership(to: NodeId | undefined): void {
    const ignore = () => {};
    this.#process?.replica?.mailbox.tell({ type: 'transfer', to, resolve: ignore, reject: ignore });
  }

  /** Changes the members of the cluster, if this node leads. */
  changeMembers(choose: (status: RaftStatus) => Members): void {
    const { status } = this;
    if (status?.role !== 'leader') return;
    this.#process?.replica?.mailbox.tell({ type: 'input', input: { type: 'change-configuration', ...choose(status) } });
  }

  digest(): string {
    return this.#process?.database?.digest() ?? fail('available again', `${this.id} is not running`);
  }

  async #boot(process: Process, random: Random): Promise<void> {
    const { id, peers, founders, weather, watch, rehearsals, say, network } = this.#options;
    const { clock } = process;
    const log = await openLogIn(this.#onSlowDisk(this.#log, clock), {
      segmentBytes: weather.segmentBytes,
      configuration: { voters: founders },
      clock,
    });
    const database = new SimulatedDatabase({
      clock,
      random: random.fork('database'),
      image: this.#image,
      maxSessions: weather.maxSessions,
      rehearsals,
      applyMs: () => this.applyMs,
      syncTime: () => this.#syncTime(clock),
      folder: this.#snapshots,
    });
    process.database = database;
    const recordFiles = this.#recordFiles(clock);
    const { links, tracing, listen } = typeof network === 'function' ? network(clock) : { links: this.#links(network) };
    const replica = new Replica({
      ...weather,
      id,
      peers: peers.filter((peer) => peer !== id),
      log,
      store: database,
      snapshots: this.#snapshotFiles(database, clock),
      record: await openMembershipRecord(recordFiles, log.hardState.term > 0),
      recordFiles,
      links,
      tracing,
      endpointOf: (node) => node,
      clock,
      random,
      meter: { ...NO_METERS, onApplied: () => this.work.transactions++ },
      say: (event) => {
        if (event.event === 'snapshot-installed') this.#lacksDatabase = false;
        say(id, event);
      },
      onFatal: (error) => this.#onFatal(process, error),
      mostWaiting: 10_000,
      messagesPerTurn: Number.MAX_SAFE_INTEGER,
      ...(watch && { newCore: watch.newCore }),
    });
    process.replica = replica;
    // Replaying the log may be enough to restore the lost database, without a snapshot.
    if (!replica.host.status.lacksState) this.#lacksDatabase = false;
    process.service = this.#makeService(replica, database, clock, random, tracing);
    listen?.(replica, process.service);
    replica.start();
  }

  #makeService(replica: Replica, database: SimulatedDatabase, clock: Clock, random: Random, tracing?: RaftTracing): NodeService {
    const { id, peers } = this.#options;
    return new NodeService({
      id,
      clusterId: 'simulated',
      addresses: new NodeAddresses({ id, listen: id, peers: new Map(peers.map((peer) => [peer, peer])) }),
      clock,
      canaries: new Set(),
      host: replica.host,
      mailbox: replica.mailbox,
      readers: new Pool(database.readers, { min: 1, max: 2, clock, random }),
      store: database,
      metrics: NO_METRICS,
      tracing,
      defect: () => undefined,
      progress: new ProgressWatch(),
      awaitsSnapshot: () => replica.awaitsSnapshot,
    });
  }

  #snapshotFiles(database: SimulatedDatabase, clock: ProcessClock): SnapshotFiles {
    return {
      folder: this.#onSlowDisk(this.#snapshots, clock),
      copyTo: (name) => database.copyTo(name),
      replaceBy: (name) => {
        this.#ambushSnapshot();
        return database.replaceBy(name);
      },
    };
  }

  #links(network: SimulatedNetwork): PeerLinks {
    const { id, peer, random } = this.#options;
    const carry = (to: NodeId, arrive: (replica: Replica) => void) => {
      network.carry(id, to, true, () => peer(to).#receive(arrive));
      this.#ambush('message');
    };
    return {
      send: (to, messages) => {
        const frame = messages.map(writeMessage);
        const read = () => frame.map((message) => readMessage(message, id, to));
        carry(to, (replica) => replica.receive(peer(to).#withOldPreVote(read())));
      },
      introduce: (to, introduction) => carry(to, (replica) => replica.hear(id, introduction)),
      sendDigest: (to, digest) => carry(to, (replica) => replica.compare(id, digest)),
      sendSnapshot: (to, message) => {
        if (message.type === 'request') this.#ambushSnapshot();
        const damaged = message.type === 'chunk' && random.chance(0.02) ? withOtherByte(message) : message;
        const sent = writeSnapshotMessage(damaged);
        carry(to, (replica) => replica.transfer(id, readSnapshotMessage(sent)));
      },
    };
  }

  /**
   * When a peer refuses a pre-vote, also delivers a duplicate of the last pre-vote that this peer granted, if both responses
   * carry the same term. The network's random duplicates hit that moment only once in hundreds of seeds.
   */
  #withOldPreVote(messages: readonly Message[]): Message[] {
    return messages.flatMap((message) => {
      if (message.type !== 'pre-vote-response') return [message];
      if (message.granted) this.#preVotes.set(message.from, message);
      const old = this.#preVotes.get(message.from);
      return !message.granted && old?.term === message.term ? [message, old] : [message];
    });
  }

  #receive(arrive: (replica: Replica) => void): void {
    const process = this.#process;
    process?.clock.receive(() => {
      if (process.replica !== undefined) arrive(process.replica);
    });
  }

  #end() {
    const process = this.#process;
    this.#process = undefined;
    this.ambushes.clear();
    process?.clock.end();
    return process?.database?.close();
  }

  #ambush(moment: Moment): void {
    const strike = this.ambushes.get(moment);
    this.ambushes.delete(moment);
    strike?.();
  }

  /**
   * Triggers a pending snapshot fault with some probability, so that it hits a random step of the snapshot, not always the first.
   */
  #ambushSnapshot(): void {
    if (this.ambushes.has('snapshot') && this.#options.random.chance(0.2)) this.#ambush('snapshot');
  }

  #onFatal(process: Process, error: Error): void {
    if (process !== this.#process) return;
    this.kill();
    this.#options.onFatal(this, error);
  }

  #onSlowDisk(folder: LogFolder, clock: Clock): LogFolder {
    const slow = (file: LogFile): LogFile => ({
      ...file,
      append: async (bytes) => {
        await file.append(bytes);
        this.#ambush('write');
      },
      sync: async () => {
        await this.#syncTime(clock);
        await file.sync();
      },
    });
    return {
      list: () => folder.list(),
      open: async (name) => slow(await folder.open(name)),
      create: async (name) => slow(await folder.create(name)),
      remove: (name) => folder.remove(name),
      async sync() {
        await folder.sync();
      },
    };
  }

  #syncTime(clock: Clock): Promise<void> {
    const { clock: trueClock, random } = this.#options;
    this.work.syncs++;
    const stalledMs = Math.max(0, this.stalledUntilMs - trueClock.now());
    return sleep(clock, stalledMs + random.exponential(this.syncMs));
  }

  #recordFiles(clock: Clock): RecordFiles {
    return {
      path: this.id,
      read: async (name) => this.#records.get(name),
      write: async (name, text) => {
        const records = this.#records;
        this.#ambush('write');
        await this.#syncTime(clock);
        records.set(name, text);
      },
    };
  }
}

function withOtherByte(chunk: Extract<SnapshotMessage, { type: 'chunk' }>): SnapshotMessage {
  const data = Uint8Array.from(chunk.data);
  data[0] = (data[0] as number) ^ 1;
  return { ...chunk, data };
}

/** Whether the error comes from a failed disk, which may end a node while it runs or starts. */
export const isDiskFailure = (error: Error) => error instanceof LogWriteError || (error as NodeJS.ErrnoException).code === 'EIO';
