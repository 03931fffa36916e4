import { expect, test } from 'vitest';
import { sleep } from './clock.ts';
import { VirtualClock } from './virtual-clock.ts';
import { abortable, awaitAll, poll, repeatUntilAborted, withTimeout } from './wait.ts';

const never = new Promise<never>(() => {});

test('poll resolves with the first result, which may be 0', async () => {
  const clock = new VirtualClock();
  const polled = poll(clock, { intervalMs: 10 }, () => clock.now() >= 30 && 0);
  await clock.advanceAsync(30);
  expect(await polled).toBe(0);
});

test('poll checks a last time at its time limit', async () => {
  const clock = new VirtualClock();
  const times: number[] = [];
  const polled = poll(clock, { intervalMs: 10, timeoutMs: 25 }, () => void times.push(clock.now()));
  await clock.advanceAsync(100);
  expect([await polled, times]).toEqual([undefined, [0, 10, 20, 25]]);
});

test('an aborted signal rejects poll and abortable, and resolves repeatUntilAborted', async () => {
  const [clock, stop] = [new VirtualClock(), new AbortController()];
  let calls = 0;
  const all = Promise.allSettled([
    poll(clock, { intervalMs: 10, signal: stop.signal }, () => false),
    abortable(never, stop.signal),
    abortable(never, AbortSignal.abort('before')),
    repeatUntilAborted(clock, 10, stop.signal, () => calls++),
  ]);
  await clock.advanceAsync(25);
  stop.abort('stopped');
  expect(await all).toMatchObject([{ reason: 'stopped' }, { reason: 'stopped' }, { reason: 'before' }, { status: 'fulfilled' }]);
  expect(calls).toBe(3);
});

test('withTimeout settles like the work or like onTimeout, whichever is first', async () => {
  const clock = new VirtualClock();
  const timedOut: string[] = [];
  const all = Promise.allSettled([
    withTimeout(
      clock,
      10,
      sleep(clock, 5).then(() => 'done'),
      () => timedOut.push('quick work'),
    ),
    withTimeout(clock, 10, never, () => 'late'),
    withTimeout(clock, 10, never, () => Promise.reject(new Error('too late'))),
  ]);
  await clock.advanceAsync(20);
  expect(await all).toMatchObject([{ value: 'done' }, { value: 'late' }, { reason: { message: 'too late' } }]);
  expect(timedOut).toEqual([]);
});

test('awaitAll rejects with the error of the first task, and only when all have ended', async () => {
  expect(await awaitAll([Promise.resolve(1), Promise.resolve('two')])).toEqual([1, 'two']);
  const late = new Promise((_, reject) => setImmediate(reject, new Error('first in the list')));
  await expect(awaitAll([late, Promise.reject(new Error('first in time'))])).rejects.toThrow('first in the list');
});
