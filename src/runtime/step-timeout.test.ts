import { afterEach, expect, test, vi } from 'vitest';
import { LONGEST_TIMER_MS } from './clock.ts';
import { onGraceOver, raisedTimeoutMs, STEP_TIMEOUT, stepTimeoutMs } from './step-timeout.ts';
import { VirtualClock } from './virtual-clock.ts';

afterEach(() => void vi.unstubAllEnvs());

test.each([
  ['', 60_000, 60_000],
  ['1s', 1_000, 60_000],
  ['2m', 120_000, 120_000],
])("the limit '%s' replaces the default of a user's step, and only raises that of a wait", (text, stepMs, raisedMs) => {
  vi.stubEnv(STEP_TIMEOUT, text);
  expect([stepTimeoutMs(60_000), raisedTimeoutMs(60_000)]).toEqual([stepMs, raisedMs]);
});

test.each(['soon', '0s', '-1s'])("the limit '%s' is refused", (text) => {
  vi.stubEnv(STEP_TIMEOUT, text);
  expect(() => stepTimeoutMs(1)).toThrow(`take a duration above 0, such as 90s or 2h, not '${text}'`);
});

test('a very long limit fits a timer, also with the duration of a load added', () => {
  vi.stubEnv(STEP_TIMEOUT, '9999h');
  expect(raisedTimeoutMs(1) + 24 * 3_600_000).toBeLessThan(LONGEST_TIMER_MS);
});

test('a grace period begins with the interruption, or with a later step, and can be cancelled', () => {
  const clock = new VirtualClock();
  const interruption = new AbortController();
  const over: string[] = [];
  const begin = (name: string) => onGraceOver(clock, interruption.signal, 100, () => over.push(name));
  begin('early');
  const cancel = begin('cancelled');
  clock.advance(1_000);
  interruption.abort();
  clock.advance(50);
  begin('late');
  cancel();
  expect(over).toEqual([]);
  clock.advance(50);
  expect(over).toEqual(['early']);
  clock.advance(50);
  expect(over).toEqual(['early', 'late']);
});
