import { defineScenario } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'slow-disk-leader',
  description:
    'The disk of the leader stalls under load while its network is fine: whether the cluster gets itself another leader.',
  cluster: { nodes: 3 },
  operationTimeout: '5s',
  warmup: '2s',
  recovery: '5s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '20s',
      preAllocatedVUs: 50,
      maxVUs: 2_000,
      workload: { kind: 'registers', keys: 20 },
    },
    elements: {
      executor: 'constant-vus',
      vus: 4,
      duration: '20s',
      workload: { kind: 'set' },
    },
  },
  faults: [{ kind: 'slow-disk', target: 'leader', at: '6s', duration: '8s', delay: '3s' }],
  thresholds: {
    operations_lost: ['count==0'],
    operations_failed: ['rate<0.01'],
    'response_time{phase:after}': ['p(99)<1000'],
  },
});
