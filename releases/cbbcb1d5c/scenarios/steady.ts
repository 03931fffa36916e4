// Teaches what the cluster costs when nothing goes wrong: consensus and durability for every write,
// and a read index for every read. Look for flat latency, no dropped iterations and no errors.

import { defineScenario, reference } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'steady',
  description:
    'A constant arrival rate of reads, writes and compare-and-sets, no faults: what an operation costs when nothing goes wrong.',
  system: reference({ nodes: 3 }),
  // The nodes connect directly, unless a network fault is added.
  readCalls: false,
  warmup: '2s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '12s',
      preAllocatedVUs: 50,
      maxVUs: 400,
      workload: { kind: 'registers', keys: 20 },
    },
    elements: {
      executor: 'constant-arrival-rate',
      rate: 50,
      duration: '12s',
      preAllocatedVUs: 20,
      maxVUs: 100,
      arrivals: 'poisson',
      workload: { kind: 'set' },
    },
  },
  thresholds: {
    operations_lost: ['count==0'],
    operations_failed: ['rate<0.001'],
    dropped_iterations: ['count==0'],
    'response_time{phase:baseline}': ['p(50)<250', 'p(99)<1000'],
  },
});
