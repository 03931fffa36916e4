import { expect, test } from 'vitest';
import { shortenStatement } from '../../../telemetry/statement-names.ts';
import type { RouteCalls } from '../../result/parts/calls.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { findCountCauses } from './count-rule.ts';
import { growthOf } from './grown-parts.ts';

const select = (last: string): string => `SELECT ${'items.some_column, '.repeat(12)}${last} FROM items WHERE id = ?`;
const OLD_SELECT = 'SELECT ... FROM items WHERE id = ?';
const UPDATE = `UPDATE items SET ${'some_column = ?, '.repeat(12)}a = ? WHERE id = ?`;

function routeOf(counts: Record<string, number>): RouteCalls {
  const exactly = (count: number) => ({ min: count, median: count, max: count });
  const common = { from: 'api', to: 'db', protocol: '', kind: 'statement', responseBytes: exactly(0) } as const;
  const byName = Object.entries(counts).map(([name, count]) => ({ ...common, name, calls: exactly(count) }));
  return { load: '', name: '', requests: 3, calls: exactly(0), byName, example: { durationMs: 0, calls: [] } };
}

test("an older result's names are no new or removed statements", () => {
  const older = routeOf({ [OLD_SELECT]: 9, [`${UPDATE.slice(0, 159)}…`]: 4, 'EVALSHA ?': 3, 'EVAL ?': 1, 'FCALL ?': 2 });
  const newer = routeOf({ [select('a')]: 4, [select('b')]: 5, [UPDATE]: 4, 'EVAL 0a1b2c3d': 4, 'FCALL take': 2, 'TABLE t': 6 });
  expect(findCountCauses(older, newer, 'statements')).toMatchObject([{ name: 'TABLE t', base: 0, head: 6 }]);
  expect(findCountCauses(older, newer, 'statements', -1)).toEqual([]);
  expect(findCountCauses(newer, older, 'statements')).toEqual([]);
});

test('two new results keep their statements apart, also if one has shortened them', () => {
  const [base, head] = [routeOf({ [select('a')]: 5 }), routeOf({ [shortenStatement(select('a'))]: 5, [select('b')]: 5 })];
  expect(findCountCauses(base, head, 'statements')).toMatchObject([{ name: select('b'), base: 0, head: 5 }]);
});

test("a statement's time grows from that of its older name", () => {
  const resultOf = (responseMs: number, ...names: string[]) => {
    const common = { kind: 'statement', service: 'api', share: 1 / names.length };
    const shares = names.map((name) => ({ ...common, name, part: `api: ${shortenStatement(name)}` }));
    return { traces: { criticalPaths: [{ load: '', phase: 'baseline', bucket: 'p50', responseMs, shares }] } } as ScenarioResult;
  };
  expect(growthOf(resultOf(10, OLD_SELECT), resultOf(30, select('a'), select('b')), 1)).toMatchObject([
    { parts: [{ part: `api: ${OLD_SELECT}`, baseMs: 10, headMs: 30 }] },
  ]);
});
