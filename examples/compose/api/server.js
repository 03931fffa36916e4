// Takes orders, and keeps them in PostgreSQL.

import { createServer } from 'node:http';
import { hostname } from 'node:os';
import { json } from 'node:stream/consumers';
import { Pool } from 'pg';

const pool = new Pool({ connectionString: process.env.DATABASE_URL, connectionTimeoutMillis: 2_000, query_timeout: 2_000 });
// A lost connection also fails its query, which is where it is handled.
pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));

/** The commit was sent but not confirmed, so the order may have been stored. */
class UnknownOutcomeError extends Error {}

async function order(id) {
  const client = await pool.connect();
  try {
    await client.query('begin');
    await client.query('insert into orders (id, taken_by) values ($1, $2)', [id, hostname()]);
    await client.query('insert into outbox (order_id) values ($1)', [id]);
    await client.query('commit').catch((error) => {
      throw new UnknownOutcomeError(error.message);
    });
    client.release();
  } catch (error) {
    client.release(true);
    throw error;
  }
  return { id };
}

const routes = {
  'GET /': async () => ({ name: 'orders', host: hostname() }),
  'GET /healthz': async () => (await pool.query('select true as ok')).rows[0],
  'GET /orders': async () => (await pool.query('select id from orders')).rows.map(({ id }) => Number(id)),
  'POST /orders': async (request) => order((await json(request)).id),
};

createServer((request, response) => {
  const send = (status, body) => response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  const route = routes[`${request.method} ${request.url}`];
  if (route === undefined) send(404, { error: 'not found' });
  else
    route(request).then(
      (body) => send(200, body),
      // 503 tells the client that nothing was stored. 500 leaves that open.
      (error) => send(error instanceof UnknownOutcomeError ? 500 : 503, { error: error.message }),
    );
}).listen(8080);
