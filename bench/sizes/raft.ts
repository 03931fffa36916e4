// Consensus with a long log, a large backlog and many members, and while followers, the majority or the leader are lost.

import type { SizedBenchmark } from '../../src/harness/benchmarks/micro/benchmark.ts';
import { RaftCore } from '../../src/reference/raft/core.ts';
import type { Entry } from '../../src/reference/raft/protocol.ts';
import { assert } from '../../src/runtime/assert.ts';
import { Random } from '../../src/runtime/random.ts';
import { RaftCluster } from './raft-cluster.ts';
import { repeat, sized } from './sized-benchmark.ts';

/** The core counts an entry as its 128 bytes of data, and 200 more. */
const ENTRY_BYTES = 328;

/** A node keeps 8 MiB of its log, and a leader accepts 16 MiB that are not applied. */
const KEPT_ENTRIES = [100, 25_000] as const;
const UNAPPLIED_ENTRIES = [100, 50_000] as const;

const THREE = ['a', 'b', 'c'];

/** Nodes compact from time to time, and not after each entry. */
const ENTRIES_PER_COMPACTION = 512;

/** Runs an operation on a cluster whose logs keep their length. */
function withLog(name: string, operate: (cluster: RaftCluster) => void): SizedBenchmark {
  return sized(name, KEPT_ENTRIES, (entries) => {
    const cluster = new RaftCluster(THREE, { keptLogBytes: entries * ENTRY_BYTES });
    cluster.propose(entries);
    return { operation: compacting(cluster, () => operate(cluster)) };
  });
}

/** Like `withLog`, for an event that leaves entries of its own in the log. The log holds its share of them from the start. */
function betweenWrites(name: string, happen: (cluster: RaftCluster) => void): SizedBenchmark {
  return sized(name, KEPT_ENTRIES, (entries) => {
    const cluster = new RaftCluster(THREE, { keptLogBytes: entries * ENTRY_BYTES });
    const operation = compacting(cluster, () => {
      happen(cluster);
      cluster.propose(16);
    });
    while (cluster.appliedIndex < entries + ENTRIES_PER_COMPACTION) operation();
    return { operation };
  });
}

function compacting(cluster: RaftCluster, operate: () => void): () => number {
  let compactedIndex = 0;
  return () => {
    operate();
    if (cluster.appliedIndex < compactedIndex + ENTRIES_PER_COMPACTION) return cluster.appliedIndex;
    cluster.compact();
    return (compactedIndex = cluster.appliedIndex);
  };
}

/** Sends heartbeats until every node has the leader's log. */
function heal(cluster: RaftCluster): void {
  cluster.isolated = [];
  const { lastIndex, term } = cluster.core(cluster.leader).status;
  const agrees = (id: string): boolean => cluster.core(id).status.commitIndex >= lastIndex;
  for (let round = 0; !THREE.every(agrees); round++) {
    if (round > 1_000) assert(false, `the followers have not caught up in term ${term}`);
    cluster.heartbeat();
  }
}

/** Cuts the leader off, and elects another node. */
function replaceLeader(cluster: RaftCluster): void {
  const next = cluster.leader === 'a' ? 'b' : 'a';
  cluster.isolated = [cluster.leader];
  // The third node grants no vote until it has missed the leader for an election timeout.
  for (let tick = 0; tick < 15; tick++) cluster.nodeDoes('c', { type: 'tick' });
  while (cluster.core('c').status.role !== 'leader' && cluster.core(next).status.role !== 'leader')
    cluster.nodeDoes(next, { type: 'tick' });
  cluster.leader = cluster.core('c').status.role === 'leader' ? 'c' : next;
  cluster.appliedIndex = cluster.core(cluster.leader).status.appliedIndex;
}

export const RAFT_SIZES: readonly SizedBenchmark[] = [
  withLog('long-log-propose', (cluster) => cluster.propose(1)),
  withLog('long-log-read', (cluster) => cluster.leaderDoes({ type: 'read-index', id: 1 })),
  withLog('long-log-heartbeat', (cluster) => cluster.heartbeat()),
  betweenWrites('long-log-election', (cluster) => {
    replaceLeader(cluster);
    heal(cluster);
  }),
  betweenWrites('long-log-transfer', (cluster) => {
    const next = cluster.leader === 'a' ? 'b' : 'a';
    cluster.leaderDoes({ type: 'transfer-leadership', to: next });
    assert(cluster.core(next).status.role === 'leader', 'the transfer has failed');
    cluster.leader = next;
    heal(cluster);
  }),
  betweenWrites('long-log-membership', (cluster) => {
    const { voters } = cluster.core('a').status.configuration;
    const learners = voters.length === 3 ? ['c'] : [];
    cluster.leaderDoes({ type: 'change-configuration', voters: THREE.filter((id) => !learners.includes(id)), learners });
    assert(cluster.core('a').status.configuration.voters.length !== voters.length, 'the change was refused');
  }),
  sized('long-log-restart', KEPT_ENTRIES, (size) => {
    const entries = repeat(size, (at): Entry => ({ index: at + 1, term: 1, kind: 'command', data: new Uint8Array() }));
    const stored = { hardState: { term: 1, votedFor: undefined }, entries, appliedIndex: size };
    return {
      operationsPerCall: size,
      operation: () => new RaftCore({ id: 'a', peers: THREE, random: new Random(1), ...stored }),
    };
  }),
  sized('many-members', [3, 9], (members) => {
    const peers = repeat(members, (at) => String.fromCodePoint(97 + at));
    const cluster = new RaftCluster(peers, { keptLogBytes: 0 });
    return { operationsPerCall: members, operation: compacting(cluster, () => cluster.propose(1)) };
  }),
  sized('large-entry', [128, 2 << 20], (bytes) => {
    const cluster = new RaftCluster(THREE, { keptLogBytes: 0 });
    const data = new Uint8Array(bytes);
    return { operation: compacting(cluster, () => cluster.propose(1, data)) };
  }),
  sized('dead-follower', KEPT_ENTRIES, (missed) => {
    const cluster = new RaftCluster(THREE, { keptLogBytes: missed * ENTRY_BYTES });
    cluster.isolated = ['c'];
    cluster.propose(missed);
    const operate = (): void => {
      cluster.propose(1);
      cluster.heartbeat();
    };
    return { operation: compacting(cluster, operate) };
  }),
  sized('follower-catches-up', KEPT_ENTRIES, (missed) => {
    const cluster = new RaftCluster(THREE, { keptLogBytes: 0 });
    const operate = (): void => {
      cluster.isolated = ['c'];
      cluster.propose(missed);
      heal(cluster);
    };
    return { operationsPerCall: missed, operation: compacting(cluster, operate) };
  }),
  sized('deposed-leader-truncates', KEPT_ENTRIES, (uncommitted) => {
    const cluster = new RaftCluster(THREE, { keptLogBytes: 0 });
    const operate = (): void => {
      cluster.isolated = [cluster.leader];
      cluster.propose(uncommitted);
      replaceLeader(cluster);
      cluster.propose(uncommitted);
      heal(cluster);
    };
    return { operationsPerCall: uncommitted, operation: compacting(cluster, operate) };
  }),
  sized('backlog-without-majority', UNAPPLIED_ENTRIES, (backlog) => {
    const cluster = new RaftCluster(THREE, { maxUnappliedBytes: backlog * ENTRY_BYTES, checkQuorum: false });
    cluster.isolated = ['b', 'c'];
    cluster.propose(backlog);
    const operation = (): number => {
      // The leader refuses this proposal as overloaded.
      cluster.propose(1);
      cluster.heartbeat();
      return cluster.messages;
    };
    return { operation };
  }),
  ...(['confirmed', 'rejected'] as const).map((outcome) =>
    sized(`many-reads-${outcome}`, [10, 5_000], (reads) => {
      const cluster = new RaftCluster(THREE, { keptLogBytes: 0 });
      let id = 0;
      const operate = (): void => {
        const reader = cluster.core(cluster.leader);
        cluster.isolated = [cluster.leader];
        for (let read = 0; read < reads; read++) cluster.leaderDoes({ type: 'read-index', id: ++id });
        if (outcome === 'rejected') replaceLeader(cluster);
        cluster.isolated = [];
        cluster.heartbeat();
        heal(cluster);
        assert(reader.status.pendingReads === 0, 'a read has no answer');
      };
      return { operationsPerCall: reads, operation: compacting(cluster, operate) };
    }),
  ),
];
