// A shop. Its orders are in PostgreSQL, and it caches a price in Redis. WEAKNESS turns on one mistake.

import { createServer } from 'node:http';
import { createClient } from '@redis/client';
import { Client } from 'pg';
import { dependency } from './dependency.js';

const has = (weakness) => process.env.WEAKNESS === weakness;

const db = dependency(
  {
    async open(signal) {
      const client = new Client(process.env.DATABASE_URL);
      // An idle connection reports its end as an event. Without a listener, Node ends the process.
      if (!has('dies')) client.on('error', () => {});
      signal.addEventListener('abort', () => client.connection.stream.destroy());
      await client.connect();
      return client;
    },
    isOpen: (client) => !client.connection.stream.destroyed,
    close: (client) => void client.connection.stream.destroy(),
  },
  {
    noTimeout: has('hangs'),
    keepsBroken: has('no-recovery'),
    trustsIdle: has('stale-connections'),
    retriesAtOnce: has('amplifies'),
    noBreaker: has('amplifies') || has('stale-connections'),
  },
);

const cache = dependency(
  {
    async open(signal) {
      const client = createClient({ url: process.env.REDIS_URL, socket: { reconnectStrategy: false } }).on('error', () => {});
      const connected = client.connect();
      if (!has('leaks')) signal.addEventListener('abort', () => client.isOpen && client.destroy());
      await Promise.race([connected, new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))]);
      return client;
    },
    isOpen: (client) => client.isReady,
    close: (client) => client.isOpen && client.destroy(),
  },
  { neverCloses: has('leaks'), noBreaker: has('leaks') },
);

const query = async (text, values) => (await db.read((client) => client.query(text, values))).rows;

const routes = {
  async '/orders'() {
    const ids = Array.from({ length: 14 }, (_, at) => at + 1);
    if (!has('multiplies-delay')) return query('select unnest($1::int[]) as id', [ids]);
    const orders = [];
    for (const id of ids) orders.push(...(await query('select $1::int as id', [id])));
    return orders;
  },
  async '/price'() {
    const cached = cache.read((client) => client.get('price'));
    return { price: (await (has('needs-optional') ? cached : cached.catch(() => null))) ?? 42 };
  },
};

if (has('fails-to-start')) await query('select 1');

const server = createServer((request, response) => void handle(request, response)).listen(process.env.PORT);

async function handle(request, response) {
  const respond = (status, body) => {
    // A client must not send its next request on a connection that is about to be closed.
    response.writeHead(status, server.listening ? {} : { connection: 'close' }).end(JSON.stringify(body));
  };
  if (!Object.hasOwn(routes, request.url)) return respond(404, { error: 'not found' });
  // One health flag for the whole service turns away requests that need no database.
  if (has('spreads') && request.url !== '/orders' && db.isFailing()) return respond(503, { error: 'unhealthy' });
  try {
    respond(200, await routes[request.url]());
  } catch (error) {
    process.stderr.write(`error: ${request.url}: ${error.message}\n`);
    respond(503, { error: error.message });
  }
}

process.on('SIGTERM', () => (has('drops-requests') ? process.exit(0) : server.close(() => process.exit(0))));
