import { expect, test } from 'vitest';
import type { MatrixRow, Weakness } from '../../../result/documents/resilience.ts';
import { groupWeaknesses } from './weakness-groups.ts';

const weak = (kind: string, harm: Weakness['harm'], more: Partial<Weakness> = {}) => ({
  kind,
  harm,
  remedy: kind,
  sentence: kind,
  isAccepted: false,
  ...more,
});
const row = (subject: string, run: string, ...weaknesses: object[]) => ({ subject, runs: [run], weaknesses }) as MatrixRow;
const group = (...rows: MatrixRow[]) =>
  groupWeaknesses({ rows }).map((each) => `${each.rows[0]?.subject}: ${each.all.map(({ kind }) => kind).join()}`);

test('findings are ranked by harm, then by their operations, and accepted ones come last', () => {
  const hangs = (operation: string) => weak('hangs', 'wider-outage', { operation });
  expect(
    group(
      row('a', '1', weak('wrong-results', 'wrong-data', { isAccepted: true }), weak('leaks', 'waste'), hangs('x')),
      row('b', '2', hangs('x'), hangs('y'), weak('dies', 'lasting-outage')),
    ),
  ).toEqual(['b: dies', 'b: hangs,hangs', 'a: hangs', 'a: leaks', 'a: wrong-results']);
});

test('one cause is one finding', () => {
  const dies = weak('dies', 'lasting-outage');
  expect(group(row('a', '1', dies), row('b', '1', dies), row('a', '2', dies))).toEqual(['a: dies,dies,dies']);
  const locked = ['spreads', 'hangs'].map((kind) => weak(kind, 'wider-outage', { remedy: 'lock_timeout' }));
  const repeated = ['wrong-results', 'repeats-writes'].map((kind) => weak(kind, 'wrong-data'));
  expect(group(row('a', '1', ...locked), row('a', '2', ...repeated))).toEqual([
    'a: repeats-writes,wrong-results',
    'a: spreads,hangs',
  ]);
});
