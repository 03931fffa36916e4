// Teaches what two network faults cost, one after the other. First one follower is 100 ms away, and then the leader is cut off from
// its followers. Look for a slower tail but no gap during the delay, and for one gap during the partition, until a new leader is
// elected. `slow-follower` and `partition-leader` show each fault at length.

import { defineScenario, reference } from '../src/harness/scenario/scenario.ts';

export default defineScenario({
  name: 'bad-network',
  description: 'A follower gets a slow link, and then the leader is cut off: what each costs, and whether anything is lost.',
  system: reference({ nodes: 3 }),
  operationTimeout: '5s',
  warmup: '1s',
  // `npm run bench` has 150 seconds for everything.
  warmupLimit: '5s',
  recovery: '2s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '17s',
      preAllocatedVUs: 50,
      maxVUs: 2_000,
      workload: { kind: 'registers', keys: 20 },
    },
    elements: {
      executor: 'constant-vus',
      vus: 4,
      duration: '17s',
      workload: { kind: 'set' },
    },
  },
  faults: [
    { kind: 'latency', target: 'follower', delay: '100ms', at: '3s', duration: '2s' },
    { kind: 'partition', shape: 'isolate-leader', at: '8s', duration: '5s' },
  ],
  thresholds: {
    operations_lost: ['count==0'],
    operations_failed: ['rate<0.01'],
    // A new leader takes a second or two. The rest is for slow machines.
    first_write: ['max<10000'],
  },
});
