import { expect, test } from 'vitest';
import { findWarmUpMs } from './warm-up-length.ts';

const repeat = (ms, count) => Array(count).fill(ms);

test('a warm-up lasts beyond a plateau, until the final speed', () => {
  expect(findWarmUpMs([...repeat(9, 20), ...repeat(5, 40), ...repeat(3, 60)])).toBe(9 * 20 + 5 * 40);
});

test('steady code needs no warm-up, even if the machine stalls later', () => {
  expect(findWarmUpMs([...repeat(3, 50), ...repeat(8, 20), ...repeat(3, 50)])).toBe(0);
});
