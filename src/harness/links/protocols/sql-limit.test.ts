import { expect, test } from 'vitest';
import { readNumbers } from './mysql/parameters.ts';
import { NO_LIMIT, readSqlLimit } from './sql-limit.ts';

test.each([
  ['SELECT a FROM t', [], undefined],
  ['SELECT a FROM t LIMIT 10 OFFSET 500 FOR UPDATE', [], 10],
  ['SELECT a FROM t LIMIT 500, 10', [], 10],
  ['SELECT a FROM t FETCH FIRST 7 ROWS ONLY', [], 7],
  ['SELECT a FROM (SELECT a FROM t LIMIT 90) s LIMIT 1', [], 90],
  ['SELECT a FROM t limit NULL', [], NO_LIMIT],
  ['SELECT a FROM t LIMIT -1', [], NO_LIMIT],
  ['SELECT a FROM t LIMIT 18446744073709551615', [], NO_LIMIT],
  ["SELECT a FROM t WHERE b = 'limit 99?' /* limit 98 */ AND c = ? LIMIT ?, ?", [1, 2, 3], 3],
  ['SELECT a FROM t WHERE b = $1 LIMIT $3 OFFSET $2', [1, 2, null], NO_LIMIT],
  ['SELECT $$ limit 99 $$, "limit 98" FROM t LIMIT 3 -- limit 97', [], 3],
  ['SELECT a FROM t LIMIT $1', [Number.NaN], undefined],
])('the limit of %s with %j is %s', (text, values, limit) =>
  expect(readSqlLimit(text, { isMysql: false }, (at) => values[at])).toBe(limit),
);

test("MySQL's binary parameters are read as numbers", () => {
  const double = Buffer.from(Float64Array.of(25).buffer).toString('latin1');
  const types = ['\xfd\0', '\x06\0', '\x05\0', '\x08\x80', '\x03\0'].join('');
  const packet = `\x02\x01${types}\x03tea${double}${'\xff'.repeat(8)}\x0a\0\0\0`;
  expect(readNumbers(packet, 5, {})).toEqual([Number.NaN, null, 25, 2 ** 64, 10]);
  expect(readNumbers(packet.slice(0, -2), 5, {})).toEqual([]);
});
