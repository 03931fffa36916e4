// Ten routes on the tables of the small shop.

import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool();

/** @type {Record<string, string>} */
const STATEMENTS = {
  'POST /orders': "INSERT INTO orders (email) VALUES (md5(random()::text) || '@example.com') RETURNING id",
  'POST /refunds': 'INSERT INTO refunds DEFAULT VALUES RETURNING id',
  'GET /orders': 'SELECT * FROM orders ORDER BY id DESC LIMIT 50',
  'GET /refunds': 'SELECT * FROM refunds ORDER BY id DESC LIMIT 50',
  'GET /mine': "SELECT * FROM orders WHERE lower(email) = 'customer7@example.com'",
  'GET /oldest': 'SELECT * FROM orders ORDER BY id LIMIT 1',
  'GET /customers': 'SELECT email FROM orders ORDER BY lower(email) LIMIT 20',
  'GET /refunded': 'SELECT * FROM refunds JOIN orders USING (id) ORDER BY id LIMIT 20',
  'GET /total': 'SELECT count(*) FROM orders',
  'GET /export': 'SELECT email FROM orders',
};

createServer((request, response) => {
  void pool
    .query(STATEMENTS[`${request.method} ${request.url}`] ?? 'SELECT 1')
    .then(({ rows }) => response.end(JSON.stringify({ version: 1, rows })))
    .catch(() => response.writeHead(500).end());
}).listen(3000);
