// Two "faults" that disturb nothing. They ask PostgreSQL what it saw while a real fault lasted.

import { defineFault, duration } from '@windtunnel/harness/scenario';
import { Client } from 'pg';

export const countOrders = defineFault({
  kind: 'count-orders',
  summary: 'disturbs nothing, and asks PostgreSQL whether a replica is cut off',
  provenBy: 'the timestamps of its rows',
  befalls: 'member',
  async begin({ members: [replica = ''], address }) {
    const { host } = JSON.parse(await (await fetch(`http://${address(replica)}/`)).text());
    const [{ since }] = await ask(address('db'), 'select now()::text as since');
    let seen = { before: 0, during: 0, others: 0 };
    const counts = `select count(*) filter (where taken_by = $1 and created_at < $2)::int as before,
      count(*) filter (where taken_by = $1 and created_at >= $2)::int as during,
      count(*) filter (where taken_by <> $1 and created_at >= $2)::int as others from orders`;
    return {
      end: async () => void ([seen] = await ask(address('db'), counts, [host, since])),
      proof: () => [
        { holds: seen.before > 0, text: `PostgreSQL had ${seen.before} orders from ${replica} before` },
        {
          holds: seen.during === 0 && seen.others > 0,
          text: `it got ${seen.during} from it, and ${seen.others} from the others`,
        },
      ],
    };
  },
});

export const timeTransactions = defineFault({
  kind: 'time-transactions',
  summary: 'disturbs nothing, and asks PostgreSQL how long it waits for the statements of an order',
  provenBy: 'the timestamps of its rows',
  befalls: 'member',
  options: { atLeast: duration({ zero: 'refused' }) },
  async begin({ options: { atLeast: leastMs }, address }) {
    const [{ since }] = await ask(address('db'), 'select now()::text as since');
    let ms = { before: 0, during: 0 };
    // Two round trips lie between `begin` and the row in the outbox.
    const fastest = `select min(ms) filter (where created_at < $1) as before, min(ms) filter (where created_at >= $1) as during
      from orders join outbox on order_id = id, cast(1000 * extract(epoch from queued_at - created_at) as int) as ms`;
    return {
      end: async () => void ([ms] = await ask(address('db'), fastest, [since])),
      proof: () => [
        {
          holds: Number.isFinite(ms.before) && ms.before < leastMs && ms.during >= leastMs,
          text: `by PostgreSQL's clock the fastest order took ${ms.during} ms, and ${ms.before} ms before`,
        },
      ],
    };
  },
});

async function ask(address: string, sql: string, values: unknown[] = []) {
  const client = new Client(`postgres://shop:${process.env.DB_PASSWORD ?? 'local-only'}@${address}/shop`);
  await client.connect();
  try {
    return (await client.query(sql, values)).rows;
  } finally {
    await client.end();
  }
}
