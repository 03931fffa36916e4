// PostgreSQL survives a crash even with fsync=off, because the kernel keeps its writes. A power failure does not.

import { type ClientContext, defineScenario, processes } from '@windtunnel/harness/scenario';
import { Client } from 'pg';

const fsync = process.env.FSYNC ?? 'on';

export default defineScenario({
  name: `postgres-power-fsync-${fsync}`,
  description: `PostgreSQL with fsync=${fsync} loses power: does it come back with all orders?`,
  system: processes({
    postgres: {
      user: 'postgres',
      // What a member writes before it is ready counts as synced.
      prepare: ({ data }) => ['initdb', '--no-sync', '--auth=trust', '--username=postgres', `${data}/db`],
      command: ({ data, port }) => ['postgres', `-D${data}/db`, `-p${port}`, `-k${data}`, `--fsync=${fsync}`],
      // It accepts connections before it has replayed its log, but no queries.
      ready: { output: 'ready to accept connections' },
      readyWithin: '1m',
      stop: { signal: 'SIGINT' },
    },
  }),
  loads: {
    orders: { executor: 'constant-vus', vus: 4, duration: '7s', workload: { kind: 'set', client } },
  },
  faults: [{ kind: 'power-failure', target: 'postgres', torn: true, at: '3s', duration: '500ms' }],
  // Orders may fail while it is down, but acknowledged ones must survive.
  thresholds: { operations_failed: ['rate<1'] },
});

async function client({ address }: ClientContext) {
  const postgres = new Client(`postgres://postgres@${address()}/postgres`);
  // Queries report a broken connection themselves.
  postgres.on('error', () => {});
  await postgres.connect();
  const create = () => postgres.query('create table if not exists orders (id integer primary key)');
  return {
    setup: create,
    add: (id: number) => postgres.query('insert into orders values ($1)', [id]),
    async readAll() {
      // If even the table is lost, that is an answer too: there are no orders.
      await create();
      return (await postgres.query('select id from orders')).rows.map(({ id }) => id);
    },
    close: () => postgres.end(),
  };
}
