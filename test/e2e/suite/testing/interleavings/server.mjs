// Responds to /DATABASE/PLAY with what each step of the play got, and with the final rows. Its tests give it the addresses.

import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { PLAYS } from './plays.mjs';

const { drivers, folder, ports } = JSON.parse(process.argv[2]);
const require = createRequire(`${drivers}/`);
const toValues = (sql) => (sql.includes('?') ? [1] : []);
let file;
// Windtunnel notices SQLite by an open file, and those of the plays are open only for a moment.
globalThis.kept = new DatabaseSync(`${folder}/kept.db`);
globalThis.kept.exec('CREATE TABLE kept (id)');

/** The referee uses a Unix socket, so no link sees it. */
const DATABASES = {
  postgresql: {
    async connect(isReferee) {
      const client = new (require('pg').Client)({
        host: isReferee ? folder : '127.0.0.1',
        port: ports.postgresql,
        user: 'postgres',
      });
      await client.connect();
      const run = async (sql) => (await client.query(sql.replace('?', '$$1'), toValues(sql))).rows;
      return { run, id: client.processID, close: () => client.end() };
    },
    findWaiting: 'SELECT 1 FROM pg_locks WHERE NOT granted',
    cancel: (id) => `SELECT pg_cancel_backend(${id})`,
  },
  mysql: {
    async connect(isReferee) {
      const place = isReferee
        ? { socketPath: `${folder}/mysql.sock` }
        : { host: '127.0.0.1', port: ports.mysql, database: 'shop' };
      const client = await require('mysql2/promise').createConnection({ ...place, user: 'root' });
      if (isReferee) for (const sql of ['CREATE DATABASE IF NOT EXISTS shop', 'USE shop']) await client.query(sql);
      const run = async (sql) => {
        const [rows] = await (sql.includes('?') ? client.execute(sql, [1]) : client.query(sql));
        return rows.affectedRows ?? rows;
      };
      return { run, id: client.threadId, close: () => Promise.all([once(client.connection.stream, 'close'), client.end()]) };
    },
    findWaiting: "SHOW GLOBAL STATUS WHERE variable_name = 'Innodb_row_lock_current_waits' AND value > 0",
    cancel: (id) => `KILL QUERY ${id}`,
  },
  sqlite: {
    connect(isReferee) {
      if (isReferee) file = `${folder}/${randomUUID()}.db`;
      const database = new DatabaseSync(file);
      database.exec('PRAGMA synchronous = OFF');
      return { run: async (sql) => database.prepare(sql).all(...toValues(sql)), close: () => database.close() };
    },
  },
};

async function play(kind, name) {
  const { connect, findWaiting, cancel } = DATABASES[kind];
  // Each play has statements of its own, so that none of them has its plan yet.
  const rename = (sql) => sql.replaceAll(/\b(t|own)\b/g, `$1_${name.replaceAll('-', '_')}`);
  const referee = await connect(true);
  for (const sql of [
    'DROP TABLE IF EXISTS t',
    'CREATE TABLE t (id int PRIMARY KEY, v int)',
    'INSERT INTO t VALUES (1, 10), (2, 20)',
  ])
    await referee.run(rename(sql));
  const open = new Map();
  const outcomes = [];
  for (const step of PLAYS[kind][name]) {
    const [, who, action, sql] = /^(\w) ?([^:]*)(?:: (.*))?$/.exec(step);
    const session = open.get(who) ?? (await connect(false));
    open.set(who, session);
    if (sql !== undefined)
      session.running = session.run(rename(sql)).catch((error) => error.errno ?? error.errcode ?? error.code);
    if (action === 'waits') while ((await referee.run(findWaiting)).length === 0) await sleep(5);
    if (action === 'is cancelled') await referee.run(cancel(session.id));
    if (action === 'closes') await session.close(open.delete(who));
    if (action === '' || action === 'ends') outcomes.push(await session.running);
  }
  for (const session of open.values()) await session.close();
  outcomes.push(await referee.run(rename('SELECT * FROM t ORDER BY id')));
  await referee.close();
  return JSON.stringify(outcomes);
}

const server = createServer(({ url }, response) => void play(...url.split('/').slice(1)).then((body) => response.end(body)));
server.listen(ports.http, '127.0.0.1', () => process.stdout.write('listening\n'));
