import { expect, test } from 'vitest';
import type { CheckResult } from '../result/schema.ts';
import { operationsLost, worstOf } from './verdicts.ts';

const check = (verdict: CheckResult['verdict'], lost = 0): CheckResult => ({
  checker: 'set',
  verdict,
  operations: 9,
  durationMs: 0,
  counts: { lost },
});

test('a violation outweighs an unknown verdict, which outweighs a valid one', () => {
  const checks = [check('valid'), check('unknown'), check('violated')];
  expect([0, 1, 2, 3].map((count) => worstOf(checks.slice(0, count)))).toEqual([undefined, 'valid', 'unknown', 'violated']);
});

test('only checks with a verdict count lost operations', () => {
  expect(operationsLost([check('unknown', 5)])).toBeUndefined();
  expect(operationsLost([check('unknown', 5), check('violated', 2)])).toBe(2);
});
