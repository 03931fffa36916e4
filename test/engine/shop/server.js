// Lists orders. With N_PLUS_ONE, each order costs a query of its own.

import { createServer } from 'node:http';
import { Pool } from 'pg';

const N_PLUS_ONE = false;
const connectionString = process.env.DATABASE_URL ?? 'postgres://shop:local-only@localhost:15432/shop';
const pool = new Pool({ connectionString, connectionTimeoutMillis: 2_000, query_timeout: 2_000 }).on('error', () => {});

async function listOrders() {
  const { rows } = await pool.query('select id from generate_series(1, 12) id');
  if (N_PLUS_ONE) for (const { id } of rows) await pool.query('select $1::int as total', [id]);
  return JSON.stringify(rows);
}

createServer((_request, response) => {
  listOrders().then(
    (body) => response.writeHead(200, { 'content-type': 'application/json' }).end(body),
    () => response.writeHead(503).end(),
  );
}).listen(18_080);
