// A Redis Cluster whose members change. Redis' own list of them is the witness.

import { readFileSync } from 'node:fs';
import { defineFault, defineScenario, processes } from '@windtunnel/harness/scenario';

export const readNodes = defineFault({
  kind: 'read-nodes',
  summary: 'a member is stopped, its list of members is read, and it is started again',
  provenBy: 'the list',
  befalls: 'member',
  needs: ['processes', 'files'],
  async begin({ members: [member = ''], system: { processes: control, files } }) {
    await control.shutDown(member);
    const known = readFileSync(`${files.folder(member)}/nodes.conf`, 'utf8').match(/ (myself,)?master /g)?.length ?? 0;
    return {
      end: () => control.restart(member),
      proof: () => [{ holds: known > 0, text: `nodes.conf of ${member} had ${known} members` }],
    };
  },
});

export default defineScenario({
  name: 'redis-members',
  description: 'A fourth member joins a Redis Cluster, and leaves it again.',
  system: processes(
    {
      redis: {
        count: 4,
        spare: 1,
        port: 6379,
        command: ({ data }) => ['redis-server', '--dir', data, '--protected-mode', 'no', '--cluster-enabled', 'yes'],
        setup: ({ endpoint, addresses }) => [
          'redis-cli',
          '--cluster',
          'create',
          endpoint,
          ...addresses('redis'),
          '--cluster-yes',
        ],
        join: ({ endpoint, address }) => ['redis-cli', '--cluster', 'add-node', endpoint, address('redis-1')],
        leave: ({ address }) => ['sh', '-c', 'redis-cli --cluster del-node "$0" "$(redis-cli cluster myid)"', address('redis-1')],
      },
    },
    { network: 'private' },
  ),
  loads: {
    idle: {
      executor: 'constant-arrival-rate',
      rate: 5,
      duration: '20s',
      preAllocatedVUs: 5,
      maxVUs: 100,
      workload: { kind: 'function', run: async () => {} },
    },
  },
  faults: [
    { kind: 'read-nodes', target: 'redis-1', at: '3s', duration: '100ms' },
    { kind: 'join', target: 'redis', at: '6s', duration: '1s' },
    { kind: 'read-nodes', target: 'redis-4', at: '11s', duration: '100ms' },
    { kind: 'leave', target: 'redis-4', at: '14s', duration: '1s' },
    { kind: 'read-nodes', target: 'redis-1', at: '17s', duration: '100ms' },
  ],
});
