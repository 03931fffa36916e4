// The CPU time of one traced request through a node: service, actor, consensus, metrics and the recording of its trace. The
// log and the database respond at once, because their time would hide the rest. The suites `node` and `store` time them.

import type { Benchmark, PreparedSuite, Suite } from '../src/harness/benchmarks/micro/benchmark.ts';
import { reusableController } from '../src/runtime/abort.ts';
import { assert } from '../src/runtime/assert.ts';
import { VirtualClock } from '../src/runtime/virtual-clock.ts';
import { toBinary } from '../src/telemetry/binary-traceparent.ts';
import { DistributedContext } from '../src/telemetry/context.ts';
import { resourceFrom } from '../src/telemetry/resource.ts';
import { Tracing } from '../src/telemetry/tracing.ts';
import { READ, startInstantNode, WRITE } from './sizes/instant-node.ts';
import { REFERENCE_SIZES } from './sizes/reference.ts';

/** Virtual time between two requests. It drives the ticks and the compaction of the log. */
const GAP_MS = 0.5;

async function prepare(): Promise<PreparedSuite> {
  const clock = new VirtualClock();
  const tracing = await Tracing.start({ resource: resourceFrom({}, 'windtunnel-node') });
  const { service } = await startInstantNode(clock, tracing.tracer);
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
    benchmarks: [request('traced-write', WRITE), request('traced-read', READ), ...REFERENCE_SIZES],
  };
}

export default { name: 'reference', prepare } satisfies Suite;
