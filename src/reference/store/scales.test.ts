import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { encodeCommand } from './command.ts';
import { Scales } from './scales.ts';
import { StateMachine } from './state-machine.ts';

let folder: string;
let machine: StateMachine;
let scales: Scales;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-scales-'));
  machine = new StateMachine({ path: join(folder, 'state.db') });
  write(`create table t (a, b); create table kv (k primary key, v); create table triggered (a);
    create trigger x after insert on triggered begin insert into t values (1, 1); end;
    create table parent (id integer primary key); create table child (parent references parent (id) on delete cascade);
    create table lists (key integer, position integer, value integer, primary key (key, position)); create view seen as select a from t`);
  scales = new Scales(join(folder, 'state.db'));
});
afterEach(() => {
  scales.close();
  machine.close();
  rmSync(folder, { recursive: true });
});

function write(sql: string): void {
  const data = encodeCommand({ clientId: '', sequence: 0, oldestPending: 0, sql, params: [] });
  expect(machine.apply([{ index: machine.appliedIndex + 1, data }])).toMatchObject([{ ok: true }]);
}

test.each([
  'insert into t values (?, ?)',
  "insert into t values (1, 'a'), (2, 'b'), (3, 'c')",
  'insert into kv (k, v) values (?, ?) on conflict (k) do update set v = excluded.v',
  'replace into kv values (1, 2)',
  'update kv set v = v || ? where k = ? returning v',
  'delete from kv where k in (?, ?, ?)',
  'update kv set v = v - 5 where k = 3; update kv set v = v + 5 where k = 4',
  'delete from t where rowid = (select min(rowid) from t) returning a',
  'insert into child values (1)',
  'insert into lists (key, position, value) select ?, coalesce(max(position), 0) + 1, ? from lists where key = ?',
  'insert into nowhere values (1)',
])('%s is light', (sql) => {
  expect(scales.weigh(sql)).toBe('light');
});

test.each(['create table u (a)', 'insert into t values (1, 1); create table u (a unique)'])(
  '%s changes how others are weighed, and is heavy if a view may need it',
  (sql) => {
    expect(scales.weigh(sql)).toBe('heavy');
    write('drop view seen');
    scales.forget();
    expect(scales.weigh(sql)).toBe('schema');
  },
);

test.each([
  'create index i on t (a)',
  'drop table t',
  'alter table t add column c default 5',
  'create view w as select a from t',
  'create trigger y after delete on kv begin select 1; end',
  'create table u as select a from t',
  'create table u (a, b as (a + a))',
  'create table u (a); insert into t values (1, 1)',
])('%s is heavy even without views', (sql) => {
  write('drop view seen');
  scales.forget();
  expect(scales.weigh(sql)).toBe('heavy');
});

test.each([
  'update t set a = (select count(*) from t x, t y)',
  'update t set a = 1 from t x, t y',
  'replace into t select * from t',
  'insert into t select max(a, 1), b from t',
  'insert into t select max(position), 1 from lists where key = 1 and value = 2',
  'update t set a = a + 1 where b < 5',
  'delete from t',
  'insert into t values (1, 1); drop view seen',
  'insert into t select * from t',
  'insert into t select max(a), 1 from t group by b',
  'insert into t select max(x.a), 1 from t x, t y',
  'insert into t select value, 1 from json_each(?)',
  'insert into triggered values (1)',
  'delete from parent',
  'delete from t where a in (select a from seen)',
  'insert into t values (instr(?, ?), 1)',
  'update t set a = printf(?, b)',
  'insert into t values (1, 1); insert into t select * from t',
  'create table u as select x.a from t x, t y',
  'create table u (a); insert into u select count(*) from t x, t y',
  'create trigger y after delete on kv begin insert into t select * from t; end; delete from kv',
  'drop table kv; create table if not exists kv as select x.a from t x, t y',
])('%s is heavy', (sql) => {
  expect(scales.weigh(sql)).toBe('heavy');
});

test('a write is weighed again when the schema has changed, and once for all numbers and texts', () => {
  expect(scales.weigh("insert into t values (1, 'a')")).toBe('light');
  write('create trigger y after insert on t begin insert into kv select a, b from t; end');
  expect(scales.weigh("insert into t values (2, 'it''s')")).toBe('light');
  scales.forget();
  expect(scales.weigh("insert into t values (2, 'it''s')")).toBe('heavy');
});

test.each([
  ["insert into t /*='*/ @ /*'*/", 'values (1, 1)', 'select * from t'],
  ["insert into t --='\n @ --'", 'values (1, 1)', 'select * from t'],
  ["insert into '@' (a) values (1)", 't', 'triggered'],
  ['insert into "@" (a) values (1)', 't', 'triggered'],
  ['insert into t select * from t order by +@', '9', '1'],
  ['insert into t values (1, @ and (select count(*) from t x, t y))', '0', '1'],
])('%j is light with %s, and then still heavy with %s', (sql, light, heavy) => {
  expect(scales.weigh(sql.replace('@', light))).toBe('light');
  expect(scales.weigh(sql.replace('@', heavy))).toBe('heavy');
});

test('the steps of all statements and rows count together', () => {
  const insert = (rows: number) => `insert into t values (1, 2)${', (1, 2)'.repeat(rows)}`;
  expect([50, 1_000, 10_000].map((rows) => scales.weigh(insert(rows)))).toEqual(['light', 'heavy', 'heavy']);
  const doubling = 'update kv set v = v || v where k = 1;';
  expect([10, 1_000].map((count) => scales.weigh(doubling.repeat(count)))).toEqual(['light', 'heavy']);
});

test.each([
  'create table u (a, b check (instr(a, b)))',
  'create table u (a, b, c as (replace(a, b, a)) stored)',
  "create table u (a, b, c default (printf('%.*c', 16000000, 'x')))",
  'create table u (a, b); create index i on u (a like b)',
  'create table u (a unique, b); create table w (a references u (a) on delete cascade)',
])('work that is hidden in the schema counts: %s', (schema) => {
  write(schema);
  scales.forget();
  expect(scales.weigh('replace into u (a, b) values (?, ?)')).toBe('heavy');
});

test('a value that decides whether an index can be used is weighed for itself', () => {
  write('create unique index i on t (a) where b = 1');
  scales.forget();
  expect([1, 2].map((b) => scales.weigh(`delete from t where a = 5 and b = ${b}`))).toEqual(['light', 'heavy']);
});

test('statements whose compiling would never end are not compiled', () => {
  const levels = (count: number, define: (level: number) => string) => Array.from({ length: count }, (_, at) => define(at + 1));
  write(
    `create view v0 as select a from t; ${levels(40, (n) => `create view v${n} as select a + a a from v${n - 1}`).join(';')}`,
  );
  write('create table u (a); create table w (a)');
  write('create trigger y after insert on u begin insert into w values (1); end');
  // The order matters, because a new trigger is compiled with the tables as they are then.
  write('drop table w; create view w as select a from v40');
  scales.forget();
  const bombs = [
    'insert into t select a, 1 from "V40"',
    'insert into u values (1)',
    `with c0 as (select a from t), ${levels(40, (n) => `c${n} as (select a + a a from c${n - 1})`).join()} delete from c40`,
    `insert into t select a, 1 from ${'(select a + a a from '.repeat(40)}t${')'.repeat(40)}`,
  ];
  expect(bombs.map((sql) => scales.weigh(sql))).toEqual(bombs.map(() => 'heavy'));
});
