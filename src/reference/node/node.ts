// Assembles one node of the cluster from disk, consensus, state machine, network and timers.

import { every, type Clock } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import type { Tracer } from '../../telemetry/tracer.ts';
import type { TraceCounts } from '../../telemetry/tracing.ts';
import { Pool } from '../pool/pool.ts';
import type { NodeId } from '../raft/protocol.ts';
import type { ServerTls } from '../../runtime/grpc-access.ts';
import { RpcError } from '../rpc/errors.ts';
import { startRpcServer } from '../rpc/server.ts';
import type { Reader } from '../store/reader.ts';
import { isUnusableFile } from '../store/connection.ts';
import { NodeAddresses } from './addresses.ts';
import type { Canary } from './canary.ts';
import { openDataFolder } from './data-folder.ts';
import { startHttpServer } from './http-server.ts';
import type { AroundLog } from './log-files.ts';
import { type NodeData, openNodeData } from './node-data.ts';
import { NodeMetrics } from './node-metrics.ts';
import type { NodeEvent } from '../rpc/node-event.ts';
import { MAX_REQUESTS, NodeService } from './node-service.ts';
import { PeerLink } from './peer-link.ts';
import { deliverTo, sendThrough } from './peer-wiring.ts';
import { ProgressWatch } from './progress-watch.ts';
import { RaftTracing } from './raft-tracing.ts';
import { DamagedStoreError, Replica, type Said } from './replica.ts';
import { findTimingProblem, type NodeTiming, toRaftTiming } from './timing.ts';

export { DataFolderError } from './data-folder.ts';
export { DamagedDataError } from './node-data.ts';
export type { NodeEvent } from '../rpc/node-event.ts';
export type { ServerTls } from '../../runtime/grpc-access.ts';
export { ListenError } from '../rpc/server.ts';

export interface NodeOptions extends NodeTiming {
  readonly id: NodeId;
  readonly clusterId: string;
  /** host:port for gRPC. */
  readonly listen: string;
  /** host:port for HTTP. */
  readonly http: string;
  readonly dataFolder: string;
  /** Every other node, with the host:port where this node reaches it. */
  readonly peers: ReadonlyMap<NodeId, string>;
  /** Voters at the founding of the cluster, the same for every node. Default: all nodes. */
  readonly founders?: readonly NodeId[] | undefined;
  /** Shared secret that authenticates the cluster's nodes. Without it, any client that reaches the port can pose as a node. */
  readonly secret?: string | undefined;
  /**
   * PEM certificate and key of this node, and the authority that signed those of its peers.
   * Default: no TLS.
   */
  readonly tls?: (ServerTls & { readonly ca: string | Buffer }) | undefined;
  /** Token that clients must present. Default: none. */
  readonly token?: string | undefined;
  /** See NodeAddresses. */
  readonly advertised?: ReadonlyMap<NodeId, readonly string[]>;
  /** Bytes of log to keep for slow followers, >= 0. Followers further behind get a copy of the database. Default 8 MiB. */
  readonly keptLogBytes?: number | undefined;
  /** Turns on lease reads; see RaftOptions. Default: a quorum confirms every read. */
  readonly leaseClockRatio?: number | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly canaries?: ReadonlySet<Canary>;
  /** Injects faults between the log and its files. */
  readonly aroundLog?: AroundLog | undefined;
  /** Measures requests whose callers send a trace. */
  readonly tracer?: Tracer | undefined;
  /** Counts of the sampled spans that `tracer` exported or dropped. */
  readonly traceCounts?: (() => TraceCounts) | undefined;
  /** Returns the retained spans of these traces, as OTLP messages. */
  readonly takeSpans?: ((traceIds: readonly string[]) => Iterable<Uint8Array>) | undefined;
  readonly onEvent: (event: NodeEvent) => void;
  /**
   * Called when the disk or the state machine has failed, so the process must end. After a DamagedStoreError, a restart repairs
   * the node.
   */
  readonly onFatal: (error: Error) => void;
}

export interface RunningNode {
  readonly grpcPort: number;
  readonly httpPort: number;
  /** Transfers leadership before this node stops. Resolves when another node leads, or when no other node can take over. */
  handOver(): Promise<void>;
  stop(): Promise<void>;
}

/** How often a node checks its progress and updates its status for grpc.health.v1. */
const PROGRESS_INTERVAL_MS = 50;

const STOP_GRACE_MS = 1_000;

/** After this time, a node reports which peers it is still waiting for to found the cluster. */
const SLOW_FOUNDING_MS = 3_000;

/**
 * Recovers from the data folder and begins to listen.
 * @throws DataFolderError, DamagedDataError, ListenError; RangeError for a heartbeat that does not fit the election timeout. Nothing is left open then
 * @example
 * ```ts
 * import { systemClock as clock } from '@windtunnel/harness/clock';
 * import { startNode } from '@windtunnel/harness/node';
 * import { freshSeed, Random } from '@windtunnel/harness/random';
 * const node = await startNode({
 *   id: 'n1', clusterId: 'shop', listen: '127.0.0.1:7401', http: '127.0.0.1:7404', dataFolder: 'n1', peers: new Map(),
 *   clock, random: new Random(freshSeed()), onEvent: console.log, onFatal: () => process.exit(1),
 * });
 * ```
 */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const problem = findTimingProblem(options);
  if (problem !== undefined) throw new RangeError(`${problem}: change electionTimeoutMs or heartbeatMs`);
  const cleanup = new AsyncDisposableStack();
  try {
    return await assemble(options, cleanup);
  } catch (error) {
    await cleanup.disposeAsync();
    throw error;
  }
}

/**
 * State shared by all parts of a node. `cleanup` closes them in the reverse order of their start.
 */
interface Shared extends NodeOptions {
  readonly canaries: ReadonlySet<Canary>;
  readonly addresses: NodeAddresses;
  readonly metrics: NodeMetrics;
  readonly tracing: RaftTracing | undefined;
  readonly progress: ProgressWatch;
  readonly say: (event: Said) => void;
  readonly cleanup: AsyncDisposableStack;
}

async function assemble(options: NodeOptions, cleanup: AsyncDisposableStack): Promise<RunningNode> {
  const { id, clusterId, peers } = options;
  const folder = await openDataFolder({ path: options.dataFolder, clusterId, nodeId: id });
  cleanup.defer(() => folder.release());
  const shared = share(options, cleanup);
  const { say } = shared;
  const data = await openNodeData({ ...shared, folder: folder.path, nodes: [id, ...peers.keys()] });
  const readers = startReaders(shared, data);
  for (const canary of shared.canaries) say({ event: 'canary', canary });
  const replica = connectReplica(shared, data);
  const service = makeService(shared, data, replica, readers);
  const { rpc, http } = await listen(shared, replica, service);
  say({ event: 'listening', grpcPort: rpc.port, httpPort: http.port, pid: process.pid });
  takePart(shared, replica, service, (isReady) => rpc.setServing(isReady));
  return {
    grpcPort: rpc.port,
    httpPort: http.port,
    async handOver() {
      if (replica.host.status.role === 'leader') await service.transferLeadership(undefined, undefined).catch(() => {});
    },
    async stop() {
      await cleanup.disposeAsync();
      replica.sayApplied(data.digest);
      say({ event: 'stopped', reason: data.failure?.message ?? 'asked to stop' });
    },
  };
}

function share(options: NodeOptions, cleanup: AsyncDisposableStack): Shared {
  const { id, peers, clock, tracer, canaries = new Set() } = options;
  return {
    ...options,
    canaries,
    addresses: new NodeAddresses(options),
    metrics: cleanup.adopt(new NodeMetrics(), (metrics) => metrics.close()),
    tracing: tracer && new RaftTracing(tracer, id, [...peers.keys()]),
    progress: new ProgressWatch(),
    say: (event) => options.onEvent({ time: clock.wallTime(), node: id, ...event }),
    cleanup,
  };
}

function startReaders({ metrics, clock, random, cleanup }: Shared, { store }: NodeData): Pool<Reader> {
  const readers = new Pool(store.readers, { name: 'readers', min: 1, max: 2, onEvent: metrics.readers.onEvent, clock, random });
  cleanup.defer(async () => {
    await readers.close({ timeoutMs: STOP_GRACE_MS });
  });
  return readers;
}

function connectReplica(shared: Shared, data: NodeData): Replica {
  const { peers, addresses, keptLogBytes, leaseClockRatio, say, cleanup } = shared;
  const links = new Map<NodeId, PeerLink>();
  const replica = new Replica({
    ...shared,
    ...data,
    peers: [...peers.keys()],
    links: sendThrough(links),
    endpointOf: (node) => addresses.of(node),
    meter: shared.metrics,
    onFatal(cause) {
      const error = isUnusableFile(cause) ? new DamagedStoreError(cause.message, { cause }) : cause;
      data.failure = error;
      if (!(error instanceof DamagedStoreError)) say({ event: 'fatal', message: error.message });
      shared.onFatal(error);
    },
    mostWaiting: 2 * MAX_REQUESTS,
    settings: { keptLogBytes, leaseClockRatio, ...toRaftTiming(shared) },
  });
  cleanup.defer(() => replica.close());
  cleanup.defer(() => links.forEach((link) => link.close()));
  for (const [peer, endpoint] of peers) links.set(peer, linkTo(shared, replica, peer, endpoint));
  return replica;
}

function linkTo({ id, clusterId, secret, tls, clock, say }: Shared, replica: Replica, peer: NodeId, endpoint: string): PeerLink {
  const onChange = (problem: string | undefined) => {
    if (problem === undefined) replica.compareSoon();
    say({ event: 'link', peer, ...(problem !== undefined && { problem }) });
  };
  return new PeerLink({ clusterId, from: id, to: peer, endpoint, secret, tls: tls && { ca: tls.ca }, clock, onChange });
}

function makeService(shared: Shared, data: NodeData, replica: Replica, readers: Pool<Reader>): NodeService {
  const { host, mailbox } = replica;
  shared.metrics.watch({ host, mailbox, readers, traceCounts: shared.traceCounts });
  return new NodeService({
    ...shared,
    host,
    mailbox,
    readers,
    store: data.store,
    metrics: shared.metrics.registry,
    defect: () => data.failure?.message,
    awaitsSnapshot: () => replica.awaitsSnapshot,
  });
}

async function listen(shared: Shared, replica: Replica, service: NodeService) {
  const { id, clusterId, secret, tls, token, addresses, metrics, tracing, clock, cleanup } = shared;
  const rpc = await startRpcServer({
    address: shared.listen,
    query: service,
    cluster: service,
    peer: {
      clusterId,
      nodeId: id,
      peers: [...shared.peers.keys()],
      secret,
      ...deliverTo(replica, tracing),
    },
    takeSpans: shared.takeSpans,
    tls,
    token,
    meter: metrics.registry,
    clock,
  });
  cleanup.defer(() => rpc.close(STOP_GRACE_MS));
  const http = await startHttpServer(
    { address: shared.http, hosts: addresses.ownHosts, meter: metrics.registry, tls, token },
    service,
  );
  cleanup.defer(() => http.close());
  return { rpc, http };
}

/** Starts consensus, and reports regularly whether the node is ready. */
function takePart(shared: Shared, replica: Replica, service: NodeService, onReady: (isReady: boolean) => void): void {
  const { id, progress, clock, say, cleanup } = shared;
  cleanup.defer(() => {
    service.stop();
    replica.leave(
      (maybeApplied) => new RpcError(maybeApplied ? 'leadership-lost' : 'shutting-down', `node ${id} is shutting down`),
    );
  });
  cleanup.defer(
    every(clock, PROGRESS_INTERVAL_MS, () => {
      progress.observe(replica.host.status, clock.now());
      onReady(service.health(undefined).ready === true);
    }),
  );
  replica.start();
  cleanup.defer(
    clock.scheduleBackground(SLOW_FOUNDING_MS, () => {
      const { waitsFor } = replica;
      if (waitsFor.length > 0) say({ event: 'founding', waitsFor });
    }),
  );
}
