import { defineScenario, external, logIn } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'login',
  description: 'All iterations share one login.',
  system: external({ httpEndpoints: ['127.0.0.1:3000'] }),
  warmup: '0s',
  operationTimeout: '1m',
  generators: 1,
  loads: {
    users: {
      executor: 'shared-iterations',
      vus: 1,
      iterations: 2,
      workload: {
        kind: 'function',
        async run({ http }) {
          await logIn(http, { request: (client) => client.post('/login', { json: { name: 'ada' } }), scheme: 'Bearer' });
          await http.get('/orders', { expectType: 'application/json' });
        },
      },
    },
  },
});
