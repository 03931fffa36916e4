import { expect, test } from 'vitest';
import { summariseVariant } from './summarise-variant.ts';

const broken = { problem: { kind: 'thresholds', reason: '30% failed' }, load: { okPerSecond: 7, failedShare: 0.3 } } as const;
const sound = { load: { okPerSecond: 10, failedShare: 0 } };

test("a threshold that broke in only some rounds says so, because the row's share is that of all", () => {
  const { problem, load } = summariseVariant(0, [sound, broken, sound]);
  expect(problem?.reason).toBe('in 1 of 3 rounds: 30% failed');
  expect(load?.failedShare).toBeCloseTo(0.1);
  expect(summariseVariant(0, [broken, broken]).problem?.reason).toBe('30% failed');
});
