import { expect, test } from 'vitest';
import { nameTable } from './name-table.ts';

const CLASS = 'org.openjdk.jmh.samples.JMHSample_01_HelloWorld.';

test.each([
  [['greet/thrpt ops/s'], `${CLASS}greet/thrpt ops/s`],
  [['greet/thrpt ops/s', 'greet/thrpt ops/min'], 'thrpt ops/min'],
])('the long names %j stay readable', (names, shown) => {
  const rows = [['', 'BASE'], ...names.map((name) => [CLASS + name, '9.1/s'.padEnd(40, '.')])];
  expect(nameTable(rows, { align: 'lr', indent: 0, width: 80 }).flat()).toContainEqual(expect.stringContaining(shown));
});
