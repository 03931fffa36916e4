// Teaches how to find the cluster's peak throughput: 16 users send their next request as soon as
// they have an answer. Look for the successes per second. Response times do not show how long users
// would wait, because a slow answer delays the next request: see http-saturation.

import { defineScenario, reference } from '../src/harness/scenario/scenario.ts';

export default defineScenario({
  name: 'closed-loop',
  description: 'As many registers as 16 users in a closed loop can read and write: the throughput of a cluster at saturation.',
  system: reference({ nodes: 3 }),
  warmup: '2s',
  loads: {
    registers: { executor: 'constant-vus', vus: 16, duration: '10s', workload: { kind: 'registers', keys: 100 } },
  },
  thresholds: {
    operations_failed: ['rate<0.001'],
  },
});
