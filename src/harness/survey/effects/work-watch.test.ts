import { expect, test } from 'vitest';
import { ticks } from '../../observe/calls/testing/builders.ts';
import { INSERT } from '../../observe/ledger/testing/jobs.ts';
import { fakeSystem, runTimers } from '../testing/fakes.ts';

test('a long wait reports its progress, and polls less often after five seconds', async () => {
  const { watch, clock, progress } = fakeSystem();
  clock.advance(700);
  const states = [];
  await runTimers(
    clock,
    watch.waitWhile(7_000, (state) => states.push(state) && 'busy'),
  );
  expect(states).toEqual(
    [...ticks(50, 0, 100), ...ticks(4, 5_000, 500)].map((waitedMs) => ({ nowMs: 700 + waitedMs, waitedMs, limitMs: 7_000 })),
  );
  expect(progress).toEqual([
    'waiting for background work, 1.5s of at most 7.0s: busy',
    'waiting for background work, 6.5s of at most 7.0s: busy',
    'the wait for background work has ended after 7.0s',
  ]);
});

test.for([
  ['an interrupt', ({ interrupt }) => interrupt.abort()],
  ['a failed link', ({ links }) => (links.read = async () => undefined)],
])('%s ends the wait, and spoils the counts', async ([, spoil]) => {
  const system = fakeSystem();
  spoil(system);
  await runTimers(
    system.clock,
    system.watch.waitWhile(1_000, () => 'busy'),
  );
  expect([system.clock.now(), system.watch.isSpoiled, system.progress]).toEqual([0, true, []]);
});

test.for([
  [true, 1],
  [false, 0],
])('earlier writes are those of timers if the system is untouched: %s', async ([isUntouched, timers]) => {
  const { watch } = fakeSystem([INSERT, { ...INSERT, name: 'DELETE FROM jobs', affectedRows: 0 }]);
  await watch.begin(isUntouched);
  expect([watch.ledger.accounts, watch.ledger.roles.timers.size]).toEqual([[], timers]);
});
