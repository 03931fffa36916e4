import { expect, test } from 'vitest';
import { settle } from '../../../runtime/virtual-clock.ts';
import { beginFault } from '../scheduling/begin-fault.ts';
import { world, type WorldOptions } from '../testing/world.ts';

const STUTTER = { kind: 'stutter', target: 'n2', pause: 200, run: 300 };

/** Lets the fault last for `forMs` of virtual time. */
async function stuttered(forMs: number, options: WorldOptions = {}) {
  const { context, calls, clock, state } = world({ leader: 'n1', ...options });
  const fault = await beginFault(STUTTER, context);
  const stoodStillMs: number[] = [];
  for (let ms = 0; ms < forMs; ms += 100) {
    await settle();
    if (state.paused.has('n2')) stoodStillMs.push(ms);
    clock.advance(100);
  }
  await settle();
  return { fault, calls, stoodStillMs };
}

test('stands still and runs in turn, and runs in the end', async () => {
  const { fault, calls, stoodStillMs } = await stuttered(1_100);
  expect(stoodStillMs).toEqual([0, 100, 500, 600, 1_000]);
  await fault.end();
  expect(calls).toEqual(['pause n2', 'resume n2', 'pause n2', 'resume n2', 'pause n2', 'resume n2']);
  expect(await fault.proof()).toEqual({
    proven: true,
    observations: ['10 operations had succeeded before', 'the process of n2 was paused 3 times', 'n2 runs again'],
  });
});

test.each([
  ['it lasted for one pause only', 300, {}, 'was paused 1 time only'],
  ['the process never stood still', 1_100, { keepsRunning: true }, 'was paused 0 times only'],
  ['it does not run again', 1_100, { staysStopped: true }, 'n2 does not run again'],
])('is not proven when %s', async (_name, forMs, options, observation) => {
  const { fault } = await stuttered(forMs, options);
  await fault.end();
  const { proven, observations } = await fault.proof();
  expect(proven).toBe(false);
  expect(observations.join('\n')).toContain(observation);
});

test('nothing is left of one that could not begin', async () => {
  const { context, calls } = world({ refuses: ['n3'] });
  await expect(beginFault({ ...STUTTER, target: 'all' }, context)).rejects.toThrow('n3 refuses');
  expect(calls.slice(3).sort()).toEqual(['resume n1', 'resume n2']);
});
