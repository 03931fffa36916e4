// Lists orders from a pool of node-postgres. The broken form has no listener for the errors of idle connections.

import { Pool } from 'pg';
import { isBroken, log, serve } from '../shared/service.js';

const pool = new Pool({
  connectionString: `postgres://postgres@${process.env.DB_ADDRESS}/postgres`,
  connectionTimeoutMillis: 2_000,
  query_timeout: 2_000,
  // The pool does not test idle connections, so it must not keep them for long.
  idleTimeoutMillis: 4_000,
});
if (!isBroken) pool.on('error', (error) => log(`an idle connection was lost: ${error.message}`));

serve({ 'GET /orders': async () => (await pool.query('select id, item from orders')).rows });
