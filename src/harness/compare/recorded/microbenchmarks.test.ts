import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { SizedResult } from '../../result/parts/sized-benchmarks.ts';
import type { Microbenchmark, Run } from '../../result/schema.ts';
import { sampleSized } from '../../result/testing/sample-sized.ts';
import { emptyRun, recorded } from '../testing/recordings.ts';
import { trendsOf } from '../trends/trends.ts';
import { compareRuns } from './compare.ts';
import { asJson } from '../testing/documents.ts';

const runOf = (benchmark: Microbenchmark, id = 'a'): Run => emptyRun({ id, microbenchmarks: [benchmark] });
const timed = (more: Partial<Microbenchmark>): Run => runOf(recorded(new Random(1), 's/a', 1_000, more));

function sized(changes: Partial<SizedResult>, id?: string): Run {
  return runOf({ id: 's/a', status: 'ok', samples: 0, operationsPerSample: 0, sized: sampleSized(changes) }, id);
}

function compare(base: Run, head: Run): string[] {
  return asJson(compareRuns(base, head)).measurements.map(({ metric, verdict }) => `${metric}: ${verdict}`);
}

test('quiet times are compared with each other, and never with the median of an older result', () => {
  const slow = timed({ quietTimes: [9_000, 8_000, 8_100] });
  expect(compare(timed({ quietTimes: [900, 910, 1_500] }), slow)).toEqual(['median: same', 'quiet time: slower']);
  expect(compare(timed({}), slow)).toEqual(['median: same']);
});

test('compare shows the figures of a sized benchmark that are above their noise', () => {
  expect(compare(sized({}), sized({ cpuNanoseconds: [1_000, 9_000], growth: 9, leakBytes: 900 }))).toEqual([
    'CPU time: slower',
    'growth: slower',
    'memory: same',
    'leak: slower',
  ]);
  expect(compare(sized({ stallMs: 90 }), sized({}))).toContain('stall: faster');
});

test('figures at other sizes are not compared, and begin new series', () => {
  const runs = [sized({ stallMs: 20 }, 'a'), sized({}, 'b'), sized({ sizes: [10, 20] }, 'c')] as const;
  expect(compare(runs[1], runs[2])).toEqual(['CPU time: incomparable', 'growth: incomparable', 'memory: incomparable']);
  const { series } = trendsOf(runs, { refused: [], metric: 'stall' });
  expect(series.map(({ metric, points }) => [metric, points.map(({ value }) => value)])).toEqual([
    ['s/a stall', [20, 0]],
    ['s/a stall', [0]],
  ]);
});

test('history keeps the series of the median beside that of the quiet time', () => {
  const { series } = trendsOf([timed({ quietTimes: [950, 900] })], { refused: [] });
  expect(series.map(({ metric }) => metric)).toEqual(['s/a median', 's/a quiet time']);
  expect(series[1]?.points[0]?.value).toBe(900);
});
