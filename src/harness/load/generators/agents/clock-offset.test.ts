import { expect, test } from 'vitest';
import { Random } from '../../../../runtime/random.ts';
import { better, type ClockOffset, driftBetween, offsetOf } from './clock-offset.ts';

test('the true offset lies within the error, however unequal the ways there and back are', () => {
  const random = new Random(3);
  const trueMs = 1_234.5;
  let best: ClockOffset | undefined;
  for (let reading = 0; reading < 200; reading++) {
    const askedMs = reading * 10;
    const [there, back] = [random.float() * 8, random.float() * 8];
    const offset = offsetOf({ askedMs, theirMs: askedMs + there + trueMs, heardMs: askedMs + there + back });
    expect(Math.abs(offset.offsetMs - trueMs)).toBeLessThanOrEqual(offset.errorMs + 1e-9);
    best = better(best, offset);
  }
  expect(best?.errorMs).toBeLessThan(2);
});

test('clocks drift when their errors do not explain the difference', () => {
  const at = (offsetMs: number, errorMs: number) => ({ offsetMs, errorMs });
  expect(driftBetween(at(10, 1), at(12, 1.5))).toBe(0);
  expect(driftBetween(at(10, 1), at(2, 1))).toBe(6);
});
