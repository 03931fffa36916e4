import { defineScenario, reference } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'cluster',
  description: 'A light load on the reference cluster, without a threshold on a time.',
  system: reference({ nodes: 1 }),
  operationTimeout: '60s',
  loads: { elements: { executor: 'constant-vus', vus: 1, duration: '5s', workload: { kind: 'set' } } },
});
