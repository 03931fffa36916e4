import { expect, test } from 'vitest';
import { commandWithoutLiterals, nameWithoutLiterals, pathWithoutLiterals, sqlWithoutLiterals } from './literals.ts';

test.each([
  ['SELECT * FROM items WHERE id = $1', 'SELECT * FROM items WHERE id = ?'],
  ["select *\n  from t2 where a = 'it''s -- 5' and b > -1.5e3;", 'select * from t2 where a = ? and b > ?'],
  [
    'SELECT a FROM t WHERE b = %s AND c = %(c)s AND d = :d AND e = @p1',
    'SELECT a FROM t WHERE b = ? AND c = ? AND d = ? AND e = ?',
  ],
  [
    'SELECT "col 1"::text FROM "t1" WHERE id IN (1, 2,3) AND ok = TRUE',
    'SELECT "col 1"::text FROM "t1" WHERE id IN (?) AND ok = ?',
  ],
  ["INSERT INTO t VALUES (1, 'a'), (2, 'b')", 'INSERT INTO t VALUES (?)'],
  ["SELECT $x$ it's $x$, E'a\\'b', 'c:\\' /*traceparent='00-ab'*/ -- why", 'SELECT ?, ?, ?'],
  [
    'SELECT items.id, items.name, items.price_in_cents FROM items',
    'SELECT items.id, items.name, items.price_in_cents FROM items',
  ],
  ["UPDATE users SET password = 'hunter2, and the rest was cu…", 'UPDATE users SET password = ?'],
  ['SELECT a$b$, $T1$ $t1$ x $T1$ /* a /* b */ c */ FROM t', 'SELECT a$b$, ? FROM t'],
  ["CALL f(1_000, .5, 0b101, E'a'\n'\\' b')", 'CALL f(?)'],
  [
    'DELETE FROM t WHERE a IN ($1::uuid, $2::uuid) OR b = ANY(ARRAY[1, NULL])',
    'DELETE FROM t WHERE a IN (?) OR b = ANY(ARRAY[?])',
  ],
  ['INSERT INTO t VALUES (1, now()), (2, now()) RETURNING id', 'INSERT INTO t VALUES (?, now()) RETURNING id'],
  ['INSERT INTO t VALUES (DEFAULT, 1), (2, NULL), (3, ', 'INSERT INTO t VALUES (?)'],
  ['DELETE FROM t WHERE a IN ($1, $2, $', 'DELETE FROM t WHERE a IN (?)'],
  ['RELEASE SAVEPOINT "s1402_x17"', 'RELEASE SAVEPOINT ?'],
  ['SET LOCAL app.tenant TO acme', 'SET LOCAL app.tenant TO ?'],
  ['SET search_path TO acme, "a;b", public', 'SET search_path TO ?'],
  [
    'BEGIN; set local role acme; SET application_name=ada; UPDATE t SET a = b',
    'BEGIN; set local role ?; SET application_name=?; UPDATE t SET a = b',
  ],
  ['SET SESSION AUTHORIZATION ada', 'SET SESSION AUTHORIZATION ?'],
  ['SET sql_mode = ANSI, SESSION time_zone = UTC', 'SET sql_mode = ?, SESSION time_zone = ?'],
  ['SET STATEMENT sql_mode = ANSI FOR SELECT a FROM t WHERE b = c', 'SET STATEMENT sql_mode = ? FOR SELECT a FROM t WHERE b = c'],
  ['SET TRANSACTION ISOLATION LEVEL SERIALIZABLE', 'SET TRANSACTION ISOLATION LEVEL SERIALIZABLE'],
  ['LISTEN"inbox of ada"; UNLISTEN ada; UNLISTEN *', 'LISTEN ?; UNLISTEN ?; UNLISTEN *'],
  ["NOTIFY ada, 'hello'", 'NOTIFY ?'],
])('SQL: %s', (text, bare) => expect(sqlWithoutLiterals(text)).toBe(bare));

test('MySQL has texts in double quotes, and escapes', () => {
  expect(sqlWithoutLiterals("SELECT `a 1` FROM t WHERE b = \"bob\" OR c = 'o\\'neil'", 'mysql')).toBe(
    'SELECT `a 1` FROM t WHERE b = ? OR c = ?',
  );
});

test('MySQL has other comments', () => {
  expect(sqlWithoutLiterals("SELECT a--1 /* /* */ FROM t # it's\nWHERE b = 'c' -- d", 'mariadb')).toBe(
    'SELECT a--? FROM t WHERE b = ?',
  );
});

test('a long statement stays whole, and one beyond the limit still differs from others', () => {
  const name = (terms: number, end: string) => sqlWithoutLiterals(`DELETE FROM t WHERE ${'a = 1 OR '.repeat(terms)}${end}`);
  expect(name(900, 'b = 2')).toBe(`DELETE FROM t WHERE ${'a = ? OR '.repeat(900)}b = ?`);
  expect(name(3_000, 'b = 2')).toHaveLength(16_000);
  expect(name(3_000, 'b = 2')).toBe(name(3_000, "b = 'other'"));
  expect(name(3_000, 'b = 2')).not.toBe(name(3_000, 'c = 2'));
});

test.each([
  ['get user:alice', 'GET user:?'],
  ['SET 8f2a secret', 'SET ?'],
  ['auth pass:word', 'AUTH ?'],
  ['client setname alice', 'CLIENT SETNAME'],
  ['PING', 'PING'],
])('command: %s', (text, bare) => expect(commandWithoutLiterals(text)).toBe(bare));

test.each([
  ['/v2/orders/17/items?key=1', '/v2/orders/{id}/items'],
  ['/oauth2/users/a@b.example/f47ac10b-58cc-4372-a567-0e02b2c3d479', '/oauth2/users/{id}/{id}'],
  ['/getUserById/kXqPzRwvNbTjHsLmYcDfG', '/getUserById/{id}'],
  ['/skus/sku-7', '/skus/{id}'],
])('path: %s', (text, bare) => expect(pathWithoutLiterals(text)).toBe(bare));

test('any other name loses its numbers and ids', () => {
  expect(nameWithoutLiterals('load order 17 of deadbeef01 from s3')).toBe('load order ? of ? from s3');
});
