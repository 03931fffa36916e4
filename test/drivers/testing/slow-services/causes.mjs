// Causes of slowness, each as a request handler in a broken and a fixed form. Those with a `report` rebuild the mechanism of that
// thread on GitHub. `expected` matches the kind and the sentence of a finding that names the cause.

import { setTimeout as sleep } from 'node:timers/promises';

const range = (length) => Array.from({ length }, (_, at) => at + 1);
const pgTable = (name, rows) =>
  `CREATE UNLOGGED TABLE ${name} AS SELECT n id, n % 5000 owner, md5(n::text) note, timestamp '2024-01-01' + n * interval '1 minute' created FROM generate_series(1, ${rows}) n`;
const mysqlTable = (name, rows) => `CREATE TABLE ${name} SELECT seq id, seq % 5000 owner, md5(seq) note FROM seq_1_to_${rows}`;
const fill = (db, count, command) => db.eval(`for n = 1, ${count} do redis.call(${command}) end`, 0);

/** A statement that is slow until `index` exists. */
const missingIndex = (table, index, statement) => ({
  async prepare({ db, isFixed }) {
    await db.query(table);
    if (isFixed) await db.query(index);
  },
  handle: ({ db }) => db.query(statement),
});

async function inTransaction(db, work) {
  const client = await db.connect();
  await client.query('BEGIN');
  await work(client);
  await client.query('COMMIT');
  client.release();
}

export const CAUSES = {
  'query-for-each-entry': {
    report: 'MbinOrg/mbin#1722',
    server: 'postgresql',
    expected: /^(n-plus-one|slow-statement) .*FROM entry WHERE note/,
    prepare: ({ db }) => db.query(pgTable('entry', 30_000)),
    async handle({ db, isFixed, cache }) {
      for (const { note } of (await db.query('SELECT note FROM entry LIMIT 25')).rows)
        if (!isFixed || !cache.has(note)) cache.set(note, await db.query('SELECT id FROM entry WHERE note = $1', [note]));
    },
  },
  'cast-defeats-index': {
    report: 'mozilla/sumo#1492',
    server: 'postgresql',
    expected: /^slow-statement .*FROM votes/,
    prepare: ({ db }) => db.query(`${pgTable('votes', 400_000)}; CREATE INDEX ON votes (created)`),
    handle: ({ db, isFixed }) =>
      db.query(
        `SELECT count(*) FROM votes WHERE ${isFixed ? "created >= '2024-02-01' AND created < '2024-02-02'" : "created::date = '2024-02-01'"}`,
      ),
  },
  'list-of-a-growing-table': {
    report: 'ooni/backend#401',
    server: 'postgresql',
    expected: /^slow-statement .*FROM fastpath/,
    ...missingIndex(
      pgTable('fastpath', 300_000),
      'CREATE INDEX ON fastpath (created)',
      'SELECT * FROM fastpath ORDER BY created DESC LIMIT 50',
    ),
  },
  'page-and-count': {
    report: 'hotosm/tasking-manager#2303',
    server: 'postgresql',
    expected: /^slow-statement .*FROM history/,
    ...missingIndex(pgTable('history', 300_000), 'CREATE INDEX ON history (owner)'),
    async handle({ db }) {
      await db.query('SELECT * FROM history WHERE owner = $1 ORDER BY created DESC LIMIT 10', [7]);
      await db.query('SELECT count(*) FROM history WHERE owner = $1', [7]);
    },
  },
  'all-rows': {
    server: 'postgresql',
    expected: /^large-result .*40,000 rows/,
    handle: ({ db, isFixed }) => db.query(`SELECT * FROM items${isFixed ? ' LIMIT 50' : ''}`),
  },
  'sorted-audit-log': {
    report: 'mautic/mautic#3523',
    server: 'mysql',
    expected: /^slow-statement .*FROM audit_log/,
    ...missingIndex(
      mysqlTable('audit_log', 150_000),
      'CREATE INDEX latest ON audit_log (id)',
      "SELECT * FROM audit_log WHERE note <> 'category' ORDER BY id DESC LIMIT 3",
    ),
  },
  'stalling-network': {
    report: 'QuantumNous/new-api#4842',
    server: 'mysql',
    expected: /network/,
    isMissed: true,
    // The service reaches its database through a relay that holds back every tenth packet.
    stallMs: 400,
    handle: ({ db }) => db.query('SELECT note FROM items WHERE id = 7'),
  },
  'lookup-without-index': {
    report: 'phpmyadmin/error-reporting-server#43',
    server: 'mysql',
    expected: /^slow-statement .*FROM incidents/,
    ...missingIndex(
      mysqlTable('incidents', 100_000),
      'CREATE INDEX owner ON incidents (owner)',
      'SELECT * FROM incidents WHERE owner = 7',
    ),
  },
  'connection-for-each-request': {
    report: 'lookit/lookit-api#1941',
    server: 'postgresql',
    expected: /^connection-per-request /,
    async handle({ db, open, isFixed }) {
      const own = isFixed ? db : open();
      await inTransaction(own, (client) => client.query('SELECT * FROM items LIMIT 1'));
      if (!isFixed) await own.end();
    },
  },
  'retries-of-an-absent-cache': {
    report: 'annuaire-entreprises-data-gouv-fr/search-api#755',
    server: 'redis',
    expected: /^refused-connections `store` refuses the connections of `api`/,
    // Redis stops listening on its port.
    prepare: ({ db }) => db.config('SET', 'port', 0),
    async handle({ open, isFixed }) {
      const client = open({ maxRetriesPerRequest: isFixed ? 0 : 3 });
      await client.get('search:1').catch(() => {});
      client.disconnect();
    },
  },
  'whole-sorted-set': {
    report: 'zone117x/node-cryptonote-pool#238',
    server: 'redis',
    expected: /^(blocking-command|large-result) .*ZRANGE/,
    prepare: ({ db }) => fill(db, 60_000, "'ZADD', 'pool:hashrate', n, 'miner' .. n"),
    handle: ({ db, isFixed }) => db.zrange('pool:hashrate', 0, isFixed ? 50 : -1),
  },
  'keys-in-a-timer': {
    report: 'pulibrary/orangelight#3360',
    server: 'redis',
    expected: /^blocking-command .*EVAL/,
    async prepare({ db, open, isFixed }) {
      await fill(db, 400_000, "'SET', 'page:' .. n, n");
      const other = open();
      setInterval(() => (isFixed ? other.scan(0, 'MATCH', 'old:*') : other.eval("return redis.call('KEYS', 'old:*')", 0)), 500);
    },
    handle: ({ db }) => db.get('page:7'),
  },
  'long-script': {
    report: 'redisson/redisson#4988',
    server: 'redis',
    expected: /^blocking-command .*EVAL/,
    handle: ({ db, isFixed }) => fill(db, isFixed ? 100 : 20_000, "'HSET', 'map', n, n"),
  },
  'row-lock': {
    server: 'postgresql',
    expected: /^lock .*UPDATE stock.* behind another connection's open transaction/,
    prepare: ({ db }) => db.query(pgTable('stock', 10)),
    async handle({ db, isFixed }) {
      if (isFixed) await sleep(80);
      await inTransaction(db, async (client) => {
        await client.query('UPDATE stock SET owner = owner + 1 WHERE id = 1');
        if (!isFixed) await sleep(80);
      });
    },
  },
  'idle-transaction': {
    server: 'postgresql',
    expected: /^idle-transaction .*FROM items/,
    async handle({ db, isFixed }) {
      await inTransaction(db, async (client) => {
        await client.query('SELECT * FROM items LIMIT 1');
        if (!isFixed) await sleep(200);
      });
      if (isFixed) await sleep(200);
    },
  },
  'small-pool': {
    server: 'postgresql',
    users: 20,
    expected: /^exhausted-pool .*all its 2 connections/,
    prepare: ({ open, cache, isFixed }) => cache.set('pool', open({ max: isFixed ? 20 : 2 })),
    handle: ({ cache }) => cache.get('pool').query('SELECT pg_sleep(0.02)'),
  },
  'calls-in-a-row': {
    server: 'postgresql',
    expected: /^serial-calls .*4 slow calls in a row/,
    async handle({ db, isFixed }) {
      const calls = range(4).map((at) => () => db.query(`SELECT pg_sleep(0.02) AS part${at}`));
      if (isFixed) await Promise.all(calls.map((call) => call()));
      else for (const call of calls) await call();
    },
  },
  'get-for-each-item': {
    server: 'redis',
    expected: /^n-plus-one .*GET item:/,
    async handle({ db, isFixed }) {
      if (isFixed) await db.pipeline(range(60).map((id) => ['get', `item:${id}`])).exec();
      else for (const id of range(60)) await db.get(`item:${id}`);
    },
  },
};
