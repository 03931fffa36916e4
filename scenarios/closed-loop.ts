// Teaches how to measure throughput: 16 users send their next request as soon as they have a response. Look for the successes
// per second. This is not the cluster's peak: more users (--vus 256) share more messages and syncs, and so do only reads or only
// writes. Response times do not show how long users would wait, because a slow response delays the next request: see
// http-saturation.

import { defineScenario, reference } from '../src/harness/scenario/scenario.ts';

export default defineScenario({
  name: 'closed-loop',
  description: 'As many registers as 16 users in a closed loop can read and write: the throughput of a warm cluster.',
  system: reference({ nodes: 3 }),
  // The nodes connect directly, unless a network fault is added.
  readCalls: false,
  // On two cores, V8 compiles the nodes' code for half a minute.
  warmup: '30s',
  loads: {
    registers: { executor: 'constant-vus', vus: 16, duration: '45s', workload: { kind: 'registers', keys: 100 } },
  },
  thresholds: {
    operations_failed: ['rate<0.001'],
  },
});
