import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool();
const query = async (text, ...values) => (await pool.query(text, values)).rows;

const routes = {
  async '/orders'() {
    const orders = await query('SELECT * FROM orders');
    return orders;
  },
  '/products': () => Array.from({ length: 50 }, (_, id) => ({ id, name: `Product number ${id}` })),
  '/customer': () => query('SELECT * FROM customers WHERE name = $1', 'user4711'),
};

const respond = async (request, response) => response.end(JSON.stringify(await routes[request.url]?.()));

createServer((request, response) => void respond(request, response)).listen(3000);
