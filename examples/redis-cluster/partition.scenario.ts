// A primary of a Redis Cluster is cut off from the other members, but not from its clients.

import { createCluster } from '@redis/client';
import { type ClientContext, defineScenario, processes } from '@windtunnel/harness/scenario';

const OPTIONS = '--cluster-enabled yes --cluster-node-timeout 2000 --repl-diskless-sync-delay 0 --protected-mode no';
const CREATE = ['--cluster-replicas', '1', '--cluster-yes'];
/** Enough keys for each primary to have some. */
const KEYS = Array.from({ length: 12 }, (_, at) => `votes-${at}`);

export default defineScenario({
  name: 'redis-cluster-partition',
  description: 'A primary is cut off from the cluster, and its replica takes over: which votes are lost?',
  system: processes(
    {
      redis: {
        count: 6,
        port: 6379,
        command: ({ data }) => ['redis-server', '--dir', data, ...OPTIONS.split(' ')],
        // The first three members become the primaries.
        setup: ({ endpoint, addresses }) => ['redis-cli', '--cluster', 'create', endpoint, ...addresses('redis'), ...CREATE],
      },
    },
    { network: 'private' },
  ),
  loads: {
    votes: {
      executor: 'constant-arrival-rate',
      rate: 50,
      duration: '20s',
      preAllocatedVUs: 50,
      workload: { kind: 'set', client },
    },
  },
  faults: [{ kind: 'partition', between: ['redis-1', 'redis'], at: '5s', duration: '9s' }],
  thresholds: { operations_failed: ['rate<1'] },
});

/** All users share one client, which follows the cluster's redirects. It takes long to make. */
let shared: Promise<Awaited<ReturnType<typeof connect>>> | undefined;

async function client({ address }: ClientContext) {
  const cluster = await (shared ??= connect(address()));
  return {
    add: (vote: number) => cluster.sAdd(`votes-${vote % KEYS.length}`, `${vote}`),
    readAll: async () => (await Promise.all(KEYS.map((key) => cluster.sMembers(key)))).flat(),
  };
}

function connect(address: string) {
  const cluster = createCluster({ rootNodes: [{ url: `redis://${address}` }] });
  return cluster.on('error', () => {}).connect();
}
