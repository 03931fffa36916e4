import { expect, test } from 'vitest';
import { shortenStatement, WholeStatements } from './statement-names.ts';

const list = (item: (at: number) => string, separator = ', '): string =>
  Array.from({ length: 30 }, (_, at) => item(at)).join(separator);
const COLUMNS = list((at) => `"orders"."column_${at}"`);

test.each([
  [`SELECT ${COLUMNS} FROM "orders" WHERE "id" = ?`, 'SELECT … FROM "orders" WHERE "id" = ?'],
  [`SELECT extract(year FROM born), (SELECT ? FROM u), ${COLUMNS} FROM t WHERE a`, 'SELECT … FROM t WHERE a'],
  [`SELECT count(*) FROM (SELECT ${COLUMNS} FROM t WHERE a = ?) s`, 'SELECT count(*) FROM (SELECT … FROM t WHERE a = ?) s'],
  [`INSERT INTO t (${COLUMNS}) VALUES (?) RETURNING ${COLUMNS}`, 'INSERT INTO t (…) VALUES (?) RETURNING …'],
  [`UPDATE t SET ${list((at) => `c${at} = ?`)} WHERE id = ?`, 'UPDATE t SET … WHERE id = ?'],
  [`WITH a AS (SELECT ${COLUMNS} FROM u) DELETE FROM t WHERE id = ?`, 'WITH … DELETE FROM t WHERE id = ?'],
])('a list is left out: %#', (whole, shown) => expect(shortenStatement(whole).replace(/ #\w{8}$/, '')).toBe(shown));

test('the table, the condition and a lock stay beside many joins', () => {
  const whole = `SELECT ${COLUMNS} FROM orders ${list((at) => `JOIN t${at} ON a = b`, ' ')} WHERE ${list((at) => `c${at} = ?`, ' AND ')} FOR UPDATE`;
  for (const width of [100, 160, 500]) {
    expect(shortenStatement(whole, width)).toMatch(/^SELECT … FROM orders JOIN .*… WHERE c0 = \? AND .*… FOR UPDATE #\w{8}$/);
    expect(shortenStatement(whole, width).length).toBeLessThanOrEqual(width);
  }
  expect(shortenStatement(shortenStatement(whole), 100).slice(-9)).toBe(shortenStatement(whole).slice(-9));
});

test('keywords that never find their end are cut like any text', () => {
  expect(shortenStatement('update select into x '.repeat(3_000))).toHaveLength(160);
});

test('different statements stay different, and a short one stays as it is', () => {
  const names = Array.from({ length: 12 }, (_, at) => shortenStatement(`SELECT ${COLUMNS}, c${at} FROM orders`));
  expect(new Set(names).size).toBe(12);
  expect(names.map((name) => shortenStatement(name))).toEqual(names);
});

test('beyond a total size, new statements are shortened and earlier ones stay whole', () => {
  const [first = '', second = ''] = ['a', 'b'].map((table) => `SELECT ${COLUMNS} FROM ${table}`);
  const statements = new WholeStatements(1.5 * first.length);
  expect([first, second, first].map((name) => statements.keep(name))).toEqual([first, shortenStatement(second), first]);
});
