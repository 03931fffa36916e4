import { expect, test } from 'vitest';
import { splitStatements } from './split-statements.ts';
import { readSqlShape } from './sql-shape.ts';

test.each([
  ['SELECT a FROM t', true],
  ['WITH x AS (SELECT a FROM t) DELETE FROM u WHERE id IN (SELECT a FROM x)', true],
  ['INSERT INTO t SELECT a FROM u', true],
  ['SET LOCAL a = ?; SELECT a FROM t', true],
  ['INSERT INTO t (a) VALUES (?)', false],
  ['SELECT extract(year FROM now())', false],
  ['SELECT relname FROM pg_class', false],
  ['EXPLAIN ANALYZE DELETE FROM t', false],
  ['COMMIT', false],
])('whether %s looks for rows', (sql, findsRows) => expect(readSqlShape(sql).findsRows).toBe(findsRows));

test.each([
  ['SELECT a FROM t WHERE a = ? AND b > -? AND c LIKE ?', ['t.a equality', 't.b range', 't.c pattern']],
  ['SELECT a FROM "T" U0 WHERE UPPER(U0."Name"::text) = UPPER(?) AND U0.live', ['T.Name equality upper', 'T.live flag']],
  ['SELECT a FROM t WHERE made::date = ?::date AND gone IS NULL', ['t.made equality cast', 't.gone flag']],
  ['SELECT a FROM s.t x JOIN `u` ON x.id = u.t_id AND u.a IN (?) WHERE b = ANY(?)', ['u.a equality', 'undefined.b equality']],
  ['UPDATE t SET a = ? WHERE b BETWEEN ? AND ?', ['t.b range']],
  [
    'SELECT a FROM t WHERE a = ? AND (b = ? OR (c = ? AND d = ?))',
    ['t.a equality', 't.b equality 0', 't.c equality 1', 't.d equality 1'],
  ],
])('the conditions of %s', (sql, expected) => {
  const { conditions } = readSqlShape(sql);
  const describe = ({ table, column, operator, through, branch }) =>
    `${table}.${column} ${operator} ${through ?? branch?.at ?? ''}`.trim();
  expect(conditions.map(describe)).toEqual(expected);
});

test('the access leaves out the columns, and the selection also the order and the limit', () => {
  expect(readSqlShape('SELECT a, f(b, c) FROM t WHERE a = ? ORDER BY b DESC, c LIMIT ? OFFSET ? FOR UPDATE')).toMatchObject({
    access: 'from t where a = ? order by b desc , c limit ? offset ? for update',
    selection: 'from t where a = ? for update',
    order: [{ column: 'b' }, { column: 'c' }],
    limits: 1,
  });
});

test('a text is split only at the semicolons between its statements', () => {
  const text = "BEGIN; SELECT ';' FROM a /* ; */; DELETE FROM b WHERE c = $$;$$ -- ;\n; COMMIT";
  expect(splitStatements(text, { isMysql: false, hasBackslashEscapes: false }).map(({ name }) => name)).toEqual([
    'SELECT ? FROM a',
    'DELETE FROM b WHERE c = ?',
  ]);
});
