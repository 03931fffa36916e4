import { createServer } from 'node:http';
import { createClient } from '@redis/client';
import pg from 'pg';

const pool = new pg.Pool();
const cache = await createClient({ url: process.env.REDIS_URL })
  .on('error', (error) => process.stderr.write(`${error.message}\n`))
  .connect();
await cache.mSet(Array.from({ length: 20 }, (_, id) => [`price:${id + 1}`, '4.20']));

const readPrice = (id) => cache.get(`price:${id}`);
const readProduct = async (id) => (await pool.query('SELECT * FROM products WHERE id = $1', [id])).rows[0];

async function inSequence(count, read) {
  const values = [];
  for (let id = 1; id <= count; id++) values.push(await read(id));
  return values;
}

const routes = { '/redis': () => inSequence(20, readPrice), '/postgres': () => inSequence(5, readProduct) };
/** Serves every other path, so that a load can have any number of routes. */
const quick = () => Promise.all([readPrice(1), readProduct(1)]);

const respond = async (request, response) => response.end(JSON.stringify(await (routes[request.url] ?? quick)()));

createServer((request, response) => void respond(request, response)).listen(3000);
