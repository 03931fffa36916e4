// A compose file as it is. One replica loses its database, then the way there gets slow.

import { compose, defineScenario } from '@windtunnel/harness/scenario';

export { countOrders, timeTransactions } from './ask-postgres.ts';

export default defineScenario({
  name: 'compose-orders',
  description: 'The network between API and database fails, and the database crashes: is any accepted order lost?',
  system: compose('compose.yaml'),
  loads: {
    orders: {
      executor: 'constant-arrival-rate',
      rate: 20,
      duration: '26s',
      preAllocatedVUs: 100,
      workload: {
        kind: 'set',
        client: ({ http }) => ({
          add: (id) => http.post('/orders', { json: { id } }),
          readAll: async () => (await http.get('/orders')).json(),
        }),
      },
    },
  },
  faults: [
    { kind: 'partition', between: ['api-1', 'db'], at: '3s', duration: '6s' },
    { kind: 'count-orders', target: 'api-1', at: '5s', duration: '3s' },
    { kind: 'latency', between: ['api', 'db'], delay: '25ms', at: '12s', duration: '6s' },
    { kind: 'time-transactions', target: 'db', atLeast: '100ms', at: '14s', duration: '3s' },
    { kind: 'crash', target: 'db', at: '21s', duration: '1s' },
  ],
  warmup: '1s',
  recovery: '2s',
  thresholds: {
    operations_failed: ['rate<0.5'],
    'operations_failed{phase:baseline}': ['rate==0'],
  },
});
