import { expect, test } from 'vitest';
import { inLanes } from './lanes.ts';

test('results keep their order, and a lane has one item at a time', async () => {
  const busy = new Set<number>();
  const results = await inLanes([5, 1, 3, 1], 2, async (turns, lane) => {
    expect(busy.has(lane)).toBe(false);
    busy.add(lane);
    for (let turn = 0; turn < 10 * turns; turn++) await Promise.resolve();
    busy.delete(lane);
    return [turns, lane];
  });
  expect(results).toEqual([
    [5, 0],
    [1, 1],
    [3, 1],
    [1, 1],
  ]);
});

test('after a failure nothing begins, and what is under way ends first', async () => {
  const ended: number[] = [];
  const work = async (item: number) => {
    if (item === 1) throw new Error('broken');
    for (let turn = 0; turn < 10; turn++) await Promise.resolve();
    ended.push(item);
  };
  await expect(inLanes([0, 1, 2], 2, work)).rejects.toThrow('broken');
  expect(ended).toEqual([0]);
});
