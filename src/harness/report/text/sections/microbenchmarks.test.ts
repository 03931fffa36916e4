import { expect, test } from 'vitest';
import type { Microbenchmark } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { sampleSized } from '../../../result/testing/sample-sized.ts';
import { findShownTime } from '../figures/benchmark-spread.ts';
import { listTimed } from './microbenchmarks.ts';
import { summariseSized } from './sized-benchmarks.ts';

const nanoseconds = { median: 200, mean: 210, min: 90, max: 900, p75: 220, mad: 9, interval95: [100, 400] as [number, number] };
const TIMED: Microbenchmark = {
  id: 's/a',
  status: 'ok',
  samples: 9,
  operationsPerSample: 1,
  nanoseconds,
  unsettled: 'wide spread',
};

test.each<[Partial<Microbenchmark>, unknown]>([
  [{}, { nanoseconds: 200, spread: 1, unsettled: 'wide spread' }],
  [{ quietTimes: [400, 128, 144] }, { nanoseconds: 128, spread: 0.125, unsettled: undefined }],
  [{ quietTimes: [400, 128, 192] }, { nanoseconds: 128, spread: 0.5, unsettled: 'wide spread' }],
  [
    { quietTimes: [128, 128], unsettled: 'warming up' },
    { nanoseconds: 128, spread: 0, unsettled: 'warming up' },
  ],
])('a benchmark with %j is shown as %j', (fields, shown) => {
  expect(findShownTime({ ...TIMED, ...fields })).toEqual(shown);
});

test('sized benchmarks are summed up by their extremes, and have no row among the times', () => {
  const microbenchmarks = [sampleSized({ growth: 14 }), sampleSized({ stallMs: 40 })].map((sized, at): Microbenchmark => ({
    id: `s/${at}`,
    status: 'ok',
    samples: 0,
    operationsPerSample: 0,
    sized,
  }));
  const run = { ...sampleRun(), microbenchmarks };
  expect(summariseSized(run)).toBe('2 at their limits: growth up to x14 (s/0), no leak, stall up to 40.0ms (s/1)');
  expect(listTimed(run)).toEqual([]);
});
