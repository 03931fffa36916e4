import { expect, test } from 'vitest';
import { packSamples, unpackSamples } from './samples.ts';

test('equal values are counted', () => {
  expect(packSamples([41, 1, 1, 41, 1])).toEqual([
    [1, 3],
    [41, 2],
  ]);
  expect(unpackSamples(packSamples([10, 9, 10]))).toEqual([9, 10, 10]);
});

test('many values keep their extremes and their shares', () => {
  const values = [999, 0, ...Array.from({ length: 50_000 }, (_, at) => (at % 4 === 0 ? 41 : 1))];
  expect(packSamples(values)).toEqual([
    [0, 1],
    [1, 149],
    [41, 49],
    [999, 1],
  ]);
});
