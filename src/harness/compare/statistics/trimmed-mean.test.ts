import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { criticalT, trimmedMean } from './trimmed-mean.ts';

test.each([
  [0.95, 1, 12.706],
  [0.95, 2, 4.303],
  [0.95, 3, 3.182],
  [0.95, 4, 2.776],
  [0.99, 7, 3.499],
  [0.999, 20, 3.85],
])('the critical t for %d and %d degrees of freedom is that of the tables', (confidence, degrees, expected) => {
  expect(criticalT(confidence, degrees)).toBeCloseTo(expected, 2);
});

test("a few values get Student's interval", () => {
  const { mean, margin } = trimmedMean([1, 2, 6]);
  expect(mean).toBe(3);
  expect(margin(0.95)).toBeCloseTo(4.303 * Math.sqrt(7 / 3), 2);
});

test('one value has no interval', () => {
  expect(trimmedMean([4]).margin(0.95)).toBe(Infinity);
});

test('one disturbed round of ten changes neither the mean nor its interval much', () => {
  const { mean, margin } = trimmedMean([0.09, 0.1, 0.11, 0.1, 0.09, 0.11, 0.1, 0.1, 0.1, 3]);
  expect(mean).toBeCloseTo(0.1, 2);
  expect(margin(0.95)).toBeLessThan(0.01);
});

test.each([3, 10, 20])('the interval of %d values has the centre in about 95 of 100 trials', (count) => {
  const random = new Random(count);
  const draw = () => random.float() + random.float() + random.float() - 1.5;
  let hits = 0;
  for (let trial = 0; trial < 1_000; trial++) {
    const { mean, margin } = trimmedMean(Array.from({ length: count }, draw));
    if (Math.abs(mean) <= margin(0.95)) hits++;
  }
  expect(hits).toBeGreaterThan(925);
  expect(hits).toBeLessThan(975);
});
