import { expect, test } from 'vitest';
import { ValueHistogram } from '../../../../load/statistics/distributions/value-histogram.ts';
import { MEDIAN } from './figure.ts';
import { SamplePool } from './sample-pool.ts';

function roundOf(minCount: number, ...times: number[]) {
  const values = new ValueHistogram();
  for (const ms of times) values.record(ms);
  const pooling = { aggregation: { kind: 'med' }, minCount, read: () => ({ values, per: 1 }) } as const;
  return { name: 'a', rule: MEDIAN, value: values.nearestRank(50), samples: { count: times.length, needed: 5, pooling } };
}

test('samples of different rounds make a pair, and are used once', () => {
  const pool = new SamplePool();
  expect(pool.add(roundOf(1, 10), undefined)).toBeUndefined();
  expect(pool.add(roundOf(1, 20, 30), undefined)).toBeUndefined();
  expect(pool.add(undefined, roundOf(1, 50))).toEqual({ base: 20, head: 50 });
  expect(pool.add(undefined, roundOf(1, 60))).toBeUndefined();
});

test('a pair waits until both sides have enough samples', () => {
  const pool = new SamplePool();
  expect(pool.add(roundOf(3, 1, 2, 3), roundOf(3, 7))).toBeUndefined();
  expect(pool.add(roundOf(3, 4, 5), roundOf(3, 8, 9))).toEqual({ base: 3, head: 8 });
});

test('a figure without samples is paired only within its round', () => {
  const [pool, cpu] = [new SamplePool(), { name: 'cpu', rule: MEDIAN, value: 2 }];
  expect([pool.add(cpu, undefined), pool.add(undefined, cpu)]).toEqual([undefined, undefined]);
  expect(pool.add(cpu, cpu)).toEqual({ base: 2, head: 2 });
});
