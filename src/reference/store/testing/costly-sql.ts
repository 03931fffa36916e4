// Random writes on large tables. They are built from parts that may each multiply the work, so that few of them look costly.

import type { Random } from '../../../runtime/random.ts';

const TABLES = ['plain', 'keyed', 'clustered', 'counted', 'parent', 'child', 'fired'];

/** Creates the tables, each with the columns `a` and `b`, and with `rows` rows. */
export function costlySchema(rows: number): string {
  const fill = (table: string) => `insert into ${table} select n, n % 50 + 1 from numbers`;
  return `
    create table plain (a, b); create table keyed (a primary key, b); create index keyed_b on keyed (b, a);
    create table clustered (a, b, primary key (b, a)) without rowid;
    create table counted (a integer primary key autoincrement, b); create unique index counted_b on counted (b) where a = 3;
    create table parent (a integer primary key, b); create table child (a, b references parent (a) on delete cascade);
    create table fired (a integer primary key, b); create view seen as select a, b from plain;
    create table numbers as with recursive r (n) as (select 1 union all select n + 1 from r where n < ${rows}) select n from r;
    ${TABLES.map(fill).join(';')};
    create trigger fire after update on fired begin update plain set b = b + 1; end`;
}

export function costlySql(random: Random): string {
  const choose = (...choices: (() => string)[]): string => random.pick(choices)();
  const some = (most: number, make: () => string): string[] => Array.from({ length: random.integer(1, most) }, make);
  const table = (): string => random.pick(TABLES);
  const column = (): string => random.pick(['a', 'b']);
  const number = (): string => String(random.integer(1, 5));
  const rows = (): string => `values ${some(random.pick([1, 3, 60]), () => `(${number()}, ${number()})`).join()}`;
  const aggregate = (): string => `${random.pick(['max', 'min', 'count', 'sum'])}(${column()})`;
  const source = (): string =>
    choose(
      table,
      table,
      table,
      () => 'seen',
      () => `${table()}, (${rows()})`,
    );
  const test = (): string =>
    choose(
      () => `a = ${number()}`,
      () => `b = ${number()}`,
      () => `a = ${number()} and b = ${number()}`,
      () => `${column()} ${random.pick(['>', '<>', 'is not'])} ${number()}`,
      () => `${column()} + 0 = -${number()}`,
      () => `${column()} in (${some(40, number).join()})`,
      () => `${test()} ${random.pick(['and', 'or'])} ${test()}`,
      () => `a = (select ${aggregate()} from ${source()}${where()})`,
    );
  const where = (): string => (random.chance(0.8) ? ` where ${test()}` : '');
  const value = (): string =>
    choose(
      number,
      column,
      aggregate,
      () => `max(${column()}, ${number()})`,
      () => 'b || b',
    );
  const select = (): string =>
    choose(
      () =>
        `select ${value()}, ${value()} from ${source()}${where()}${random.pick(['', '', ' group by b', ' limit 1', ' order by b limit 1'])}`,
      () => `select ${aggregate()}, 1 from ${table()}${where()}`,
      () => `select x.column1, y.column2 from (${rows()}) x, (${rows()}) y where true`,
      rows,
    );
  const statement = (): string =>
    choose(
      () => `${random.pick(['replace', 'insert or replace', 'insert or ignore'])} into ${table()} ${select()}`,
      () => `insert into ${table()} ${rows()} on conflict do update set b = ${number()}`,
      () => `update or ignore ${table()} set ${column()} = ${choose(number, () => 'b + 1')}${where()}`,
      () => `delete from ${table()}${where()}`,
    ) + random.pick(['', '', ' returning a']);
  if (random.chance(0.1)) return `${statement()};`.repeat(random.integer(2, 60));
  return some(2, statement).join(';');
}
