import { expect, test } from 'vitest';
import { findShape } from './shape.ts';

test.for([
  [[1, 100], undefined],
  [[1, 1, 3], 'flat'],
  [[1, 1, 4], 'linear'],
  [[100, 100, 119], 'flat'],
  [[100, 100, 120], 'linear'],
  [[10, 20, 64], undefined],
  [[10, 20, 65], 'linear'],
  [[10, 20, 140], 'linear'],
  [[10, 20, 141], 'superlinear'],
  [[1, 3, 900], 'linear'],
  [[1, 4, 900], 'superlinear'],
])('the counts %j at the sizes 10, 20 and 80 are %s', ([values, shape]) => {
  expect(findShape([10, 20, 80, 5_000], { quantity: 'queries', values })).toBe(shape);
});

test.for([
  [[10, 100, 400], [0.5, 0.5, 1.4], 'flat'],
  [[10, 100, 400], [0.5, 0.5, 1.5], 'linear'],
  [[10, 100, 400], [1, 10, 24], 'flat'],
  [[10, 100, 400], [1, 10, 25], 'linear'],
  [[10, 100, 400], [2, 11, 73], 'linear'],
  [[10, 100, 400], [2, 11, 74], 'linear or worse'],
  [[10, 100, 400], [2, 11, 80], 'linear or worse'],
  [[10, 100, 400], [2, 11, 81], 'superlinear'],
  [[10, 100, 400], [1, 1, 19], 'linear or worse'],
  [[10, 100, 400], [1, 1, 20], 'superlinear'],
  [[10, 100, 400], [1, 1, 5], 'linear or worse'],
  [[10, 100, 200], [0, 10, 34], 'linear'],
  [[10, 100, 200], [0, 10, 35], 'superlinear'],
  [[1, 10, 100, 400], [1, 1, 10, 15], 'flat'],
  [[1, 10, 100, 400], [1, 1, 10, 16], 'linear'],
  [[1, 10, 100, 399], [1, 1, 10, 15], 'linear'],
  [[1, 10, 100, 10_000], [1, 1, 10, 20], 'flat'],
])('at the sizes %j, the CPU times %j are %s', ([sizes, values, shape]) => {
  expect(findShape(sizes, { quantity: 'CPU time', values })).toBe(shape);
});
