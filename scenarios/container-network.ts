// Teaches what a partition is without a proxy in the way. The nodes are containers. The kernel
// drops the leader's packets, then some of a follower's, and finally the leader loses its network.
// Nothing is reset or refused: the others notice only silence, and TCP backs off.
// Look for longer gaps than in partition-leader, for p99 while packets are lost, and for the
// verdict `valid`.
//
// Needs a Docker engine.

import { defineScenario, reference } from '../src/harness/scenario/scenario.ts';

export default defineScenario({
  name: 'container-network',
  description:
    'Packets dropped by the kernel, and a network interface taken away: what silence costs when the nodes are containers. Needs Docker.',
  system: reference({ nodes: 3, containers: { netAdmin: true } }),
  operationTimeout: '5s',
  warmup: '2s',
  recovery: '3s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 100,
      duration: '32s',
      preAllocatedVUs: 50,
      maxVUs: 1_000,
      workload: { kind: 'registers', keys: 20 },
    },
    elements: { executor: 'constant-vus', vus: 2, duration: '32s', workload: { kind: 'set' } },
  },
  faults: [
    { kind: 'drop-packets', target: 'leader', at: '5s', duration: '4s' },
    { kind: 'drop-packets', target: 'follower', probability: 0.1, at: '13s', duration: '4s' },
    { kind: 'disconnect', target: 'leader', at: '21s', duration: '4s' },
  ],
  thresholds: {
    operations_lost: ['count==0'],
    first_write: ['max<10000'],
    operations_failed: ['rate<0.02'],
    'response_time{phase:recovery}': ['p(99)<5000'],
  },
});
