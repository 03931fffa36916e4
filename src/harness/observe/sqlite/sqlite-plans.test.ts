import { expect, test } from 'vitest';
import { SqlitePlans } from './sqlite-plans.ts';

test('a statement keeps its plan if a later run of it fails', () => {
  const plans = new SqlitePlans();
  const sql = 'UPDATE t SET v = ? WHERE id = ?';
  plans.take('all');
  plans.add(sql, { sql, schema: ['CREATE TABLE t (id int PRIMARY KEY, v int)'] });
  plans.add(sql, { sql, schema: undefined });
  expect(plans.take('all')).toMatchObject([{ reading: { kind: 'read' } }]);
});
