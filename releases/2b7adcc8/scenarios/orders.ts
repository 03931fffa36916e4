import { defineScenario, processes } from '@windtunnel/harness/scenario';

/** Keeps the orders, and a queue of those that have no receipt yet. */
const STORE = `
  const orders = [];
  const queue = [];
  require('node:http').createServer(({ method, url }, response) => {
    if (method === 'POST') queue.push(orders.push({ item: 'tea', note: 'Leave it at the door.' }));
    response.end(JSON.stringify(url === '/jobs' ? queue.splice(0) : method === 'POST' ? {} : orders));
  }).listen(process.env.PORT, '127.0.0.1');`;

const MAIL = `require('node:http').createServer((_, response) => response.end('{}')).listen(process.env.PORT, '127.0.0.1');`;

const WORKER = `
  const { PORT, STORE, MAIL } = process.env;
  async function work() {
    for (const _ of await (await fetch('http://' + STORE + '/jobs')).json())
      await (await fetch('http://' + MAIL + '/receipts', { method: 'POST' })).text();
  }
  setInterval(() => work().catch(console.error), 200);
  require('node:net').createServer().listen(PORT, '127.0.0.1');`;

/** A file 'unlimited' makes the API return all orders instead of one page. */
const API = `
  const { PORT, STORE } = process.env;
  const limit = require('node:fs').existsSync('unlimited') ? Infinity : 3;
  require('node:http').createServer(async ({ method }, response) => {
    const stored = await (await fetch('http://' + STORE + '/orders', { method })).json();
    response.setHeader('content-type', 'application/json').end(JSON.stringify(method === 'GET' ? stored.slice(0, limit) : stored));
  }).listen(PORT, '127.0.0.1');`;

export default defineScenario({
  name: 'orders',
  description: 'A survey and a timed pass of an API whose worker sends a receipt for each order.',
  system: processes({
    store: { command: ['node', '--eval', STORE] },
    mail: { command: ['node', '--eval', MAIL] },
    worker: { command: ['node', '--eval', WORKER], env: ({ address }) => ({ STORE: address('store'), MAIL: address('mail') }) },
    api: { command: ['node', '--eval', API], env: ({ address }) => ({ STORE: address('store') }) },
  }),
  passes: 'both',
  backgroundWork: { drainTimeout: '20s' },
  warmup: '0s',
  operationTimeout: '10s',
  generators: 1,
  loads: {
    users: {
      executor: 'constant-arrival-rate',
      rate: 10,
      duration: '4s',
      preAllocatedVUs: 40,
      workload: {
        kind: 'function',
        async run({ http }) {
          await http.post('/orders');
          await http.get('/orders');
        },
      },
    },
  },
});
