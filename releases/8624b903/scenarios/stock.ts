import { defineScenario, processes } from '@windtunnel/harness/scenario';

const STORE = `require('node:net').createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(process.env.PORT, '127.0.0.1');`;

/** With the flaw 'dies', the API has no handler for the errors of its connections to the store. */
const API = `
  const { PORT, STORE, FLAW } = process.env;
  const [host, port] = STORE.split(':');
  require('node:http').createServer(({ url }, response) => {
    if (url === '/about') return response.end();
    const store = require('node:net').connect({ host, port });
    store.on('data', () => response.end()).on('close', () => response.writableEnded || response.writeHead(503).end());
    if (FLAW !== 'dies') store.on('error', () => {});
    store.end('?');
  }).listen(PORT, '127.0.0.1');`;

export default defineScenario({
  name: 'stock',
  description: 'An API has one route that needs its store, and one that does not.',
  system: processes(
    {
      store: { command: ['node', '--eval', STORE] },
      api: { command: ['node', '--eval', API], env: ({ address }) => ({ STORE: address('store'), FLAW: process.env['FLAW'] }) },
    },
    { network: 'links' },
  ),
  warmup: '0s',
  recovery: '2s',
  generators: 1,
  recordDetails: true,
  resilience: { optional: ['store=GET /about'], accept: ['multiplies-delay:store'] },
  loads: {
    users: {
      executor: 'constant-arrival-rate',
      rate: 5,
      duration: '4s',
      preAllocatedVUs: 20,
      workload: {
        kind: 'function',
        async run({ http }) {
          await http.get('/about');
          await http.get('/items');
        },
      },
    },
  },
});
