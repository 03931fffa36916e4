// A shop with two replicas, PostgreSQL and Redis. The scenario has no faults: `windtunnel resilience` brings them.

import { defineScenario, processes } from '@windtunnel/harness/scenario';

const WEAKNESSES = [
  'none',
  'hangs',
  'no-recovery',
  'dies',
  'spreads',
  'amplifies',
  'leaks',
  'multiplies-delay',
  'drops-requests',
  'needs-optional',
  'stale-connections',
  'fails-to-start',
];
const weakness = process.env.WEAKNESS ?? 'none';
if (!WEAKNESSES.includes(weakness)) throw new Error(`WEAKNESS must be one of ${WEAKNESSES.join(', ')}, not '${weakness}'`);

const load = (url: string) =>
  ({
    executor: 'constant-arrival-rate',
    rate: 10,
    duration: '10s',
    preAllocatedVUs: 20,
    workload: { kind: 'http', url },
  }) as const;

export default defineScenario({
  name: 'fragile-shop',
  description: `A shop on PostgreSQL and Redis, with WEAKNESS=${weakness}.`,
  system: processes({
    db: {
      user: 'postgres',
      prepare: ({ data }) => ['initdb', '--auth=trust', '--username=postgres', '--no-sync', `${data}/db`],
      command: ({ data, port }) => ['postgres', `-D${data}/db`, `-p${port}`, `-k${data}`, '--fsync=off'],
      ready: { output: 'ready to accept connections' },
      stop: { signal: 'SIGINT' },
    },
    cache: { command: ({ data, port }) => ['redis-server', '--port', String(port), '--dir', data, '--save', ''] },
    api: {
      count: 2,
      command: [process.execPath, '--import', './checkout.js', 'server.js'],
      env: ({ address }) => ({
        WEAKNESS: weakness,
        DATABASE_URL: `postgres://postgres@${address('db')}/postgres`,
        REDIS_URL: `redis://${address('cache')}`,
      }),
    },
  }),
  loads: { orders: load('/orders'), price: load('/price') },
  resilience: { optional: ['cache'] },
});
