import { defineScenario } from '@windtunnel/harness/scenario';
import catalogue from './catalogue.js';

export default defineScenario({
  ...catalogue,
  name: 'surveyed',
  description: 'Only a survey, which counts the calls of one request.',
  passes: 'survey',
  operationTimeout: '1m',
  loads: { users: { executor: 'shared-iterations', vus: 1, iterations: 5, workload: { kind: 'http', url: '/items' } } },
});
