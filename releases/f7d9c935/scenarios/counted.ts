import { defineScenario } from '@windtunnel/harness/scenario';
import catalogue from './catalogue.js';

export default defineScenario({
  ...catalogue,
  name: 'counted',
  description: 'A threshold limits the calls of each request.',
  readCalls: true,
  countCalls: true,
  operationTimeout: '1m',
  thresholds: { 'calls{member:prices}': ['max<=5'] },
  loads: { users: { executor: 'shared-iterations', vus: 1, iterations: 5, workload: { kind: 'http', url: '/items' } } },
});
