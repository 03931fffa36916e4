import { expect, test } from 'vitest';
import { LONGEST_TIMER_MS, sleep, systemClock } from '../../../runtime/clock.ts';
import { makeDeadline } from './deadline.ts';

test.each([
  [0, true],
  [LONGEST_TIMER_MS + 1, false],
  [Infinity, false],
])('a limit of %d ms is over before a later timer fires: %s', async (limitMs, isOver) => {
  using deadline = makeDeadline(systemClock, limitMs, new AbortController().signal);
  await sleep(systemClock, 5);
  expect(deadline.signal.aborted).toBe(isOver);
});
