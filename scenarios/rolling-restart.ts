// Teaches what a planned restart costs, and what an unplanned one would cost. Every node is
// restarted in turn: SIGTERM, exit code 0, and a start on the same data. A leader that is asked to
// stop first hands over to an up-to-date follower, so its turn is as quiet as the others. At the
// end the leader is killed instead, and writes wait for an election timeout. Compare the longest
// gap of the last fault with the others. No operation fails.

import { defineScenario, reference } from '../src/harness/scenario/scenario.ts';

export default defineScenario({
  name: 'rolling-restart',
  description: 'Every node is restarted in turn, gracefully, under load; then the leader crashes: what planning saves.',
  system: reference({ nodes: 3 }),
  operationTimeout: '5s',
  warmup: '2s',
  recovery: '2s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '26s',
      preAllocatedVUs: 50,
      maxVUs: 2_000,
      workload: { kind: 'registers', keys: 20 },
    },
    elements: {
      executor: 'constant-vus',
      vus: 4,
      duration: '26s',
      workload: { kind: 'set' },
    },
  },
  faults: [
    { kind: 'restart', target: 'n1', at: '5s', duration: '1s' },
    { kind: 'restart', target: 'n2', at: '10s', duration: '1s' },
    { kind: 'restart', target: 'n3', at: '15s', duration: '1s' },
    { kind: 'crash', target: 'leader', at: '20s', duration: '1s' },
  ],
  thresholds: {
    operations_lost: ['count==0'],
    operations_failed: ['rate<0.01'],
    'response_time{phase:recovery}': ['p(99)<3000'],
  },
});
