// The CPU time of one traced request through a node: service, actor, consensus, metrics and the recording of its trace. The
// log and the database respond at once, because their time would hide the rest. The suites `node` and `store` time them.

import type { Benchmark, PreparedSuite, Suite } from '../src/harness/benchmarks/micro/benchmark.ts';
import { NodeAddresses } from '../src/reference/node/addresses.ts';
import { openLogIn } from '../src/reference/node/log.ts';
import { openMembershipRecord, type RecordFiles } from '../src/reference/node/membership-record.ts';
import { NodeMetrics } from '../src/reference/node/node-metrics.ts';
import { NodeService, type NodeServiceOptions } from '../src/reference/node/node-service.ts';
import { sendThrough } from '../src/reference/node/peer-wiring.ts';
import { ProgressWatch } from '../src/reference/node/progress-watch.ts';
import { RaftTracing } from '../src/reference/node/raft-tracing.ts';
import { Replica, type ReplicaOptions } from '../src/reference/node/replica.ts';
import type { StatementOutcome } from '../src/reference/store/outcome.ts';
import { reusableController } from '../src/runtime/abort.ts';
import { assert, known } from '../src/runtime/assert.ts';
import { Random } from '../src/runtime/random.ts';
import { VirtualClock } from '../src/runtime/virtual-clock.ts';
import { SimulatedLogFolder } from '../src/simulate/simulated-log-folder.ts';
import { toBinary } from '../src/telemetry/binary-traceparent.ts';
import { DistributedContext } from '../src/telemetry/context.ts';
import { resourceFrom } from '../src/telemetry/resource.ts';
import { Tracing } from '../src/telemetry/tracing.ts';

const ID = 'n1';
const OUTCOME: StatementOutcome = { ok: true, results: [{ columns: [], rows: [], rowsAffected: 1 }] };

/** Virtual time between two requests. It drives the ticks and the compaction of the log. */
const GAP_MS = 0.5;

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
    lookups: { together: (work) => work(() => OUTCOME) },
    scales: { weigh: () => 'light', forget: () => {} },
    rehearse: refuse,
  };
}

async function startService(clock: VirtualClock, { tracer }: Tracing): Promise<NodeService> {
  const metrics = new NodeMetrics();
  const shared = { id: ID, clock, store: makeInstantStore(), tracing: new RaftTracing(tracer, ID, []) };
  const log = await openLogIn(new SimulatedLogFolder(), { configuration: { voters: [ID] }, clock });
  const recordFiles: RecordFiles = { path: ID, read: async () => undefined, write: async () => {} };
  const replica = new Replica({
    ...shared,
    peers: [],
    log: Object.assign(log, { append: async () => ({ seconds: 0, bytes: 0 }), compact: () => {} }),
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
  return new NodeService({
    ...shared,
    clusterId: 'bench',
    addresses: new NodeAddresses({ id: ID, listen: ID, peers: new Map() }),
    canaries: new Set(),
    host: replica.host,
    mailbox: replica.mailbox,
    readers: { with: refuse },
    metrics: metrics.registry,
    defect: () => undefined,
    progress: new ProgressWatch(),
    awaitsSnapshot: () => false,
  });
}

async function prepare(): Promise<PreparedSuite> {
  const clock = new VirtualClock();
  const tracing = await Tracing.start({ resource: resourceFrom({}, 'windtunnel-node') });
  const service = await startService(clock, tracing);
  // As in a run: every request is recorded, and none is exported.
  const caller = DistributedContext.root({ sampled: false });
  const call = { signal: reusableController().signal, context: {}, traceparent: toBinary(caller), called: undefined };
  const request = (name: string, sql: string): Benchmark => {
    const query = { sql, params: [17], timeoutMs: 1_000, clientId: 'client-1', sequence: 1, oldestPending: 1 };
    return {
      name,
      kind: 'async',
      async setUp() {
        const probe = DistributedContext.root({ sampled: false });
        await service.execute(query, { ...call, traceparent: toBinary(probe) });
        assert([...tracing.take([probe.traceId])].length > 0, 'the request left no trace');
      },
      operation() {
        clock.advance(GAP_MS);
        return service.execute(query, call);
      },
    };
  };
  return {
    benchmarks: [
      request('traced-write', 'UPDATE kv SET v = v + 1 WHERE k = ?'),
      request('traced-read', 'SELECT v FROM kv WHERE k = ?'),
    ],
  };
}

export default { name: 'reference', prepare } satisfies Suite;
