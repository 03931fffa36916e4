// Three simulated machines and the real client, all with their default settings, and the totals of what they do.

import { PeerLink } from '../../reference/node/peer-link.ts';
import { deliverTo, sendThrough } from '../../reference/node/peer-wiring.ts';
import { RaftTracing } from '../../reference/node/raft-tracing.ts';
import { type ClientTransport, TRANSPORT } from '../../reference/rpc/client-transport.ts';
import { type ClientOptions, type ConnectedClient, createClient } from '../../reference/rpc/client.ts';
import { assert, known } from '../../runtime/assert.ts';
import { type Clock, sleep } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import { sum } from '../../runtime/sum.ts';
import { type TracedWork, Tracer } from '../../telemetry/tracer.ts';
import { Rehearsals } from '../database.ts';
import { type MachineWeather, type MachineWiring, SimulatedMachine } from '../machine.ts';
import { StreamNetwork } from './stream-network.ts';

/** A simulated node's id is also its address. */
const NODES = ['n1:1', 'n2:1', 'n3:1'];
const CLUSTER_ID = 'simulated';

/** Segments are small, because the simulated disk copies a file for each append. */
const WEATHER: MachineWeather = { drift: 0.001, syncMs: 1, applyMs: 0.1, segmentBytes: 32 << 10, maxSessions: 10_000 };

const KEYS = 64;

export interface CountedClusterOptions extends Pick<ClientOptions, 'reads'>, Pick<MachineWeather, 'settings'> {
  readonly isTraced?: boolean;
}

export class CountedCluster {
  readonly clock: Clock;
  readonly network: StreamNetwork;
  readonly machines: readonly SimulatedMachine[];
  /** The tracers of the nodes and of the client record this. */
  readonly tracedWork: TracedWork[] = [];
  readonly #options: CountedClusterOptions;
  readonly #random: Random;
  readonly #failure = Promise.withResolvers<never>();
  #client: ConnectedClient | undefined;
  #retries = 0;
  #writes = 0;

  constructor(clock: Clock, random: Random, options: CountedClusterOptions) {
    this.clock = clock;
    this.#random = random;
    this.#options = options;
    this.network = new StreamNetwork(clock, random.fork('network'));
    const rehearsals = new Rehearsals();
    this.machines = NODES.map(
      (id) =>
        new SimulatedMachine({
          id,
          peers: NODES,
          founders: NODES,
          clock,
          random: random.fork(id),
          network: (ownClock) => this.#wire(id, ownClock),
          weather: { ...WEATHER, settings: options.settings ?? {} },
          rehearsals,
          peer: (peer) => known(this.machines[NODES.indexOf(peer)], 'a peer is a node'),
          say: () => {},
          onFatal: (_, error) => this.#failure.reject(error),
        }),
    );
  }

  /** Starts the cluster, does the work, and ends all nodes. Rejects if a node fails. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await Promise.race([this.#start().then(work), this.#failure.promise]);
    } finally {
      for (const machine of this.machines) this.kill(machine);
    }
  }

  get totals() {
    const { peerTraffic, clientTraffic, connects } = this.network;
    return {
      'peer frames': peerTraffic.frames,
      'peer bytes': peerTraffic.bytes,
      'client frames': clientTraffic.frames,
      'client bytes': clientTraffic.bytes,
      syncs: sum(this.machines, ({ work }) => work.syncs),
      transactions: sum(this.machines, ({ work }) => work.transactions),
      retries: this.#retries,
      connects,
      elections: Math.max(...this.machines.flatMap(({ status }) => status?.term ?? [])),
    };
  }

  /** The nodes that take themselves for the leader. */
  get leaders(): SimulatedMachine[] {
    return this.machines.filter(({ status }) => status?.role === 'leader');
  }

  get leader(): SimulatedMachine {
    return known(this.leaders[0], 'the cluster has no leader');
  }

  get follower(): SimulatedMachine {
    return this.#random.pick(this.machines.filter(({ status }) => status?.role === 'follower'));
  }

  kill(machine: SimulatedMachine): void {
    machine.kill();
    this.network.reset(machine.id);
  }

  async write(bytes = 100): Promise<void> {
    const params = [this.#writes++ % KEYS, 'v'.repeat(bytes)];
    const { results } = await this.#connected.execute('INSERT OR REPLACE INTO kv VALUES (?, ?)', params);
    assert(results[0]?.rowsAffected === 1, 'a write changed no row');
  }

  async read(): Promise<void> {
    const { results } = await this.#connected.execute('SELECT v FROM kv WHERE k = ?', [0]);
    assert(results[0]?.rows.length === 1, 'a read did not find its row');
  }

  /** Resolves with the milliseconds until the condition holds. */
  async waitUntil(condition: () => boolean): Promise<number> {
    const startMs = this.clock.now();
    // Longer waits are polled less often, with an error of 3 % at most.
    while (!condition()) await sleep(this.clock, Math.max(1, 0.03 * (this.clock.now() - startMs)));
    return this.clock.now() - startMs;
  }

  /** Resolves with the milliseconds until all nodes have applied what is committed now. */
  waitForReplicas(): Promise<number> {
    const index = Math.max(...this.machines.flatMap(({ status }) => status?.commitIndex ?? []));
    return this.waitUntil(() =>
      this.machines.every(({ status }) => status?.leader !== undefined && status.appliedIndex >= index),
    );
  }

  get #connected(): ConnectedClient {
    return known(this.#client, 'the cluster has not started');
  }

  async #start(): Promise<void> {
    for (const machine of this.machines) machine.start();
    await this.waitUntil(() => this.leaders.length > 0);
    let sessions = 0;
    const transport: ClientTransport = {
      connect: this.network.connectFrom('client'),
      // As long as a UUID.
      newClientId: () => String(++sessions).padStart(36, '0'),
    };
    const options = {
      endpoints: NODES,
      ...(this.#options.reads && { reads: this.#options.reads }),
      // A slow recovery must show as a count, and not as a failed benchmark.
      timeoutMs: 60_000,
      clock: this.clock,
      random: this.#random.fork('client'),
      tracer: this.#makeTracer(),
      onRetry: () => void this.#retries++,
      [TRANSPORT]: transport,
    };
    this.#client = await createClient(options).connect();
    await this.#client.execute('CREATE TABLE kv (k INTEGER PRIMARY KEY, v TEXT)');
    await this.write();
    await Promise.all(NODES.map(() => this.read()));
    await this.waitForReplicas();
  }

  #makeTracer(): Tracer | undefined {
    const { clock, tracedWork } = this;
    if (this.#options.isTraced !== true) return undefined;
    return new Tracer({ wallTime: () => clock.wallTime(), idleMs: () => clock.now(), onWork: (work) => tracedWork.push(work) });
  }

  #wire(id: string, clock: Clock): ReturnType<MachineWiring> {
    const peers = NODES.filter((peer) => peer !== id);
    const tracer = this.#makeTracer();
    const tracing = tracer && new RaftTracing(tracer, id, peers);
    const access = { clusterId: CLUSTER_ID, secret: undefined, tls: undefined };
    const connect = this.network.connectFrom(id);
    const links = new Map(peers.map((to) => [to, new PeerLink({ ...access, from: id, to, endpoint: to, clock, connect })]));
    return {
      tracing,
      links: sendThrough(links),
      listen: (replica, query) =>
        this.network.listen(id, { query, peer: { ...access, nodeId: id, peers, ...deliverTo(replica, tracing) } }),
    };
  }
}
