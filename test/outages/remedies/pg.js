// Stores orders with node-postgres. The broken form has its defaults, and the fixed form the settings that `resilience` prints.

import { Pool } from 'pg';
import { isBroken, log, serve } from '../shared/service.js';

const pool = new Pool({
  connectionString: `postgres://postgres@${process.env.DB_ADDRESS}/postgres`,
  ...(!isBroken && { connectionTimeoutMillis: 2000, query_timeout: 2000, lock_timeout: 500 }),
});
if (!isBroken) pool.on('error', (error) => log(error.message)).on('connect', (client) => client.on('error', () => {}));

async function storeOrder() {
  const client = await pool.connect();
  try {
    await client.query('insert into orders (item) values ($1)', ['tea']);
  } catch (error) {
    client.release(isBroken ? undefined : error);
    throw error;
  }
  client.release();
  return {};
}

serve({ 'POST /orders': storeOrder, 'GET /tools': async () => (await pool.query('select name from tools')).rows });
