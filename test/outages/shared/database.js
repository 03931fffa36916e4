// A pool of node-postgres with timeouts, for services whose outage is not about the driver.

import { Pool } from 'pg';
import { log } from './service.js';

export const pool = new Pool({
  connectionString: `postgres://postgres@${process.env.DB_ADDRESS}/postgres`,
  connectionTimeoutMillis: 2_000,
  query_timeout: 2_000,
  statement_timeout: 1_500,
  // The pool does not test idle connections, so it must not keep them for long.
  idleTimeoutMillis: 4_000,
});
pool.on('error', (error) => log(`an idle connection was lost: ${error.message}`));

/** Reads a table with a query that takes `costMs` in the database. */
export async function readRows(costMs = 0) {
  return (await pool.query('select id from pg_sleep($1), orders', [costMs / 1_000])).rows;
}
