// Whole nodes and the client in virtual time, while many requests wait for a fault to end. The cluster lives on between the
// faults, so that whatever a node or the client keeps of a fault shows as a leak.

import type { SizedBenchmark } from '../../src/harness/benchmarks/micro/benchmark.ts';
import { RpcError } from '../../src/reference/rpc/errors.ts';
import { sleep } from '../../src/runtime/clock.ts';
import { Random } from '../../src/runtime/random.ts';
import { VirtualClock } from '../../src/runtime/virtual-clock.ts';
import { CountedCluster } from '../../src/simulate/costs/counted-cluster.ts';
import { runInVirtualTime } from '../../src/simulate/costs/virtual-time.ts';
import { repeat, sized } from './sized-benchmark.ts';

/** Some requests use up the client's budget of retries. */
function allowFailure(error: unknown): void {
  if (!(error instanceof RpcError)) throw error;
}

/** @param breakCluster returns the function that repairs the cluster */
function underFault(name: string, breakCluster: (cluster: CountedCluster) => () => unknown): SizedBenchmark {
  return sized(name, [8, 200], async (requests) => {
    const clock = new VirtualClock(1_000_000);
    // A short log reaches its full length in the first call.
    const cluster = new CountedCluster(clock, new Random(1), { reads: 'any', settings: { keptLogBytes: 1 << 10 } });
    const started = Promise.withResolvers<void>();
    const closed = Promise.withResolvers<void>();
    const ended = cluster.run(() => (started.resolve(), closed.promise));
    const run = <T>(work: () => Promise<T>): Promise<T> =>
      runInVirtualTime(() => Promise.race([work(), ended as Promise<T>]), clock);
    await run(() => started.promise);
    const fault = async (): Promise<number> => {
      const answered = Promise.all(
        repeat(requests, (at) => (at % 2 === 0 ? cluster.write(10) : cluster.read()).catch(allowFailure)),
      );
      // The requests have reached their nodes, and wait for a majority.
      await sleep(clock, 1.5);
      const repair = breakCluster(cluster);
      await answered;
      repair();
      return cluster.waitForReplicas();
    };
    return { operationsPerCall: requests, operation: () => run(fault), close: () => (closed.resolve(), ended) };
  });
}

export const SIMULATE_SIZES: readonly SizedBenchmark[] = [
  underFault('requests-meet-a-crash', (cluster) => {
    const { leader } = cluster;
    cluster.kill(leader);
    return () => leader.start();
  }),
  underFault('requests-meet-a-partition', (cluster) => {
    cluster.network.isolate(cluster.leader.id, 500);
    return () => {};
  }),
  underFault('requests-meet-a-hand-over', (cluster) => {
    cluster.leader.transferLeadership(cluster.follower.id);
    return () => {};
  }),
];
