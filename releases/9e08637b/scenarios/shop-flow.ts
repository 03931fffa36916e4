import { defineScenario, processes } from '@windtunnel/harness/scenario';

/** With the flaw 'forgets', the route /orders works only until the first restart. */
const SERVER = `
  const { existsSync, writeFileSync } = require('node:fs');
  const mark = process.env.DATA + '/started';
  const isBroken = process.env.FLAW === 'forgets' && existsSync(mark);
  writeFileSync(mark, '');
  require('node:http').createServer(({ url }, response) => {
    response.statusCode = isBroken && url === '/orders' ? 503 : 200;
    response.end(JSON.stringify({ items: process.env.FLAW === 'empty' ? [] : ['tea'] }));
  }).listen(process.env.PORT, '127.0.0.1');`;

export default defineScenario({
  name: 'shop-flow',
  description: 'Users browse a shop that crashes once, and some list their orders.',
  system: processes({
    shop: { command: ['node', '--eval', SERVER], env: ({ data }) => ({ DATA: data, FLAW: process.env['FLAW'] }) },
  }),
  warmup: '0s',
  recovery: '1s',
  generators: 1,
  loads: {
    customers: {
      executor: 'constant-arrival-rate',
      rate: 20,
      duration: '7s',
      preAllocatedVUs: 40,
      workload: {
        kind: 'function',
        async run({ http, step, check, count, iteration }) {
          const { items } = (await step('browse', () => http.get('/items'))).json();
          check('has items', items.length > 0);
          count('items', items.length);
          if (iteration % 4 === 0) await http.get('/orders');
        },
      },
    },
  },
  faults: [{ kind: 'crash', target: 'shop', at: '2s', duration: '500ms' }],
  thresholds: { operations_failed: ['rate<0.5'], 'checks{name:has items}': ['rate>0.99'], response_time: ['med<1000'] },
});
