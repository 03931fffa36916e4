// Reads plans through links, from real databases and drivers. Each change must get the same answer with any data and statistics.

import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { findIndexLoss } from '../../src/harness/compare/plans/compare-plans.ts';
import { finishPlans } from '../../src/harness/links/plans/finish-plans.ts';
import { NO_LIMIT } from '../../src/harness/links/protocols/sql-limit.ts';
import { readSqlShape } from '../../src/harness/links/protocols/sql-shape.ts';
import { createCallSource } from '../../src/harness/links/recorder/tap/call-source.ts';
import { openLab, until } from '../../src/harness/links/testing/lab.ts';
import { adviseOnIndex } from '../../src/harness/observe/findings/index-advice.ts';
import { addPlans, planKey, type PlannedStatement } from '../../src/harness/result/plans/statement-plan.ts';
import { launchSystem } from '../../src/harness/systems/kinds/processes/launch.ts';
import { processes, processesSchema, type Service } from '../../src/harness/systems/kinds/processes/options.ts';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';
import type { RunningSystem } from '../../src/harness/systems/running-system.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { Random } from '../../src/runtime/random.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import { needing } from '../../src/runtime/testing/loud-skips.ts';
import { nightly } from '../../src/runtime/testing/nightly.ts';
import { SERVERS } from './testing/servers.ts';

type Database = 'postgresql' | 'mysql';

const canRun = needing(
  'PostgreSQL, MariaDB and test/drivers/install',
  existsSync(join(import.meta.dirname, 'node_modules')) &&
    ['postgres', 'mariadbd'].every((program) => findProgram(program, widened(process.env['PATH'] ?? ''), '.')),
  'the plans of real databases',
);

/** Stored functions need the tables of the schema `mysql`. */
const MYSQL: Service = {
  ...SERVERS.mysql.service,
  prepare: ({ data }) => [
    'mariadb-install-db',
    '--no-defaults',
    '--skip-test-db',
    '--innodb-log-file-size=8M',
    `--datadir=${data}`,
  ],
};

let folder: string;
let system: RunningSystem;

beforeAll(async () => {
  if (!canRun) return;
  folder = makeTemporaryFolder('plans');
  system = await launchSystem({
    system: processesSchema.parse(processes({ postgresql: SERVERS.postgresql.service, mysql: MYSQL })),
    systemId: 'plans',
    folder,
    dataFolder: folder,
    logFolder: join(folder, 'logs'),
    clock: systemClock,
    random: new Random(1),
  });
});

afterAll(async () => {
  await system?.stop();
  if (canRun) rmSync(folder, { recursive: true, force: true });
});

function findPort(database: Database): number {
  return Number(system.members.find(({ id }) => id === database).endpoint.split(':')[1]);
}

/** Connects a driver through a link that reads all plans. */
async function connect(database: Database, port = findPort(database)) {
  const { table, address } = await openLab(port);
  const source = createCallSource(systemClock, [(order) => Promise.resolve(table.takeReport(order))]);
  const book = new Map<string, PlannedStatement>();
  const take = () => {
    const report = table.takeReport({ plans: 'all' });
    addPlans(book, report.plans);
    return { ...report, plans: [...book.values()] };
  };
  /** Ends the application's work, and resolves with all plans. */
  const finish = async () => {
    await finishPlans(source, { clock: systemClock, signal: new AbortController().signal }, (plans) => addPlans(book, plans));
    return [...book.values()];
  };
  take();
  const dial = () => openClient(database, Number(address.split(':')[1]));
  return { ...(await dial()), dial, take, finish };
}

/** `end` resolves when the link has closed the connection. */
async function openClient(database: Database, port: number) {
  const place = { host: '127.0.0.1', port };
  if (database === 'mysql') {
    const { createConnection } = await import('mysql2/promise');
    const client = await createConnection({ ...place, user: 'root', database: 'shop', multipleStatements: true });
    onTestFinished(() => client.destroy());
    const run = async (sql, values?) => (await (values ? client.execute(sql, values) : client.query(sql)))[0];
    const socket = client.connection.stream;
    return { run, client, socket, end: () => Promise.all([once(socket, 'close'), client.end()]) };
  }
  const { Client } = await import('pg');
  const client = new Client({ ...place, user: 'postgres' }).on('error', () => {});
  await client.connect();
  onTestFinished(() => client.end());
  let count = 0;
  const number = (sql: string): string => ((count = 0), sql.replaceAll('?', () => `$${++count}`));
  const run = async (sql, values?) => (await client.query(number(sql), values)).rows;
  return { run, client, socket: client.connection.stream, end: () => client.end() };
}

const listWholeReads = (plans: readonly PlannedStatement[]) =>
  plans.map(({ reading }) => reading.plan?.reads.map(({ isWhole }) => isWhole) ?? reading.reason);

const INDEXES = {
  by_email: 'users (email)',
  by_token: 'users (token)',
  by_user: 'orders (user_id)',
  by_time: 'orders (placed)',
  by_state_time: 'orders (state, placed)',
  by_pair: 'tags (order_id, label)',
  by_label: 'tags (label)',
};

function writeSchema(database: Database, rows: number, isAnalysed: boolean): string[] {
  const numbers = Array.from({ length: rows }, (_, at) => at + 1);
  const fill = (table: string, write: (n: number) => string) =>
    rows === 0 ? [] : [`INSERT INTO ${table} VALUES ${numbers.map(write).join()}`];
  return [
    'DROP TABLE IF EXISTS users, orders, tags',
    'CREATE TABLE users (id int PRIMARY KEY, email varchar(50), token varchar(50), name varchar(50))',
    'CREATE TABLE orders (id int PRIMARY KEY, user_id int, state varchar(9), placed int, total int)',
    'CREATE TABLE tags (order_id int, label varchar(9), note varchar(9))',
    ...Object.entries(INDEXES).map(([name, keys]) => `CREATE ${name === 'by_token' ? 'UNIQUE ' : ''}INDEX ${name} ON ${keys}`),
    ...fill('users', (n) => `(${n}, 'secret', 't${n}', 'n')`),
    ...fill('orders', (n) => `(${n}, 1, 'secret', ${n}, ${n})`),
    ...fill('tags', (n) => `(${n}, 'secret', 'n')`),
    ...(isAnalysed ? [`ANALYZE ${database === 'mysql' ? 'TABLE ' : ''}users, orders, tags`] : []),
  ];
}

/** Returns a function that gives the plan of a statement, whose values are all 'secret'. Each gets a connection of its own. */
async function createPlanner(database: Database, statements: readonly string[], isPrepared: boolean) {
  const { run, end, dial, take } = await connect(database);
  for (const sql of statements) await run(sql);
  await end();
  const plans = new Map<string, PlannedStatement>();
  return async (sql: string): Promise<PlannedStatement> => {
    const values = Array.from(sql.matchAll(/\?/g), () => 'secret');
    const before = take().plans.length;
    const own = await dial();
    await (isPrepared ? own.run(sql, values) : own.run(sql.replaceAll('?', "'secret'")));
    await own.end();
    for (const each of take().plans.slice(before)) plans.set(sql, each);
    expect(JSON.stringify(plans.get(sql))).not.toContain('secret');
    return plans.get(sql);
  };
}

const JOIN = 'SELECT o.total FROM orders o JOIN users u ON u.id = o.user_id WHERE';
const BY_EMAIL = 'SELECT id FROM users WHERE email = ?';
const HAS_ORDER = 'SELECT EXISTS (SELECT 1 FROM orders o WHERE o.user_id = u.id) FROM users u WHERE';
const NEWEST = 'SELECT id, total FROM orders ORDER BY placed DESC LIMIT 5';

/** BASE's statement, HEAD's statement or the index that it drops, and the loss. */
const CHANGES: readonly (readonly [string, string, string | undefined])[] = [
  [BY_EMAIL, 'by_email', 'reads whole table users by_email'],
  ['SELECT name FROM users WHERE token = ?', 'by_token', 'reads whole table users by_token'],
  ['SELECT name FROM users WHERE email = ? ORDER BY id LIMIT 1', 'by_email', 'reads whole table users by_email'],
  ["UPDATE users SET name = 'n' WHERE email = ?", 'by_email', 'reads whole table users by_email'],
  ['DELETE FROM users WHERE token = ?', 'by_token', 'reads whole table users by_token'],
  [`${JOIN} u.email = ?`, 'by_user', 'reads whole table orders by_user'],
  [`${JOIN} u.email = ?`, 'by_email', 'reads whole table users by_email'],
  ['SELECT note FROM tags WHERE label = ?', 'by_label', 'reads whole table tags by_label'],
  [
    'SELECT id, (SELECT max(total) FROM orders o WHERE o.user_id = u.id) FROM users u WHERE email = ?',
    'by_user',
    'reads whole table orders by_user',
  ],
  [NEWEST, 'by_time', 'sorts whole table orders by_time'],
  ['SELECT total FROM orders WHERE state = ? ORDER BY placed LIMIT 5', 'by_state_time', '\\w+ whole table orders by_state_time'],
  [BY_EMAIL, 'SELECT id FROM users WHERE lower(email) = ?', 'reads whole table users by_email'],
  [BY_EMAIL, 'SELECT id FROM users WHERE name = ?', 'reads whole table users by_email'],
  [BY_EMAIL, 'SELECT id FROM users WHERE email = ? OR name = ?', 'reads whole table users by_email'],
  [`${JOIN} u.email = ?`, `${JOIN} lower(u.email) = ?`, 'reads whole table users by_email'],
  [NEWEST, 'SELECT id, total FROM orders ORDER BY total DESC LIMIT 5', 'sorts whole table orders by_time'],
  ['SELECT name FROM users WHERE token = ? AND email = ?', 'by_token', 'filters rows users by_token'],
  ['SELECT total FROM orders WHERE user_id = 1 AND placed IS NULL', 'by_user', 'filters rows orders by_user'],
  ['SELECT name FROM users WHERE token = ? AND email = ?', 'by_email', undefined],
  [`${HAS_ORDER} email = ?`, 'by_user', 'reads whole table orders by_user'],
  [`${HAS_ORDER} email = ?`, `${HAS_ORDER} name = ? AND email = ?`, undefined],
  [BY_EMAIL, 'by_time', undefined],
  [BY_EMAIL, 'SELECT id FROM users WHERE CAST(? AS char) IS NULL OR email = ?', undefined],
  [BY_EMAIL, 'SELECT id, name FROM users WHERE email = ? AND name = ?', undefined],
  [BY_EMAIL, 'SELECT id FROM users WHERE email = ? OR token = ?', undefined],
  [`${BY_EMAIL} ORDER BY id LIMIT 1`, 'SELECT id FROM users WHERE token = ? ORDER BY id LIMIT 1', undefined],
  [`${JOIN} u.email = ?`, `${JOIN} u.email = ? AND o.total > 0 ORDER BY o.id LIMIT 5`, undefined],
  [`${JOIN} u.email = ?`, `${JOIN} o.state = ?`, undefined],
  [`${JOIN} u.name = ?`, `${JOIN} u.name = ? AND o.total > 0`, undefined],
  [NEWEST, 'SELECT id, total FROM orders ORDER BY id DESC LIMIT 5', undefined],
  [NEWEST, 'SELECT o.id, total, name FROM orders o JOIN users u ON u.id = o.user_id ORDER BY o.placed DESC LIMIT 5', undefined],
  ['SELECT note FROM tags WHERE order_id = 1', 'SELECT note FROM tags WHERE label = ?', undefined],
  ['SELECT total FROM orders WHERE user_id = 1 ORDER BY placed LIMIT 5', 'by_time', undefined],
];

describe.skipIf(!canRun).each<Database>(['postgresql', 'mysql'])('%s', (database) => {
  test.each([
    { baseRows: 30, headRows: 1, isPrepared: false },
    { baseRows: 0, headRows: 30, isPrepared: true },
    ...nightly({ baseRows: 1, headRows: 3_000, isPrepared: true }, { baseRows: 3_000, headRows: 0, isPrepared: false }),
  ])('judges changes alike with $baseRows rows in BASE and $headRows in HEAD', async ({ baseRows, headRows, isPrepared }) => {
    const planInBase = await createPlanner(database, writeSchema(database, baseRows, isPrepared), isPrepared);
    const ofBase = [];
    for (const [sql] of CHANGES) ofBase.push(await planInBase(sql));
    await createPlanner(database, writeSchema(database, headRows, !isPrepared), isPrepared);
    for (const [at, [sql, change, expected]] of CHANGES.entries()) {
      const keys = INDEXES[change];
      const drop = `DROP INDEX ${change}${database === 'mysql' ? ` ON ${keys?.split(' ')[0]}` : ''}`;
      const head = await (await createPlanner(database, keys ? [drop] : [], isPrepared))(keys ? sql : change);
      if (keys)
        await createPlanner(database, [`CREATE ${change === 'by_token' ? 'UNIQUE ' : ''}INDEX ${change} ON ${keys}`], false);
      const shape = readSqlShape(head.name);
      const loss = findIndexLoss({
        base: ofBase[at].reading.plan,
        head: head.reading.plan,
        isSameAccess: keys !== undefined,
        shape,
      });
      const found = loss ? `${loss.problem} ${loss.table} ${loss.index.name}` : 'none';
      expect.soft(found, `${sql} -> ${change}`).toMatch(new RegExp(`^${expected ?? 'none'}$`));
    }
  });

  test('reads the highest value of a LIMIT, from the text or from a parameter', async () => {
    const { run, finish } = await connect(database);
    for (const sql of writeSchema(database, 3, false)) await run(sql);
    const all = database === 'mysql' ? String(NO_LIMIT) : null;
    for (const limit of ['10', '70', '20'])
      await run('SELECT id FROM users WHERE email <> ? LIMIT ? OFFSET ?', ['limit 5?', limit, '1']);
    for (const limit of ['10', all, '20']) await run('SELECT id FROM orders LIMIT ?', [limit]);
    await run('SELECT note FROM tags LIMIT 10');
    await run('SELECT note FROM tags LIMIT 1000000');
    expect((await finish()).map(({ limit }) => limit)).toEqual([70, NO_LIMIT, 1_000_000]);
  });

  test('lists the indexes behind a plan that it cannot read', async () => {
    const { run, dial, finish } = await connect(database);
    for (const sql of writeSchema(database, 3, false)) await run(sql);
    await run(`SELECT id FROM users WHERE email = '${'x'.repeat(70_000)}'`);
    const other = await dial();
    await other.run('CREATE TEMPORARY TABLE chosen (id int)');
    await other.run('SELECT o.total FROM chosen c JOIN orders o ON o.user_id = c.id');
    await other.run(`DROP TABLE chosen`);
    const names = (await finish()).map(({ reading }) => reading.indexes.flatMap(({ name }) => name.match(/^by_.*/) ?? []).sort());
    expect(names).toEqual([
      ['by_email', 'by_token'],
      ['by_state_time', 'by_time', 'by_user'],
    ]);
  });

  test('advises the index that a plan lacks', async () => {
    const plan = await createPlanner(database, writeSchema(database, 30, false), true);
    for (const [sql, advice] of [
      ['SELECT id FROM users WHERE name = ?', 'An index on `users (name)` would help'],
      ['SELECT id FROM users WHERE lower(email) = ?', 'An index on `users (lower(email))` would help'],
      ['SELECT id FROM users WHERE name = ? ORDER BY token LIMIT 5', 'An index on `users (name, token)` would help'],
      [`${JOIN} u.name = ?`, 'An index on `users (name)` would help'],
      ['SELECT t.label FROM users u JOIN tags t ON t.note = u.name WHERE u.email = ?', '`tags (note)` would help the join'],
      ['SELECT id FROM orders ORDER BY total LIMIT 5', 'sorts it. An index on `orders (total)` would help'],
      ['SELECT sum(total) FROM orders', 'an index would not help'],
      [BY_EMAIL, 'can use the index `by_email`, so another index would not help'],
    ]) {
      const planned = await plan(sql);
      expect.soft(adviseOnIndex(planned.name, new Map([[planKey(planned), planned]])), sql).toContain(advice);
    }
  });

  test('a second link, as behind a connection pooler, counts none of the questions', async () => {
    const inner = await openLab(findPort(database));
    inner.table.takeReport({ plans: 'all' });
    const { run, end, take } = await connect(database, Number(inner.address.split(':')[1]));
    await run('SELECT note FROM items WHERE id = ?', [1]);
    await end();
    for (const { totals, plans } of [take(), inner.table.takeReport()]) {
      expect(totals.filter(({ role }) => role !== 'control')).toMatchObject([{ calls: 1 }]);
      expect(plans.at(-1)).toMatchObject({ reading: { kind: 'read' } });
    }
  });

  test('sees temporary tables, and executes nothing', async () => {
    const { run, end, dial, take } = await connect(database);
    await run('CREATE TABLE sold (id int PRIMARY KEY, n int); INSERT INTO sold VALUES (1, 0), (2, 0)');
    await run('CREATE TEMPORARY TABLE stock (id int PRIMARY KEY, n int)');
    await run('UPDATE sold SET n = n + 1 WHERE id = ?', [1]);
    await run("UPDATE sold SET n = n + 10 WHERE id = 2 AND ';' <> ''; UPDATE sold SET n = n + 100 WHERE n = 1");
    await expect(run('SELECT nothing_ FROM stock')).rejects.toThrow('nothing_');
    await run('SELECT n FROM stock ORDER BY n FOR UPDATE');
    await end();
    const { plans, totals } = take();
    const refused = expect.stringMatching(/refused EXPLAIN with the error (42703|1054)$/);
    expect(listWholeReads(plans)).toEqual([[false], [false, true], refused, [true]]);
    expect(totals.filter(({ name }) => /explain|windtunnel|index|rollback/i.test(name))).toEqual([]);
    expect(await (await dial()).run('SELECT n FROM sold ORDER BY id')).toEqual([{ n: 101 }, { n: 10 }]);
  });

  test.for(['says goodbye', 'is killed', 'has no more work'])(
    'an open transaction is rolled back if its caller %s',
    async (how) => {
      const { run, end, socket, take, finish } = await connect(database);
      const other = await openClient(database, findPort(database));
      const lock = database === 'mysql' ? "SELECT GET_LOCK('job', 0) = 1 AS n" : 'SELECT pg_try_advisory_lock(7)::int AS n';
      await run('DROP TABLE IF EXISTS debts; CREATE TABLE debts (id int PRIMARY KEY, n int); INSERT INTO debts VALUES (1, 0)');
      await run(lock);
      await run(database === 'mysql' ? 'SET autocommit = 0; LOCK TABLES debts WRITE' : 'BEGIN; LOCK TABLE debts');
      await run('UPDATE debts SET n = 5 WHERE id = ?', [1]);
      if (how === 'says goodbye') await end();
      if (how === 'is killed') socket.on('error', () => {}).end();
      if (how === 'has no more work') await finish();
      await until(() => expect(listWholeReads(take().plans)).toEqual([[false]]));
      expect([await other.run('SELECT n FROM debts FOR UPDATE NOWAIT'), await other.run(lock)]).toEqual([[{ n: 0 }], [{ n: 1 }]]);
      await other.end();
    },
  );

  test("plans a query in the schema in which it ran, and takes none of another session's rows", async () => {
    const { run, end, dial, take } = await connect(database);
    const choose = database === 'mysql' ? 'USE' : 'SET search_path TO';
    for (const [schema, key] of Object.entries({ north: 'PRIMARY KEY', south: '' }))
      await run(`CREATE SCHEMA ${schema}; CREATE TABLE ${schema}.seats (id int ${key}); INSERT INTO ${schema}.seats VALUES (1)`);
    await run(`${choose} north`);
    await run('SELECT id AS northern FROM seats WHERE id = 1 FOR UPDATE');
    await run(`${choose} south`);
    await run('SELECT id AS southern FROM seats WHERE id = 1');
    const other = await dial();
    await other.run('BEGIN; INSERT INTO north.seats VALUES (2)');
    await other.run('UPDATE north.seats SET id = id + 2');
    await end();
    expect(listWholeReads(take().plans.slice(0, 2))).toEqual([[false], [true]]);
  });

  test('a table that another connection drops at once still gets its plans', async () => {
    const { run, end, dial, take } = await connect(database);
    const other = await dial();
    await run('CREATE TABLE fleeting (id int PRIMARY KEY)');
    for (let at = 0; at < 30; at++) await run(`SELECT id AS c${at} FROM fleeting WHERE id = 1`);
    const ended = end();
    await until(() => expect(take().plans[0].reading.kind).toBe('read'));
    await Promise.all([other.run('DROP TABLE fleeting'), ended]);
    expect(listWholeReads(take().plans)).toEqual(Array.from({ length: 30 }, () => [false]));
  });

  test('plans with the values that have the fewest NULLs', async () => {
    const { run, end, take } = await connect(database);
    await run('CREATE TABLE owned (owner int PRIMARY KEY); INSERT INTO owned VALUES (7)');
    for (const owner of [null, 7, null])
      await run('SELECT * FROM owned WHERE CAST(? AS char) IS NULL OR owner = ?', [owner, owner]);
    await end();
    expect(listWholeReads(take().plans)).toEqual([[false]]);
  });
});

test.skipIf(!canRun)('a partial index serves the value that the application sends', async () => {
  const partial = "CREATE INDEX when_noted ON tags (order_id) WHERE note = 'secret'";
  const plan = await createPlanner('postgresql', [...writeSchema('postgresql', 3, false), 'DROP INDEX by_pair', partial], true);
  expect((await plan('SELECT label FROM tags WHERE order_id = 1 AND note = ?')).reading.plan.reads).toEqual([
    { table: 'tags', isWhole: false, index: 'when_noted' },
  ]);
});

test.skipIf(!canRun).each([
  ['tags (note)', 't.note = u.name', '', 'filters rows'],
  ['tags USING hash ((length(note)))', 'u.id = length(t.note)', '', 'filters rows'],
  ['tags (note)', 't.note = o.state', '', 'filters rows'],
  ["tags ((note || 'a'))", "t.note || 'a' = u.name", "tags ((note || 'b'))", 'filters rows'],
  ["tags ((note || 'a'))", "t.note || 'b' = u.name", '', undefined],
  ['tags (note)', 't.note = u.name', 'tags (note, label)', undefined],
  ['tags (note)', 't.note = u.name', 'tags (label, note)', undefined],
  ['tags (note)', 't.order_id = u.id', '', undefined],
])('PostgreSQL drops the index on %s of an outer join on %s, and adds %j', async (keys, condition, added, problem) => {
  const sql = `SELECT t.order_id, o.total FROM users u LEFT JOIN orders o ON o.user_id = u.id LEFT JOIN tags t ON ${condition} AND t.label = ? WHERE u.token = ?`;
  const plan = async (changes) => (await createPlanner('postgresql', changes, true))(sql);
  const base = await plan([...writeSchema('postgresql', 3, false), `CREATE INDEX of_join ON ${keys}`]);
  const head = await plan(['DROP INDEX of_join', ...(added ? [`CREATE INDEX ON ${added}`] : [])]);
  const shape = readSqlShape(head.name);
  const loss = findIndexLoss({ base: base.reading.plan, head: head.reading.plan, isSameAccess: true, shape });
  expect(loss && [loss.problem, loss.index.name]).toEqual(problem && [problem, 'of_join']);
});

test.skipIf(!canRun)('two indexes of PostgreSQL that differ only in a string do not stand in for each other', async () => {
  const plan = async (changes) =>
    (await createPlanner('postgresql', changes, true))("SELECT id FROM users WHERE name || 'a' = ?");
  const indexes = ['a', 'b'].map((key) => `CREATE INDEX by_${key} ON users ((name || '${key}'))`);
  const base = await plan([...writeSchema('postgresql', 3, false), ...indexes]);
  const head = await plan(['DROP INDEX by_a']);
  const shape = readSqlShape(head.name);
  const loss = findIndexLoss({ base: base.reading.plan, head: head.reading.plan, isSameAccess: true, shape });
  expect(loss).toMatchObject({ problem: 'reads whole table', index: { name: 'by_a' }, isDropped: true });
});

test.skipIf(!canRun)("reads the plans of PostgreSQL's cursors, and lets a stable function use up no sequence", async () => {
  const { run, end, dial, take, client } = await connect('postgresql');
  const { default: Cursor } = await import('pg-cursor');
  await run("CREATE SEQUENCE tickets; CREATE FUNCTION ticket() RETURNS int STABLE LANGUAGE sql AS $$SELECT nextval('tickets')$$");
  await run('BEGIN');
  await run('DECLARE own CURSOR FOR SELECT id FROM items WHERE id < 3');
  const cursor = client.query(new Cursor('SELECT id FROM items WHERE id > $1', [5]));
  expect([await cursor.read(1), await cursor.read(1)]).toEqual([[{ id: 6 }], [{ id: 7 }]]);
  await cursor.close();
  await run('SELECT id FROM items WHERE id <= ticket() LIMIT 1');
  await run('COMMIT');
  const before = await run("SELECT currval('tickets') AS last_value");
  await end();
  expect(take().plans.map(({ reading }) => reading.kind)).toEqual(['read', 'read', 'unread']);
  expect(await (await dial()).run('SELECT last_value FROM tickets')).toEqual(before);
});

test.skipIf(!canRun)("lets MySQL's planner run no stored function", async () => {
  const { run, end, dial, take } = await connect('mysql');
  await run(
    'CREATE TABLE visits (n int); CREATE FUNCTION visit() RETURNS int DETERMINISTIC BEGIN INSERT INTO visits VALUES (1); RETURN 1; END',
  );
  await run('SELECT SQL_CALC_FOUND_ROWS id FROM items WHERE id < 8 LIMIT 2');
  expect(await run('SELECT FOUND_ROWS() AS n FROM items WHERE id = 1')).toEqual([{ n: 7 }]);
  await run('SELECT note FROM items WHERE id = visit()');
  await run("SELECT note FROM items WHERE id = GET_LOCK('visit', 0)");
  const before = await run('SELECT count(*) AS n FROM visits');
  await end();
  expect(take().plans.map(({ reading }) => reading.reason)).toEqual([
    undefined,
    undefined,
    'EXPLAIN could run a stored function',
    'EXPLAIN could run a function that has an effect',
    undefined,
  ]);
  expect(await (await dial()).run('SELECT count(*) AS n FROM visits')).toEqual(before);
});
