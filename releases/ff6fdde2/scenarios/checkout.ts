import { defineScenario, processes } from '@windtunnel/harness/scenario';

const PAYMENTS = `require('node:http').createServer((_, response) => response.end('{}')).listen(process.env.PORT, '127.0.0.1');`;

/** With the flaw 'dies', the API does not catch the errors of its calls. */
const API = `
  const { PORT, PAYMENTS, FLAW } = process.env;
  require('node:http').createServer((_, response) => {
    const call = fetch('http://' + PAYMENTS + '/rates', { signal: AbortSignal.timeout(2000) }).then(async (reply) => {
      await reply.text();
      if (!reply.ok) throw new Error('no rates');
      response.end();
    });
    if (FLAW !== 'dies') call.catch(() => response.writeHead(503).end());
  }).listen(PORT, '127.0.0.1');`;

export default defineScenario({
  name: 'checkout',
  description: 'An API calls another service by HTTP.',
  system: processes(
    {
      payments: { command: ['node', '--eval', PAYMENTS], restart: 'on-failure' },
      api: {
        command: ['node', '--eval', API],
        env: ({ address }) => ({ PAYMENTS: address('payments'), FLAW: process.env['FLAW'] }),
      },
    },
    { network: 'links' },
  ),
  warmup: '0s',
  recovery: '2s',
  generators: 1,
  recordDetails: true,
  resilience: {
    rows: { throttled: [{ kind: 'error-status', between: ['api', 'payments'], status: 429, at: '0s', duration: '2s' }] },
  },
  loads: {
    users: {
      executor: 'constant-arrival-rate',
      rate: 5,
      duration: '12s',
      preAllocatedVUs: 20,
      workload: { kind: 'http', url: '/price' },
    },
  },
});
