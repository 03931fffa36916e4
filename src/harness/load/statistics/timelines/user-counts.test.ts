import { expect, test } from 'vitest';
import { UserCounts } from './user-counts.ts';

test('a second has the most users of each generator, and a blocked generator keeps its users', () => {
  const counts = new UserCounts();
  expect(counts.result()).toEqual({});
  for (const [atMs, users] of [
    [20, 1],
    [500, 4],
    [980, 3],
    [3_100, 2],
  ] as const)
    counts.add(0, atMs, [['shop', users]]);
  counts.add(1, 1_500, [
    ['shop', 10],
    ['admin', 1],
  ]);
  expect(counts.result().users).toEqual([
    { load: 'shop', counts: [4, 13, 3, 2] },
    { load: 'admin', counts: [0, 1] },
  ]);
  expect([counts.latest('shop'), counts.latest('unknown')]).toEqual([12, 0]);
});
