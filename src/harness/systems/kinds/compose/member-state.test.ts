import { expect, test } from 'vitest';
import { becomeFinished, becomeServing, becomeUnready, INITIAL_STATE, isFinished, launchOutcome } from './member-state.ts';

test('a member that ends before it is ready is finished, until it is started again', () => {
  const finished = becomeFinished(INITIAL_STATE);
  expect([finished.phase, isFinished(finished), launchOutcome(finished)]).toEqual(['finished-at-launch', true, undefined]);
  expect(becomeUnready(finished)).toEqual({ phase: 'launching', excusedExits: 1 });
});

test.each(['ready', 'given-up'] as const)('the launch outcome %s outlasts exits and restarts', (launch) => {
  const down = becomeUnready(becomeServing(INITIAL_STATE, launch));
  expect(down).toEqual({ phase: 'recovering', launch, excusedExits: 0 });
  expect(isFinished(down)).toBe(false);
  const finished = becomeFinished(becomeServing(down, 'ready'));
  expect(finished).toEqual({ phase: 'finished', launch, excusedExits: 1 });
  expect(isFinished(finished)).toBe(true);
  expect(becomeFinished(becomeUnready(finished)).excusedExits).toBe(2);
});
