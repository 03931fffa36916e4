// The system that all reports of jobs share: an API puts each order into a queue, and a worker stores its receipt.

import { basename, join } from 'node:path';
import { defineScenario, processes } from '@windtunnel/harness/scenario';
import { runProgram } from '../../../src/runtime/program.ts';
import { chosenForm, type CorpusMember, go, nats, node, postgres, python, redis, requests } from '../members.ts';

const QUEUES = {
  redis,
  nats: { ...nats, command: (place) => [...nats.command(place), '--jetstream', '--store_dir', place.data] },
  rabbitmq: {
    command: ({ data, port }) => ['sh', join(import.meta.dirname, 'rabbitmq'), data, String(port)],
    ready: { output: 'Server startup complete' },
  },
} satisfies Record<string, CorpusMember>;

/** Writes the true counts into the database's log, where they can be compared with the ledger. */
const LOG_ROWS = `do $$ begin raise log '%', (select format('receipts: %s rows, %s orders', count(*), count(distinct id))
  from (table receipts union all table unique_receipts) as stored); end $$`;

/** @param folder that of the report, whose name switches its bug on */
export function defineJobScenario(folder: string, program: string, queue: keyof typeof QUEUES) {
  const [name, readyWithin] = [basename(folder), '3m'] as const;
  const start = program.endsWith('.js') ? node : program.endsWith('.py') ? python : go;
  const application = start(program, chosenForm(), ['queue', 'db']);
  const inRole = (ROLE: string): CorpusMember => ({
    ...application,
    env: (place) => ({ ...application.env?.(place), ROLE, REPORT: name }),
  });
  return defineScenario({
    name,
    description: 'An API accepts orders, and a worker stores their receipts.',
    system: processes({
      db: { ...postgres, readyWithin },
      queue: { ...QUEUES[queue], readyWithin },
      worker: { ...inRole('worker'), ready: { output: 'started' }, readyWithin },
      api: { ...inRole('api'), readyWithin },
    }),
    loads: { orders: requests('POST', '/orders') },
    teardown: async ({ address }) =>
      void (await runProgram(['psql', `postgres://postgres@${address('db')}/postgres`, '-c', LOG_ROWS])),
  });
}
