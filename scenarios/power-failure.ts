// Teaches what "durable" means. All nodes are killed at once under load, as by a loss of power, and
// must recover from their disks alone. Look for a long gap without answers. No acknowledged element
// is lost, because a majority had synced each one. To see nodes that acknowledge too early, set
// WINDTUNNEL_CANARY_NODE='*=ack-before-fsync'.

import { defineScenario, reference } from '../src/harness/scenario/scenario.ts';

export default defineScenario({
  name: 'power-failure',
  description: 'All nodes are killed at once under load and come back on their data: whether what was acknowledged was durable.',
  system: reference({ nodes: 3 }),
  operationTimeout: '5s',
  warmup: '2s',
  recovery: '3s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 100,
      duration: '16s',
      preAllocatedVUs: 50,
      maxVUs: 2_000,
      workload: { kind: 'registers', keys: 20 },
    },
    elements: {
      executor: 'constant-vus',
      vus: 4,
      duration: '16s',
      workload: { kind: 'set' },
    },
  },
  faults: [{ kind: 'crash', target: 'all', at: '6s', duration: '2s' }],
  thresholds: {
    operations_lost: ['count==0'],
    // Operations must fail while no node runs. By default, they must work again after the recovery.
    'operations_failed{phase:baseline}': ['rate<0.001'],
    'response_time{phase:after}': ['p(99)<1000'],
  },
});
