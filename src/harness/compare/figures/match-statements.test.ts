import { expect, test } from 'vitest';
import { shortenStatement } from '../../../telemetry/statement-names.ts';
import type { RouteCalls } from '../../result/parts/calls.ts';
import { findCountCauses } from './count-rule.ts';

const select = (last: string): string => `SELECT ${'items.some_column, '.repeat(12)}${last} FROM items WHERE id = ?`;

function routeOf(counts: Record<string, number>): RouteCalls {
  const exactly = (count: number) => ({ min: count, median: count, max: count });
  const common = { from: 'api', to: 'db', protocol: '', kind: 'statement', responseBytes: exactly(0) } as const;
  const byName = Object.entries(counts).map(([name, count]) => ({ ...common, name, calls: exactly(count) }));
  return { load: '', name: '', requests: 3, calls: exactly(0), byName, example: { durationMs: 0, calls: [] } };
}

test('two results keep their statements apart, also if one has shortened them', () => {
  const [base, head] = [routeOf({ [select('a')]: 5 }), routeOf({ [shortenStatement(select('a'))]: 5, [select('b')]: 5 })];
  expect(findCountCauses(base, head, 'statements')).toMatchObject([{ name: select('b'), base: 0, head: 5 }]);
});
