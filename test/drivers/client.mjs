// Usage: node client.mjs DRIVER PORT [shell]. drivers.long.test.ts says what every client does.

import { createInterface } from 'node:readline';

const [driver, port] = [process.argv[2], Number(process.argv[3])];
const host = '127.0.0.1';
const ignore = () => {};

async function usePg() {
  const [{ Client }, { default: Cursor }] = await Promise.all([import('pg'), import('pg-cursor')]);
  const db = new Client({ host, port, user: 'postgres' });
  await db.connect();
  for (let id = 1; id <= 20; id++) {
    await db.query({ name: 'one', text: 'SELECT id AS case_one FROM items WHERE id = $1', values: [id] });
    await db.query(`SELECT $a1$secret's$a1$ AS case_text, E'\\'secret' /* a /* nested */ secret */ FROM items LIMIT ${id}`);
  }
  await db.query('SELECT case_error FROM items WHERE note = $1', ['secret']).catch(ignore);
  await db.query('BEGIN');
  await db.query('UPDATE items case_write SET note = $1 WHERE id = 1', ['secret'.repeat(20_000)]);
  const cursor = db.query(new Cursor('SELECT id AS case_cursor FROM items LIMIT 100'));
  while ((await cursor.read(30)).length > 0);
  await db.query('DECLARE c1 CURSOR FOR SELECT id AS case_cursor_declared FROM items LIMIT 100');
  while ((await db.query('FETCH 30 FROM c1')).rowCount > 0);
  await db.query('COMMIT');
  await db.query('SELECT note AS case_all FROM items');
  await db.end();
}

async function useMysql2() {
  const { createConnection } = await import('mysql2/promise');
  const db = await createConnection({ host, port, user: 'root', database: 'shop' });
  for (let id = 1; id <= 20; id++) {
    await db.execute('SELECT id AS case_one FROM items WHERE id = ?', [id]);
    await db.query('SELECT ? AS case_text, "secret" FROM items LIMIT ? # secret', ["it's secret", id]);
  }
  await db.query('SELECT case_error FROM items').catch(ignore);
  await db.ping();
  await db.query('SELECT ? AS huge', ['secret'.repeat(3_000_000)]);
  await db.query('BEGIN NOT ATOMIC SELECT 1 AS case_results; SELECT 2; END');
  await db.beginTransaction();
  await db.execute('UPDATE items case_write SET note = ? WHERE id = 1', ['secret']);
  await db.commit();
  await db.query('SELECT note AS case_all FROM items');
  await db.end();
}

async function useIoredis(protocol) {
  const { Redis } = await import('ioredis');
  const [redis, listener] = [new Redis({ host, port, protocol }), new Redis({ host, port, protocol })];
  await listener.ping();
  await listener.subscribe('news:secret', 'other');
  await Promise.all(Array.from({ length: 20 }, (_, id) => redis.get(`one:${id}`)));
  await redis.multi().set('write:secret', 'secret\r\n'.repeat(20_000)).publish('news:secret', 'secret').exec();
  await listener.ping();
  await listener.unsubscribe();
  await redis.incr('write:secret').catch(ignore);
  await redis.eval('return {1, {"secret", {}}}', 0);
  await redis.evalsha(await redis.script('LOAD', 'return {1, {"secret", {}}}'), 0);
  await redis.del('cursor:stream');
  await Promise.all(Array.from({ length: 100 }, () => redis.xadd('cursor:stream', '*', 'note', 'secret')));
  await redis.multi().get('other:secret').xread('STREAMS', 'cursor:stream', 0).exec();
  await redis.blpop('empty', 0.01);
  await redis.lrange('all:items', 0, -1);
  await Promise.all([redis.quit(), listener.quit()]);
}

async function openShell() {
  if (driver === 'pg') {
    const db = new (await import('pg')).Client({ host, port, user: 'postgres' }).on('error', ignore);
    await db.connect();
    return (line) => db.query(line.replace('?', '$1'), line.includes('?') ? [1] : []);
  }
  if (driver === 'mysql2') {
    const db = await (await import('mysql2/promise')).createConnection({ host, port, user: 'root', database: 'shop' });
    return (line) => (line.includes('?') ? db.execute(line, [1]) : db.query(line));
  }
  const redis = new (await import('ioredis')).Redis({ host, port, protocol: Number(driver.at(-1)) }).on('error', ignore);
  return (line) => redis.call(...line.split(' '));
}

if (process.argv[4] === 'shell') {
  const run = await openShell();
  for await (const line of createInterface(process.stdin)) process.stdout.write(`${await run(line).then(() => 'ok', String)}\n`);
} else
  await { pg: usePg, mysql2: useMysql2, 'ioredis-resp2': () => useIoredis(2), 'ioredis-resp3': () => useIoredis(3) }[driver]();
