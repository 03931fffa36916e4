// Writes at the edges of the rules, in order. Each release has answered them; see rules.test.ts.
// Whoever adds a write here records the answers again; see node/testdata/README.md.

import type { Command } from '../command.ts';

const LARGEST = '9223372036854775807';
const numbers = (count: number, row: (at: number) => string) => Array.from({ length: count }, (_, at) => `(${row(at)})`).join();
/** The ids of the copied rows tell which index the planner chose. */
const COPY = 'insert into copied (c) select c from planned where a = 1 and b between 0 and 3';

const SQL = [
  "create table orders (id integer primary key, item text); insert into orders values (1, 'tea'), (2, 'milk')",
  "create index by_item on orders (item); insert into orders values (3, 'bread'); analyze orders",
  "insert into orders values (4, 'salt'); analyze",
  "insert into orders values (1, 'again')",
  "insert into orders values (5, 'half'); insert into missing values (1)",

  `create table planned (a, b, c); insert into planned values ${numbers(80, (at) => `1, ${79 - at}, ${at}`)}`,
  'create index by_a on planned (a); create index by_b on planned (b); create table copied (id integer primary key, c)',
  COPY,
  'analyze planned',
  COPY,
  'create table statistics as select * from sqlite_stat1',
  "insert into orders values (6, 'rice'); delete from sqlite_stat1 where tbl = 'orders'",

  "create table notes (text); insert into notes values ('a'), ('b')",
  "update notes set rowid = 10, text = 'moved' where text = 'a'",
  `update notes set rowid = ${LARGEST} where text = 'b'`,
  `insert into orders values (${LARGEST}, 'last')`,
  `insert into orders values (7, 'oil'), (${LARGEST}, 'last') returning id`,
  `update orders set id = ${LARGEST} where id = 1`,
  'create table brief (id integer primary key, v unique on conflict replace)',
  `insert into brief values (${LARGEST}, 1), (5, 1)`,
  'create table counted (id integer primary key autoincrement, v unique on conflict replace)',
  `insert into counted values (${LARGEST}, 1), (5, 1)`,
  "insert into counted (v) values ('next')",
  'update sqlite_sequence set seq = 50',
  'create trigger renumber after insert on brief begin update notes set rowid = rowid + 100; end',
  'insert into brief values (6, 6)',

  `insert into notes values ('wide' || length(zeroblob(${15 << 20}) || '')) returning 1, 2, 3, 4, 5, 6, 7, 8`,
  `insert into notes values (length(zeroblob(${(16 << 20) + 1})))`,
  `insert into notes values ('large') returning zeroblob(${(4 << 20) - (64 << 10) - 15})`,
  `insert into notes values ('many'); select 1 from planned x, planned y, planned z limit 100001`,

  "create table Pragma_notes (v); insert into Pragma_notes values ('kept')",
  'create table after_pragma (v)',
  'create table definitions as select rowid as position, type, name, sql from sqlite_master',
  'insert into notes select count(*) from sqlite_master',
  "create view broken as select * from nowhere; insert into notes values ('view')",
  'create table _windtunnel_mine (v)',
  'create table child (v references _windtunnel_sessions (id))',
  'insert into notes select client from _windtunnel_sessions',
  'insert into notes select rootpage from sqlite_master',
  'insert into notes select name from dbstat',
  "insert into notes select name from pragma_table_info('orders')",

  'insert into notes values (random())',
  "insert into notes values (datetime('now'))",
  'insert into notes values (changes())',
  'insert into notes values (pow(2, 0.5))',
  'insert into notes values (sqlite_version())',
  "insert into notes values (load_extension('x'))",
  "insert into notes values (json_object('a', 1 / 3.0)), (printf('%.3f', sqrt(2))), (0.1 + 0.2 || '')",
  'create table stamped (at default current_timestamp)',
  'create trigger lucky after insert on notes begin select random(); end',
  'with recursive c(x) as (select 1 union all select x + 1 from c limit 3) insert into notes select x from c',
  'create temp table scratch (v)',
  'create virtual table words using fts5 (v)',
  "insert into notes values ('pragma'); pragma foreign_keys = off",
  "insert into notes values ('plan'); explain select 1",
  "insert or fail into notes values ('fail')",
  'create table late (v references orders deferrable initially deferred)',
  "begin; insert into notes values ('begun')",
  'insert into notes values (:name)',
  'insert into notes values (?)',
  'create table lines (id references orders on delete cascade); insert into lines values (1), (2); delete from orders where id = 2',
  'insert into lines values (99)',
  'create table gone (v); create index gone_v on gone (v); drop table gone',
];

/** A write without a session. */
export const plain = (sql: string): Command => ({ clientId: '', sequence: 0, oldestPending: 0, sql, params: [] });

const inSession = (clientId: string, sequence: number, oldestPending: number): Command => ({
  clientId,
  sequence,
  oldestPending,
  sql: 'insert into notes values (? / 2) returning rowid',
  params: [sequence],
});

/** With room for two sessions, the third client evicts the first. */
export const EDGE_WRITES: readonly Command[] = [
  ...SQL.map(plain),
  inSession('first', 1, 1),
  inSession('first', 1, 1),
  inSession('second', 1, 1),
  inSession('second', 3, 2),
  inSession('second', 1, 1),
  inSession('second', 1_025, 2),
  inSession('second', 1_026, 2),
  inSession('third', 1, 1),
  inSession('first', 2, 2),
  inSession('first', 1, 1),
];

export const EDGE_SESSIONS = 2;
