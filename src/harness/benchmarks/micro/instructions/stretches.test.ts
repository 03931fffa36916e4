import { expect, test } from 'vitest';
import { countUntilSteady } from './stretches.ts';

test('compiling and slow first calls are left out', () => {
  let made = 0;
  const counted = countUntilSteady((calls) => {
    const before = made;
    made += calls;
    const compiling = before < 200_000 && made >= 200_000 ? 30e6 : 0;
    return calls * (before < 5_000 ? 9_000 : 300) + compiling;
  });
  expect(counted).toEqual({ perCall: 300, isSteady: true });
});

test('work that keeps growing ends, and is not called steady', () => {
  let stretch = 0;
  expect(countUntilSteady((calls) => calls * 1_000 * (1 + ++stretch / 50)).isSteady).toBe(false);
});

test('a slow operation is called only a few times', () => {
  let made = 0;
  const counted = countUntilSteady((calls) => {
    made += calls;
    return calls * 5e9;
  });
  expect([counted.perCall, made]).toEqual([5e9, 4]);
});
