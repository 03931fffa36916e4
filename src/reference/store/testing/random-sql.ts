// Random writes on a few small tables. Many are wrong, or touch what the rules are about.

import type { Random } from '../../../runtime/random.ts';

export function randomSql(random: Random): string {
  const table = random.pick(['t0', 't1', 't2', 'w']);
  const value = () =>
    random.pick([String(random.integer(-3, 30)), `'${random.integer(0, 9)}x'`, 'null', '0.5', "x'00ff'", '9223372036854775807']);
  const column = () => random.pick(['a', 'b']);
  const statement = () =>
    random.pick<() => string>([
      () => `insert into ${table} values (${value()}, ${value()})`,
      () => `insert into ${table} values (${value()}, ${value()}) on conflict do update set b = b || 'u' returning *`,
      () =>
        `insert or ${random.pick(['ignore', 'replace', 'abort', 'fail'])} into ${table} values (${value()}, 1), (${value()}, 2)`,
      () => `insert into ${table} select b, a from ${random.pick(['t0', 't1', 'w', 'v'])} where a > ${value()} limit 20`,
      () => `update ${table} set a = ${value()}, b = b + 1 where b ${random.pick(['<', '>', '='])} ${value()}`,
      () => `delete from ${table} where a ${random.pick(['<', '='])} ${value()} returning rowid`,
      () =>
        `create table ${random.chance(0.5) ? 'if not exists ' : ''}${table} (a ${random.pick(['', 'unique', 'integer primary key', 'not null'])}, b)`,
      () => 'create table w (a primary key, b) without rowid',
      () => `drop table ${table}`,
      () =>
        `alter table ${table} add column c${random.integer(0, 2)} default ${random.pick(['7', '(random())', 'current_time'])}`,
      () => `create index i${random.integer(0, 2)} on ${table} (b)`,
      () =>
        `create trigger r after insert on ${table} begin insert into t2 values (new.a, ${random.pick(['1', 'random()'])}); end`,
      () => `create view v as select a, b from ${table}`,
      () =>
        random.pick([
          'drop view v',
          'drop trigger r',
          'drop index i0',
          'nonsense',
          '',
          'begin',
          'select (',
          'select count(*) from t0',
        ]),
      () => `insert into ${table} values (random(), changes())`,
      () => `analyze ${table}`,
      () =>
        `insert into ${table} (a) select x.b from t0 x join ${random.pick(['t1', 'w'])} y on x.${column()} = y.${column()} limit 50`,
      () => `insert or replace into ${table} (rowid, a, b) values (${value()}, 1, 2), (null, ${value()}, 3), (${value()}, 1, 4)`,
      () => `insert into t2 (b) select a from ${table} where a > ${value()} and b < ${value()} limit 30`,
      () => `update ${table} set a = (select max(b) from t1 where a = ${table}.b) where b > ${value()} returning a, b`,
      () =>
        `create table t1 (a integer primary key autoincrement, b ${random.pick(['', 'unique on conflict replace', 'references t0 (a) on delete cascade'])})`,
      () => `create trigger r${random.integer(0, 2)} after ${random.pick(['insert', 'delete', 'update of a'])} on ${table}
        begin ${random.pick(['delete from t1 where b = old.a', 'insert into t1 (b) values (new.b)', 'update t0 set b = 1 where a = 3'])}; end`,
      () => `drop index i${random.integer(0, 2)}`,
      () => `create ${random.pick(['', 'unique '])}index i${random.integer(0, 2)} on ${table} (${column()}, ${column()})`,
      () => `alter table ${table} rename to ${random.pick(['t0', 't1', 't2'])}`,
      () => `update sqlite_stat1 set stat = '1 1'`,
      () => `delete from sqlite_sequence`,
      () => `update ${table} set rowid = ${value()} where a = ${value()}`,
      () => `insert into ${table} (a, b) select name, sql from sqlite_master limit ${random.integer(1, 6)}`,
      () => random.pick(['create table pragma_p (a, b)', 'drop table pragma_p', 'analyze', `reindex ${table}`]),
    ])();
  return Array.from({ length: random.pick([1, 1, 1, 2, 3]) }, statement).join('; ');
}
