import { defineScenario } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'power-failure',
  description: 'All nodes are killed at once under load and come back on their data: whether what was acknowledged was durable.',
  cluster: { nodes: 3 },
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
    'response_time{phase:after}': ['p(99)<1000'],
  },
});
