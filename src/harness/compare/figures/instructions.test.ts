import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { renderComparison } from '../../report/text/comparison/comparison-text.ts';
import { renderTrends } from '../../report/text/comparison/trends-text.ts';
import type { Environment } from '../../result/schema.ts';
import { trendsSchema } from '../../result/documents/trends.ts';
import { compareRuns } from '../recorded/compare.ts';
import { judgeInstructions } from './instructions.ts';
import { emptyRun, normal, recorded } from '../testing/recordings.ts';
import { trendsOf } from '../trends/trends.ts';
import { checked } from '../testing/documents.ts';

test.each([
  ['same', [1_000], [1_004]],
  ['undecided', [1_000], [1_500]],
  ['more', [1_000, 1_100, 900], [1_010, 1_111, 909]],
  ['fewer', [1_000, 1_000, 1_000], [990, 990, 991]],
  ['undecided', [1_000, 1_000, 1_000], [1_010, 1_040, 1_020]],
  ['more', [1_000, 1_000, 1_000], [2_010, 2_040, 2_020]],
])('%s: %j and %j', (verdict, base, head) => {
  expect(judgeInstructions(base, head).verdict).toBe(verdict);
});

test.each([0.005, 0.02, 0.3])('counts that scatter by %d are seldom called more', (scatter) => {
  const random = new Random(1);
  const counts = () => [1, 2, 3].map(() => 1_000 * Math.exp(scatter * normal(random)));
  const verdicts = Array.from({ length: 10_000 }, () => judgeInstructions(counts(), counts()).verdict);
  expect(verdicts.filter((verdict) => verdict === 'more').length).toBeLessThan(60);
});

describe('recorded counts', () => {
  let day = 0;
  const run = (count: number | undefined, environment: Partial<Environment> = {}) =>
    emptyRun({
      id: `result-${++day}`,
      startedAt: new Date(day * 86_400_000).toISOString(),
      environment: { ...emptyRun().environment, ...environment },
      microbenchmarks: [
        recorded(new Random(day), 'a/b', 100, count === undefined ? {} : { instructions: [count, count, count] }),
      ],
    });
  const TEXT = { colour: false, width: 160 };

  test('fail a comparison with 1 % more, also on another processor', () => {
    const { exit } = checked(compareRuns(run(1_000), run(1_010, { cpuModel: 'another' })));
    expect(exit).toEqual({ code: 94, reasons: ['a/b: 1000 instructions per operation became 1010'] });
    expect(compareRuns(run(1_000), run(1_002)).exit.code).toBe(0);
  });

  test.each([{ nodeVersion: 'v1.2.3' }, { architecture: 'riscv64' }])('are not judged across %j, and that is said', (other) => {
    const comparison = compareRuns(run(1_000), run(2_000, other));
    expect([comparison.exit.code, comparison.counts[0]?.verdict]).toEqual([0, 'undecided']);
    expect(renderComparison(comparison, TEXT)).toMatch(new RegExp(`a/b: counted on .*, and on .*${Object.values(other)[0]}`));
  });

  test('of one side only are named', () => {
    expect(compareRuns(run(1_000), run(undefined)).onlyInBase).toEqual(['a/b instructions']);
  });

  test('are one series across machines, in which small steps add up; another Node begins a new one', () => {
    const runs = [run(1_000), run(1_003, { cpuModel: 'another' }), run(1_006), run(1_006), run(5_000, { nodeVersion: 'v1.2.3' })];
    const trends = trendsSchema.parse(trendsOf(runs, { refused: [], metric: 'instructions' }));
    expect(trends.series.map(({ points, changes }) => [points.length, changes?.map(({ at }) => at)])).toEqual([
      [4, [2]],
      [1, []],
    ]);
    const text = renderTrends(trends, TEXT);
    expect(text).toContain('4 results with counted instructions');
    expect(text).toContain(`a/b instructions: 1000 → 1006 (x1.006) from ${runs[2]?.id}`);
  });
});
