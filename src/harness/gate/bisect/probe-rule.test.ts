import { expect, test } from 'vitest';
import { isAboveLimit, isProbeDecided } from './probe-rule.ts';

test('one round decides only about a large rise, and noisy rounds need more than quiet ones', () => {
  expect(isProbeDecided([0], 0.5, 0.02)).toBe(true);
  expect(isProbeDecided([0], 0.15, 0.02)).toBe(false);
  expect(isProbeDecided([0, 0.01], 0.15, 0.02)).toBe(true);
  expect(isProbeDecided([0, 0.01], 0.15, 0.2)).toBe(false);
});

test('one stall does not outweigh the other rounds', () => {
  expect(isProbeDecided([3, 0], 0.15, 0.02)).toBe(false);
  expect(isAboveLimit([3, 0, 0], 0.15)).toBe(false);
  expect(isAboveLimit([-3, 0.4, 0.4], 0.15)).toBe(true);
});
