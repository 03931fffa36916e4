import { expect, test } from 'vitest';
import { becomeFinished, becomeServing, becomeUnready, INITIAL_STATE, isFinished, isLaunched } from './member-state.ts';

test('a member that ends before it is ready is finished, until it is started again', () => {
  const finished = becomeFinished(INITIAL_STATE);
  expect([finished.phase, isFinished(finished), isLaunched(finished)]).toEqual(['finished-at-launch', true, false]);
  expect(becomeUnready(finished)).toEqual({ phase: 'launching', excusedExits: 1 });
});

test('a member stays launched through exits and restarts', () => {
  const down = becomeUnready(becomeServing(INITIAL_STATE));
  expect(down).toEqual({ phase: 'recovering', excusedExits: 0 });
  expect(isFinished(down)).toBe(false);
  const finished = becomeFinished(becomeServing(down));
  expect(finished).toEqual({ phase: 'finished', excusedExits: 1 });
  expect(isFinished(finished)).toBe(true);
  expect(becomeFinished(becomeUnready(finished)).excusedExits).toBe(2);
});
