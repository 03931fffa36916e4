import { expect, test } from 'vitest';
import { summaryOf } from './sql-summary.ts';

test.each([
  ['select value from registers where key = ?', 'SELECT registers'],
  ['INSERT INTO "order items" (id) VALUES (?) ON CONFLICT DO UPDATE SET n = n + 1', 'INSERT "order items"'],
  ['insert or replace into kv values (1, 2)', 'INSERT kv'],
  ['with recent as (select * from orders) select * from recent join customers using (id)', 'SELECT orders recent customers'],
  ['create table if not exists kv (key text)', 'CREATE kv'],
  ['update a set n = 1; delete from b', 'UPDATE a; DELETE b'],
  ['select 1 from (select 2)', 'SELECT'],
  ['vacuum', 'unknown'],
])('%s', (sql, summary) => {
  expect(summaryOf(sql)).toBe(summary);
});
