import { defineScenario, reference } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'far-behind',
  description: 'A follower is away until no log has what it lacks, and gets a copy of the database: whether the load notices.',
  system: reference({ nodes: 3, keptLog: '64KiB' }),
  operationTimeout: '5s',
  warmup: '2s',
  recovery: '3s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '18s',
      preAllocatedVUs: 50,
      maxVUs: 2_000,
      workload: { kind: 'registers', keys: 20 },
    },
    elements: {
      executor: 'constant-vus',
      vus: 4,
      duration: '18s',
      workload: { kind: 'set' },
    },
  },
  faults: [{ kind: 'crash', target: 'follower', at: '5s', duration: '6s' }],
  thresholds: {
    operations_lost: ['count==0'],
    operations_failed: ['rate<0.01'],
    'metric{name:distributed_snapshots_total,result:received}': ['count>=1'],
    'response_time{phase:recovery}': ['p(99)<1000'],
  },
});
