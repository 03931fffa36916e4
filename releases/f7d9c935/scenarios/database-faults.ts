import { defineScenario, processes } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'database-faults',
  description: 'The database refuses writes, and a table is locked, while clients retry.',
  system: processes({
    db: { command: ({ data, port }) => ['postgres', '-D', data, '-p', String(port)] },
    api: { command: ['node', 'api.js'], env: ({ address }) => ({ DATABASE: address('db') }) },
  }),
  readCalls: false,
  loads: {
    users: {
      executor: 'constant-arrival-rate',
      rate: 5,
      duration: '30s',
      preAllocatedVUs: 20,
      retries: 2,
      workload: { kind: 'http', url: '/orders', redirectOrigins: ['http://login.localhost'] },
    },
  },
  faults: [
    { kind: 'read-only', target: 'db', at: '5s', duration: '2s' },
    { kind: 'table-lock', between: ['api', 'db'], table: 'orders', at: '15s', duration: '2s' },
  ],
});
