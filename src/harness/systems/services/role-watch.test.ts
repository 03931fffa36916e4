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

test.each([
  [async () => 'Leader', "for a, b it returned 'Leader'. It must return 'leader' or 'follower', as in role: async", true],
  [async () => true, 'for a, b it returned true. It must return', true],
  [async () => undefined, 'for a, b it returned undefined. It must return', false],
  [() => Promise.reject(new Error('404')), 'for a, b it threw "404". It must return', false],
  [() => new Promise(() => {}), 'for a, b it has not returned yet. It must return', false],
  [async () => 'follower', "for a, b it returned 'follower'", false],
])('a function that names no leader is described: %#', async (ask, text, hasWrongValue) => {
  const clock = new VirtualClock();
  const roles = new Map(['a', 'b', 'other'].map((member) => [member, ask as () => Promise<undefined>]));
  const watch = new RoleWatch({ roles, isUp: () => true, clock, onEvent: () => {} });
  await clock.advanceAsync(250);
  watch.stop();
  expect(watch.describe((member) => member !== 'other')).toEqual({ text: expect.stringContaining(text), hasWrongValue });
});
