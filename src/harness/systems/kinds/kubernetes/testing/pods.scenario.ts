// For the workflow "kubernetes": a service of two pods, with agents in the same namespace.

import { defineScenario, kubernetes } from '../../../../scenario/scenario.ts';

export default defineScenario({
  name: 'pods',
  description: 'One of two pods is killed, the other one cut off, then both are slowed.',
  system: kubernetes({ services: { api: { labels: { app: 'api' }, count: 2, address: 'api:80' } }, chaosMesh: true }),
  loads: {
    requests: {
      executor: 'constant-arrival-rate',
      rate: 50,
      duration: '90s',
      preAllocatedVUs: 50,
      maxVUs: 1_000,
      workload: { kind: 'http', url: '/' },
    },
  },
  faults: [
    { kind: 'crash', target: 'api-1', at: '15s', duration: '5s' },
    { kind: 'disconnect', target: 'api-2', at: '40s', duration: '5s' },
    { kind: 'delay-packets', target: 'api', delay: '50ms', at: '70s', duration: '5s' },
  ],
});
