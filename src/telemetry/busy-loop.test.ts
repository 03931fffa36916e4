import { expect, test } from 'vitest';
import { systemClock } from '../runtime/clock.ts';
import { BusyLoop } from './busy-loop.ts';

/** An event loop that the test controls. */
function loopOf() {
  let [nowMs, idleMs] = [1_000, 300];
  const loop = new BusyLoop(nowMs, () => idleMs);
  return {
    look: () => loop.look(nowMs),
    work: (ms: number) => void (nowMs += ms),
    rest: (ms: number) => {
      nowMs += ms;
      idleMs += ms;
    },
  };
}

test('what arrives while the loop works may have waited since it last rested', () => {
  const { look, work, rest } = loopOf();
  rest(50);
  expect(look()).toBe(0);
  work(8);
  expect(look()).toBe(8);
  work(2);
  expect(look()).toBe(10);
  rest(1);
  expect(look()).toBe(0);
  rest(5);
  work(3);
  expect(look()).toBe(3);
});

test('the loop of this thread is looked at', async () => {
  const loop = new BusyLoop(systemClock.now());
  const until = process.hrtime.bigint() + 20_000_000n;
  while (process.hrtime.bigint() < until);
  expect(loop.look(systemClock.now())).toBeGreaterThanOrEqual(19);
});
