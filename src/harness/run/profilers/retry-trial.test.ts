import { expect, test } from 'vitest';
import { errorMessage } from '../../../runtime/error-message.ts';
import { runTrialWithRetry } from './retry-trial.ts';

const DEATH = { type: 'exited', member: 'worker', wallMs: 0, expected: false, how: 'exit code 1', outputTail: 'a rare fault' };

test.for([
  ['works', 'dies', /^works$/, ['profiled']],
  ['fails', 'works', /^works$/, ['profiled', 'stop', 'plain']],
  ['fails', 'fails', /^fails$/, ['profiled', 'stop', 'plain']],
  ['dies', 'works', /worker ended by itself.*did not happen.*\nworker: a rare fault/, ['profiled', 'stop', 'plain']],
  ['dies', 'dies', /worker ended by itself.*Repair the service/, ['profiled', 'stop', 'plain']],
] as const)('a system that %s with profilers, and %s without', async ([profiled, plain, expected, expectedSteps]) => {
  await using kept = new AsyncDisposableStack();
  const steps: string[] = [];
  const outcome = await runTrialWithRetry({
    keepsSystemIn: kept,
    async run({ keepsSystemIn, onStart }) {
      const behaviour = keepsSystemIn ? profiled : plain;
      steps.push(keepsSystemIn ? 'profiled' : 'plain');
      keepsSystemIn?.defer(() => void steps.push('stop'));
      onStart({
        system: { events: behaviour === 'dies' ? [DEATH] : [] },
        profiler: keepsSystemIn && { attachedMembers: ['worker'] },
      });
      return behaviour;
    },
    hasFailed: ({ value }) => value === 'fails',
    say() {},
  }).catch(errorMessage);
  expect(outcome).toMatch(expected);
  expect(steps).toEqual(expectedSteps);
});
