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
      duration: '12s',
      preAllocatedVUs: 50,
      maxVUs: 2_000,
      workload: { kind: 'registers', keys: 50 },
    },
  },
  faults: [
    { kind: 'clock-skew', target: 'leader', at: '4s', duration: '5s', drift: 0.02 },
    { kind: 'partition', shape: 'isolate-leader', at: '4.2s', duration: '4s' },
  ],
  thresholds: { operations_failed: ['rate<0.2'] },
});
