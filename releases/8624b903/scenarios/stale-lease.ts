// Teaches what lease reads risk. The leader answers reads without asking a majority, which is safe
// while no clock runs more than 1.1 times as fast as another. Here its clock almost stops, as in a
// suspended virtual machine, so its lease of 127 ms lasts twelve seconds. Then it is cut off. The
// others elect a leader and take writes, while it still answers reads from its old data.
//
// This run must fail: look for exit code 95, and for a read of a value that was overwritten before.
// Without `leaseClockRatio`, or without the skew, the verdict is `valid`.

import { defineScenario, reference } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'stale-lease',
  description: 'A leader with a slow clock is cut off and trusts its lease for too long: the checker must find stale reads.',
  system: reference({ nodes: 3, leaseClockRatio: 1.1 }),
  operationTimeout: '5s',
  warmup: '2s',
  recovery: '2s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '15s',
      preAllocatedVUs: 50,
      maxVUs: 2_000,
      workload: { kind: 'registers', keys: 50 },
    },
  },
  faults: [
    { kind: 'clock-skew', target: 'leader', at: '4s', duration: '9s', drift: 0.01 },
    // Clients avoid the old leader for some seconds after their writes time out, so this must last longer.
    { kind: 'partition', shape: 'isolate-leader', at: '4.2s', duration: '8s' },
  ],
  thresholds: { operations_failed: ['rate<0.2'] },
});
