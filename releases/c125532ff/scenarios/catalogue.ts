import { defineScenario, processes } from '@windtunnel/harness/scenario';

const PRICES = `require('node:http').createServer((_, response) => response.end('{}')).listen(process.env.PORT, '127.0.0.1');`;

/** A file 'n-plus-one' makes the API ask for each price by itself. With the flaw 'dies', it does not catch errors. */
const API = `
  const { PORT, PRICES, FLAW } = process.env;
  const isLooping = require('node:fs').existsSync('n-plus-one');
  const paths = isLooping ? Array.from({ length: 12 }, (_, id) => '/prices/' + id) : ['/prices'];
  async function list() {
    for (const path of paths) {
      const reply = await fetch('http://' + PRICES + path, { signal: AbortSignal.timeout(2000) });
      await reply.text();
      if (!reply.ok) throw new Error('no price');
    }
  }
  require('node:http').createServer((_, response) => {
    const listing = list().then(() => response.end('[]'));
    if (FLAW !== 'dies') listing.catch(() => response.writeHead(503).end());
  }).listen(PORT, '127.0.0.1');`;

export default defineScenario({
  name: 'catalogue',
  description: 'Links read the calls of an API to another service.',
  system: processes({
    prices: { command: ['node', '--eval', PRICES] },
    api: {
      command: ['node', '--eval', API],
      env: ({ address }) => ({ PRICES: address('prices'), FLAW: process.env['FLAW'] }),
    },
  }),
  warmup: '0s',
  recovery: '2s',
  operationTimeout: '10s',
  generators: 1,
  loads: {
    users: {
      executor: 'constant-arrival-rate',
      rate: 5,
      duration: '4s',
      preAllocatedVUs: 20,
      workload: { kind: 'http', url: '/items' },
    },
  },
});
