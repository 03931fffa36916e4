// A shop that shows orders. CAUSE switches on one everyday mistake. Nothing here knows of tracing.

const { setTimeout: sleep } = require('node:timers/promises');
const express = require('express');
const { Pool } = require('pg');

const { CAUSE: cause, DATABASE_URL, PRICING_URL, PORT } = process.env;

const database = new Pool({
  connectionString: DATABASE_URL,
  max: cause.startsWith('pool') ? 2 : 20,
  connectionTimeoutMillis: cause === 'pool-timeouts' ? 600 : 0,
});

/** What each cause adds to a request. pg_sleep stands for a large table, on any machine. */
const mistakes = {
  pool: () => database.query('SELECT count(*) FROM orders, pg_sleep(0.14)'),
  'pool-timeouts': () => database.query('SELECT count(*) FROM orders, pg_sleep(0.16)'),
  'slow-statement': () => database.query("SELECT count(*) FROM orders, pg_sleep(0.15) WHERE note LIKE '%gift%'"),
  'n-plus-one': async () => {
    for (let id = 1; id <= 60; id++) await database.query('SELECT name FROM items WHERE id = $1', [id]);
  },
  'row-lock': async () => {
    const connection = await database.connect();
    try {
      await connection.query('BEGIN');
      await connection.query('SELECT stock FROM items WHERE id = 1 FOR UPDATE');
      await sleep(65);
      await connection.query('COMMIT');
    } finally {
      connection.release();
    }
  },
  mutex: () => (lastInvoice = lastInvoice.then(() => sleep(65))),
  cpu: rankRecommendations,
  leak: () => kept.push(Buffer.alloc(2e6, 1)),
  exception: (order) => (order.id % 5 === 0 ? order.coupon.code : undefined),
};

let lastInvoice = Promise.resolve();
const kept = [];

/** Computes for 60 ms of CPU time. */
function rankRecommendations() {
  let score = 1;
  for (const from = process.cpuUsage(); process.cpuUsage(from).user < 60_000;)
    for (let step = 0; step < 1e6; step++) score = (score * 31 + step) % 65_521;
  return score;
}

if (cause === 'gc') {
  // A large cache makes full collections long. They are forced, so that a short run has some.
  for (let id = 0; id < 1e6; id++) kept.push({ id, tags: [{ id }] });
  const collect = () => setTimeout(() => (globalThis.gc(), collect()), 300);
  collect();
}

async function priceOf(id) {
  for (let attempt = 1; attempt <= 6; attempt++) {
    const answer = await fetch(`${PRICING_URL}/prices/${id}`);
    const text = await answer.text();
    if (answer.ok) return Number(text);
  }
  return null;
}

const app = express();
// oxlint-disable-next-line no-async-endpoint-handlers -- Express 5 handles rejections
app.get('/orders/:id', async (request, response) => {
  const { rows } = await database.query('SELECT * FROM orders WHERE id = $1', [request.params.id]);
  await mistakes[cause]?.(rows[0]);
  response.json({ ...rows[0], price: PRICING_URL && (await priceOf(rows[0].id)) });
});

void database
  .query(require('node:fs').readFileSync(`${__dirname}/tables.sql`, 'utf8'))
  .then(() => app.listen(Number(PORT), '127.0.0.1'));
