// Teaches what a failover costs. The leader is killed under load, and returns with its data five
// seconds later. Look for one gap in the writes, about as long as an election, for operations that
// waited for it in the response time of phase `fault`, and for no acknowledged write lost.
//
// On etcd (--target etcd), the threshold on failures is crossed: followers pass writes on to the
// dead leader until they notice. Nobody knows what became of those, so they must not be sent again.

import { defineScenario, reference } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'leader-crash',
  description: 'The leader is killed under load and restarted: how long writes stop, and whether anything acknowledged is lost.',
  system: reference({ nodes: 3 }),
  // The nodes connect directly, unless a network fault is added.
  readCalls: false,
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
  faults: [{ kind: 'crash', target: 'leader', at: '6s', duration: '5s' }],
  thresholds: {
    operations_lost: ['count==0'],
    operations_failed: ['rate<0.01'],
    // A new leader takes a second or so. The rest is for slow machines.
    first_write: ['max<10000'],
    'response_time{phase:recovery}': ['p(99)<3000'],
  },
});
