import { expect, test } from 'vitest';
import { findJump } from './jump.ts';

const seriesOf = (quantity, values, more = {}) => ({
  better: 'lower',
  quantity,
  points: values.map((value) => ({ value })),
  ...more,
});

test.for([
  ['failures', [0, 0, 25], 2],
  ['failures', [0, 25, 25], 1],
  ['failures', [0, 25, 0], undefined],
  ['statements', [3, 3, 12, 12, 12], 2],
  ['statements', [3, 3, 3], undefined],
  [undefined, [10, 11, 100, 110], 2],
  [undefined, [10, 200, 10, 100], undefined],
])('a series of %s with the values %j jumps at %s', ([quantity, values, at]) => {
  expect(findJump(seriesOf(quantity, values))?.at).toBe(at);
});

test('a step that a test has found is no jump', () => {
  expect(findJump(seriesOf('statements', [3, 3, 3, 12, 12, 12], { changes: [{ at: 3 }] }))).toBeUndefined();
});
