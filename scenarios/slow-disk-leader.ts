// Teaches that a node may answer and still not work. The leader's disk stalls, so every fdatasync
// of its log takes seconds, while its network is fine. Its heartbeats go out, so nobody would
// depose it. But it cannot apply what its own disk does not have, so writes would wait as long as
// the stall lasts. Look for one gap in the writes, of a second or two: the leader finds that the
// others have persisted entries that it has not, and steps down. As a follower, it hurts nobody.
//
// Clients repeat what the old leader left unanswered. With WINDTUNNEL_CANARY_NODE='*=lost-dedup',
// nodes apply it a second time, which the checks find.

import { defineScenario, reference } from '../src/harness/scenario/scenario.ts';

export default defineScenario({
  name: 'slow-disk-leader',
  description: 'The disk of the leader stalls under load while its network is fine: whether the cluster elects another leader.',
  system: reference({ nodes: 3 }),
  operationTimeout: '5s',
  warmup: '2s',
  recovery: '5s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '20s',
      preAllocatedVUs: 50,
      maxVUs: 2_000,
      workload: { kind: 'registers', keys: 20 },
    },
    elements: {
      executor: 'constant-vus',
      vus: 4,
      duration: '20s',
      workload: { kind: 'set' },
    },
  },
  faults: [{ kind: 'slow-disk', target: 'leader', at: '6s', duration: '8s', delay: '3s' }],
  thresholds: {
    operations_lost: ['count==0'],
    operations_failed: ['rate<0.01'],
    'response_time{phase:after}': ['p(99)<1000'],
  },
});
