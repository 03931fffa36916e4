import { expect, test, vi } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { Cleanups } from './cleanups.ts';

test('a function is called once, also one that comes after the stop', async () => {
  const cleanups = new Cleanups(new VirtualClock(), expect.unreachable);
  const [early, late] = [vi.fn<() => void>(), vi.fn<() => void>()];
  cleanups.add('db', early);
  cleanups.add('db', early);
  expect(early).not.toHaveBeenCalled();
  await cleanups.run();
  cleanups.add('db', late);
  await cleanups.run();
  expect([early.mock.calls.length, late.mock.calls.length]).toEqual([1, 1]);
});

test('a function that throws, hangs or is none gives a warning, and the others run', async () => {
  const [clock, warnings, good] = [new VirtualClock(), [] as string[], vi.fn<() => void>()];
  const cleanups = new Cleanups(clock, (warning) => warnings.push(warning));
  for (let poll = 0; poll < 3; poll++) cleanups.add('db-1', Promise.resolve() as never);
  cleanups.add('db-2', () => JSON.parse(''));
  cleanups.add('db-3', () => new Promise(() => {}));
  cleanups.add('db-4', good);
  await Promise.all([cleanups.run(), clock.advanceAsync(5_000)]);
  expect(good).toHaveBeenCalledOnce();
  expect(warnings).toEqual([
    'onStop of db-1 takes a function, such as onStop(() => client.close())',
    'a function given to onStop of db-2 failed: Unexpected end of JSON input',
    'a function given to onStop of db-3 failed: the function did not return within 5.0s',
  ]);
});
