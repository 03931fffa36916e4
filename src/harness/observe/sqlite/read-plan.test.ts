import { expect, test } from 'vitest';
import { findIndexLoss } from '../../compare/plans/compare-plans.ts';
import { readSqlShape } from '../../links/protocols/sql-shape.ts';
import { readSqlitePlan } from './read-plan.ts';

const TABLES = [
  'CREATE TABLE users (id INTEGER PRIMARY KEY, email TEXT UNIQUE, name TEXT COLLATE german, age CHECK (is_age(age)))',
  'CREATE TABLE orders (id INTEGER PRIMARY KEY, user_id INTEGER REFERENCES users ON DELETE CASCADE, placed, state)',
  'CREATE TABLE tags (name TEXT PRIMARY KEY, hits) WITHOUT ROWID',
  'CREATE VIEW recent AS SELECT o.id, o.user_id FROM orders o',
  'CREATE VIRTUAL TABLE texts USING fts5(body)',
  'CREATE TABLE sqlite_stat1(tbl,idx,stat)',
];
const BY_USER = 'CREATE INDEX by_user ON orders (user_id)';
const BY_TIME = 'CREATE INDEX by_time ON orders (placed)';
const SCHEMA = [
  ...TABLES,
  BY_USER,
  BY_TIME,
  'CREATE INDEX by_name ON users (name)',
  'CREATE INDEX by_lower ON users (lower(email))',
  "CREATE INDEX when_open ON orders (state) WHERE state = 'open'",
];

function readPlan(sql: string, schema = SCHEMA) {
  const reading = readSqlitePlan({ sql, schema });
  if (reading.kind === 'unread') throw new Error(reading.reason);
  return reading.plan;
}

test.each([
  ['SELECT * FROM users WHERE id = :id', ['users PRIMARY KEY']],
  ['SELECT * FROM "users" AS "t1" WHERE "t1"."email" = ?', ['users sqlite_autoindex_users_1']],
  ['SELECT * FROM users WHERE name = ? AND age = own_function(?)', ['users by_name']],
  ['SELECT * FROM users WHERE lower(email) = ?', ['users by_lower']],
  ['SELECT * FROM users WHERE upper(email) = ?', ['users whole']],
  ['SELECT * FROM tags WHERE name = ?', ['tags PRIMARY KEY']],
  ["SELECT * FROM orders WHERE state = 'open'", ['orders when_open']],
  ['SELECT count(*) FROM orders', ['orders whole']],
  ['SELECT max(placed) FROM orders', ['orders by_time']],
  ['SELECT max(id) FROM orders', ['orders PRIMARY KEY']],
  ['SELECT max(age) FROM users', ['users whole']],
  ['SELECT * FROM orders ORDER BY placed DESC LIMIT ?', ['orders by_time']],
  ['SELECT * FROM orders ORDER BY placed DESC', ['orders whole']],
  ['SELECT * FROM orders WHERE state <> ? ORDER BY placed LIMIT 5', ['orders whole']],
  ['SELECT * FROM users u LEFT JOIN orders o ON o.user_id = u.id WHERE u.id = ?', ['users PRIMARY KEY', 'orders by_user']],
  ['SELECT * FROM users u LEFT JOIN tags t ON t.hits = u.age', ['users whole', 'tags whole']],
  ['SELECT * FROM recent', ['orders whole']],
  ['SELECT (SELECT 1 FROM users U0 WHERE age = ?), (SELECT 1 FROM tags U0 WHERE hits = ?)', ['users whole', 'tags whole']],
  ['SELECT * FROM texts WHERE texts MATCH ?', []],
  ["UPDATE tags SET hits = ';' WHERE hits = 1; DELETE FROM orders WHERE user_id = 2", ['tags whole', 'orders by_user']],
])('%s', (sql, reads) => {
  expect(readPlan(sql).reads.map(({ table, isWhole, index }) => `${table} ${isWhole ? 'whole' : index}`)).toEqual(reads);
});

test.each([
  ['SELECT * FROM orders WHERE user_id = ?', BY_USER, 'reads whole table'],
  ['SELECT * FROM orders ORDER BY placed LIMIT 10', BY_TIME, 'sorts whole table'],
  ['DELETE FROM users WHERE id = ?', BY_USER, 'reads whole table'],
  ['SELECT * FROM orders WHERE id = ?', BY_USER, undefined],
])('%s, without %s: %s', (sql, dropped, problem) => {
  const schema = ['PRAGMA foreign_keys = 1', ...SCHEMA];
  const base = readPlan(sql, schema);
  const without = schema.filter((each) => each !== dropped);
  const pair = { base, isSameAccess: true, shape: readSqlShape(sql) };
  expect(findIndexLoss({ ...pair, head: readPlan(sql, without) })?.problem).toBe(problem);
  const renamed = [...without, dropped.replace('by_', 'for_')];
  expect(findIndexLoss({ ...pair, head: readPlan(sql, renamed) })).toBeUndefined();
});

test('two indexes that differ only in a string do not stand in for each other', () => {
  const [byA, byB] = ['a', 'b'].map((key) => `CREATE INDEX by_${key} ON orders (state ->> '${key}')`);
  const sql = "SELECT * FROM orders WHERE state ->> 'a' = ?";
  const base = readPlan(sql, [...TABLES, byA, byB]);
  const head = readPlan(sql, [...TABLES, byB]);
  expect(findIndexLoss({ base, head, isSameAccess: true, shape: readSqlShape(sql) })?.index.name).toBe('by_a');
});

test('a plan has no values', () => {
  expect(JSON.stringify(readPlan('SELECT * FROM orders WHERE id = 4711'))).not.toMatch(/'open'|4711/);
});

test.each([
  ['SELECT * FROM temporary', SCHEMA, 'a copy of the schema lacks something'],
  ['SELECT * FROM tags', undefined, 'could not be read'],
  ['SELECT * FROM tags', [...TABLES, 'CREATE INDEX odd ON tags (hits) WITH A NEWER SYNTAX'], 'could not be copied'],
])('%s is left unread, with a reason', (sql, schema, reason) => {
  expect(readSqlitePlan({ sql, schema })).toMatchObject({ kind: 'unread', reason: expect.stringContaining(reason) });
});
