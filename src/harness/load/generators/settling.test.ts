import { expect, test } from 'vitest';
import { isFalling, WindowedMedian } from './settling.ts';

test.each([
  ['too few to say', [9, 9, 9], 2, true],
  ['falling', [100, 50, 30, 20], 2, true],
  ['nothing better in the last two', [100, 20, 20, 20, 20], 2, false],
  ['a little better does not count', [20, 20, 19, 19], 2, false],
  ['rising', [20, 20, 30, 40], 2, false],
  ['one lucky window does not end it', [100, 1, 90, 50, 40, 30], 3, true],
])('%s', (_, medians, look, falling) => {
  expect(isFalling(medians, look)).toBe(falling);
});

test('medians of windows; empty ones are left out, and what is late counts in the open one', () => {
  const seen: [number, number][] = [];
  const windows = new WindowedMedian(0, 500, (median, endMs) => seen.push([median, endMs]));
  for (const [atMs, value] of [
    [0, 3],
    [10, 1],
    [499, 2],
    [500, 7],
    [480, 9],
    [2_600, 5],
    [3_000, 0],
  ] as const)
    windows.add(atMs, value);
  expect(seen).toEqual([
    [2, 500],
    // The lower of two, as exact as its bucket.
    [7.003, 1_000],
    [5, 3_000],
  ]);
});
