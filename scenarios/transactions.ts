// Teaches what atomic means when the leader dies in the middle of transfers between accounts,
// appends to lists and compare-and-sets. Look for the same total in every read of the bank, for no
// element of a list lost, repeated or out of order, and for the verdict `valid`. Transfers that are
// refused for insufficient funds are answers, not errors.

import { defineScenario, reference } from '../src/harness/scenario/scenario.ts';

export default defineScenario({
  name: 'transactions',
  description:
    'Bank transfers, appends to lists and compare-and-sets while two leaders fail: whether anything is ever seen half done.',
  system: reference({ nodes: 3 }),
  operationTimeout: '5s',
  warmup: '2s',
  recovery: '3s',
  loads: {
    transfers: {
      executor: 'constant-arrival-rate',
      rate: 80,
      duration: '22s',
      preAllocatedVUs: 50,
      maxVUs: 1_000,
      workload: { kind: 'bank', accounts: 8, initialBalance: 50, maxTransfer: 20 },
    },
    lists: {
      executor: 'constant-arrival-rate',
      rate: 80,
      duration: '22s',
      preAllocatedVUs: 50,
      maxVUs: 1_000,
      workload: { kind: 'append' },
    },
    registers: {
      executor: 'constant-arrival-rate',
      rate: 60,
      duration: '22s',
      preAllocatedVUs: 50,
      maxVUs: 1_000,
      workload: { kind: 'registers', keys: 10, mix: { read: 2, write: 1, cas: 2 } },
    },
  },
  faults: [
    { kind: 'crash', target: 'leader', at: '5s', duration: '4s' },
    { kind: 'pause', target: 'leader', at: '14s', duration: '4s' },
  ],
  thresholds: {
    operations_lost: ['count==0'],
    operations_failed: ['rate<0.05'],
    'response_time{phase:recovery}': ['p(99)<3000'],
  },
});
