import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { SERVERS } from '../servers.ts';
import { CAUSES } from './causes.mjs';

const { CAUSE = '', FORM = 'broken', MAX_CALLS } = process.env;
const { server, users = 4 } = CAUSES[CAUSE];

export default defineScenario({
  name: 'slow-service',
  description: `${CAUSE}, ${FORM}`,
  system: processes({
    store: SERVERS[server].service,
    api: {
      command: [process.execPath, 'service.mjs'],
      env: ({ address }) => ({ CAUSE, FORM, DATABASE: address('store') }),
      readyWithin: '2m',
    },
  }),
  setup: async ({ http }) => void (await http.get('/prepare')),
  loads: {
    users: {
      executor: 'constant-vus',
      vus: users,
      duration: '4s',
      gracefulStop: '30s',
      workload: {
        kind: 'function',
        async run({ http, pause }) {
          await http.get('/work');
          await pause('50ms');
        },
      },
    },
    monitor: {
      executor: 'constant-arrival-rate',
      rate: 2,
      duration: '4s',
      preAllocatedVUs: 10,
      workload: { kind: 'http', url: '/status' },
    },
  },
  warmup: '0s',
  operationTimeout: '30s',
  thresholds: MAX_CALLS === undefined ? {} : { 'calls{member:store}': [`max<=${MAX_CALLS}`] },
});
