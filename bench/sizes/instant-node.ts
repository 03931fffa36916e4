// A cluster of one node: service, actor, consensus, metrics and tracing. Its log and its database respond at once.

import { NodeAddresses } from '../../src/reference/node/addresses.ts';
import type { TripReader } from '../../src/reference/node/local-reads.ts';
import { openLogIn } from '../../src/reference/node/log.ts';
import { openMembershipRecord, type RecordFiles } from '../../src/reference/node/membership-record.ts';
import { NodeMetrics } from '../../src/reference/node/node-metrics.ts';
import { NodeService, type NodeServiceOptions } from '../../src/reference/node/node-service.ts';
import { sendThrough } from '../../src/reference/node/peer-wiring.ts';
import { ProgressWatch } from '../../src/reference/node/progress-watch.ts';
import { RaftTracing } from '../../src/reference/node/raft-tracing.ts';
import { Replica, type ReplicaOptions } from '../../src/reference/node/replica.ts';
import { Pool } from '../../src/reference/pool/pool.ts';
import type { StatementOutcome } from '../../src/reference/store/outcome.ts';
import { assert, known } from '../../src/runtime/assert.ts';
import { Random } from '../../src/runtime/random.ts';
import type { VirtualClock } from '../../src/runtime/virtual-clock.ts';
import { SimulatedLogFolder } from '../../src/simulate/simulated-log-folder.ts';
import type { Tracer } from '../../src/telemetry/tracer.ts';

const ID = 'n1';
const SYNC = { seconds: 0, bytes: 0 };
const OUTCOME: StatementOutcome = { ok: true, results: [{ columns: [], rows: [], rowsAffected: 1 }] };

export const WRITE = 'UPDATE kv SET v = v + 1 WHERE k = ?';
export const READ = 'SELECT v FROM kv WHERE k = ?';
/** A read that needs a reader process, and a write that needs a trial run. */
export const SCAN = 'SELECT v FROM kv WHERE v = ?';
export const HEAVY_WRITE = 'UPDATE kv SET v = 0 WHERE v = ?';

export interface InstantNode {
  readonly service: NodeService;
  /** Lets no append, and no read of a reader process, end until the returned function is called. */
  readonly holdDisk: () => () => void;
}

const refuse = (): Promise<never> => Promise.reject(new Error('the request has left the fast path'));

function makeInstantStore(): ReplicaOptions['store'] & NodeServiceOptions['store'] {
  const applied = { index: 0, term: 0, checksum: 0 };
  return {
    applied,
    async apply(entries) {
      applied.index = known(entries.at(-1), 'a batch is not empty').index;
      return entries.map(() => OUTCOME);
    },
    sync: async () => applied.index,
    digestInBackground: async () => '',
    lookups: { together: (work) => work((sql) => (sql === SCAN ? undefined : OUTCOME)) },
    scales: { weigh: (sql) => (sql === HEAVY_WRITE ? 'heavy' : 'light'), forget: () => {} },
    rehearse: async () => {},
  };
}

export async function startInstantNode(clock: VirtualClock, tracer: Tracer): Promise<InstantNode> {
  let synced = Promise.resolve(SYNC);
  const metrics = new NodeMetrics();
  const shared = { id: ID, clock, store: makeInstantStore(), tracing: new RaftTracing(tracer, ID, []) };
  const log = await openLogIn(new SimulatedLogFolder(), { configuration: { voters: [ID] }, clock });
  const recordFiles: RecordFiles = { path: ID, read: async () => undefined, write: async () => {} };
  const replica = new Replica({
    ...shared,
    peers: [],
    log: Object.assign(log, { append: () => synced, compact: () => {} }),
    snapshots: { folder: new SimulatedLogFolder(), copyTo: refuse, replaceBy: refuse },
    record: await openMembershipRecord(recordFiles, false),
    recordFiles,
    links: sendThrough(new Map()),
    endpointOf: (node) => node,
    random: new Random(1),
    meter: metrics,
    say: () => {},
    onFatal(error) {
      throw error;
    },
    mostWaiting: 10_000,
    settings: { keptLogBytes: 16 << 10 },
  });
  replica.start();
  while (replica.host.status.appliedIndex === 0) {
    assert(clock.now() < 60_000, 'the node did not become the leader');
    await clock.advanceAsync(100);
  }
  const reader: TripReader = {
    async queryAll(reads, onOutcome) {
      await synced;
      for (const _ of reads) onOutcome(OUTCOME);
    },
  };
  const service = new NodeService({
    ...shared,
    clusterId: 'bench',
    addresses: new NodeAddresses({ id: ID, listen: ID, peers: new Map() }),
    canaries: new Set(),
    host: replica.host,
    mailbox: replica.mailbox,
    readers: new Pool({ create: async () => reader, recycle() {}, destroy() {} }, { max: 2, clock }),
    metrics: metrics.registry,
    defect: () => undefined,
    progress: new ProgressWatch(),
    awaitsSnapshot: () => false,
  });
  const holdDisk = (): (() => void) => {
    const held = Promise.withResolvers<typeof SYNC>();
    synced = held.promise;
    return () => held.resolve(SYNC);
  };
  return { service, holdDisk };
}
