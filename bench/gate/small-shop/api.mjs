// A shop that starts with ten orders, so that neither a quadratic loop nor a missing index shows without more data.

import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import pg from 'pg';

const pool = new pg.Pool();
/** @type {(statement: string, ...values: unknown[]) => Promise<{ id: number, email: string }[]>} */
const query = async (statement, ...values) => (await pool.query(statement, values)).rows;

/** @type {(orders: { email: string }[]) => string[]} */
function listCustomers(orders) {
  const emails = orders.map(({ email }) => email);
  return [...new Set(emails)];
}

/** @type {Record<string, (body: string) => Promise<unknown>>} */
const ROUTES = {
  'POST /orders': (email) => query('INSERT INTO orders (email) VALUES ($1) RETURNING id', email),
  'GET /orders': () => query('SELECT * FROM orders ORDER BY id DESC LIMIT 50'),
  'GET /mine': () => query('SELECT * FROM orders WHERE lower(email) = $1', 'customer7@example.com'),
  'GET /export': async () => listCustomers(await query('SELECT email FROM orders')),
  'GET /refunds': () => query('SELECT * FROM refunds'),
};

createServer((request, response) => {
  void text(request)
    .then((body) => ROUTES[`${request.method} ${request.url}`]?.(body))
    .then((value) => response.end(JSON.stringify(value)))
    .catch(() => response.writeHead(500).end());
}).listen(3000);
