import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/clock.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { RoleWatch } from './role-watch.ts';

test.each([0, 300])('a member that is down has no role, if an answer takes %i ms', async (answerMs) => {
  const clock = new VirtualClock();
  const terms: number[] = [];
  let isUp = true;
  const ask = () => sleep(clock, answerMs).then(() => 'leader' as const);
  const watch = new RoleWatch({
    roles: new Map([['db', ask]]),
    isUp: () => isUp,
    clock,
    onEvent: ({ term }) => terms.push(term),
  });
  await clock.advanceAsync(550);
  isUp = false;
  watch.forget('db');
  await clock.advanceAsync(2_000);
  expect(terms).toEqual([1]);
  isUp = true;
  await clock.advanceAsync(500);
  watch.stop();
  expect(terms).toEqual([1, 2]);
});
