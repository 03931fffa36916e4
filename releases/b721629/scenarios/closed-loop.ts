import { defineScenario } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'closed-loop',
  description:
    'As many registers as 16 users in a closed loop can read and write: the throughput of a cluster that has all it can take.',
  cluster: { nodes: 3 },
  warmup: '2s',
  loads: {
    registers: { executor: 'constant-vus', vus: 16, duration: '10s', workload: { kind: 'registers', keys: 100 } },
  },
  thresholds: {
    operations_lost: ['count==0'],
    operations_failed: ['rate<0.001'],
  },
});
