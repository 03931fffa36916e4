import { defineScenario, external } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'orders',
  description: 'Every acknowledged order must be listed afterwards.',
  system: external({ httpEndpoints: ['127.0.0.1:3000'] }),
  warmup: '0s',
  operationTimeout: '1m',
  convergeWithin: '1s',
  generators: 1,
  loads: {
    buyers: {
      executor: 'shared-iterations',
      vus: 1,
      iterations: 3,
      tags: { team: 'shop' },
      workload: {
        kind: 'function',
        async run({ http, acknowledge, check }) {
          const reply = await http.post('/orders', { json: { item: 'mug' }, tags: { step: 'buy' } });
          check('the request has times', (reply.timings?.duration ?? 0) > 0);
          acknowledge('orders', reply.json().id);
        },
      },
    },
  },
  async verify({ http, check, acknowledged }) {
    const listed: unknown[] = (await http.get('/orders')).json();
    const missing = acknowledged('orders').filter((id) => !listed.includes(id));
    check('every order is listed', missing.length === 0, `${missing.length} missing`);
  },
});
