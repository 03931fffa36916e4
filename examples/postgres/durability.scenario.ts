// PostgreSQL is killed while it receives orders. Does it keep all that it acknowledged?

import { type ClientContext, defineScenario, processes } from '@windtunnel/harness/scenario';
import { Client } from 'pg';

const commit = process.env.SYNCHRONOUS_COMMIT ?? 'off';

export default defineScenario({
  name: `postgres-commit-${commit}`,
  description: `PostgreSQL with synchronous_commit=${commit} is killed: are orders lost?`,
  system: processes({
    postgres: {
      user: 'postgres',
      prepare: ({ data }) => ['initdb', '--auth=trust', '--username=postgres', `${data}/db`],
      command: ({ data, port }) => ['postgres', `-D${data}/db`, `-p${port}`, `-k${data}`, `--synchronous_commit=${commit}`],
      // It accepts connections before it has replayed its log, but no queries.
      ready: { output: 'ready to accept connections' },
      stop: { signal: 'SIGINT' },
    },
  }),
  loads: {
    orders: {
      executor: 'constant-arrival-rate',
      rate: 200,
      duration: '12s',
      preAllocatedVUs: 90,
      workload: { kind: 'set', client },
    },
  },
  // Several crashes, because sometimes everything happens to be on disk.
  faults: [
    { kind: 'crash', target: 'postgres', at: '3s', duration: '500ms' },
    { kind: 'crash', target: 'postgres', at: '9s', duration: '500ms' },
  ],
  // Orders may fail or find no free user while it is down, but acknowledged ones must survive.
  thresholds: { operations_failed: ['rate<1'], dropped_iterations: ['count>=0'] },
  operationTimeout: '10s',
});

async function client({ address }: ClientContext) {
  const postgres = new Client(`postgres://postgres@${address()}/postgres`);
  // Queries report a broken connection themselves.
  postgres.on('error', () => {});
  await postgres.connect();
  return {
    setup: () => postgres.query('create table orders (id integer primary key)'),
    add: (id: number) => postgres.query('insert into orders values ($1)', [id]),
    readAll: async () => (await postgres.query('select id from orders')).rows.map(({ id }) => id),
    close: () => postgres.end(),
  };
}
