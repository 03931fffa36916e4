import { expect, test } from 'vitest';
import { settle, VirtualClock } from '../../runtime/virtual-clock.ts';
import { bringBack } from './cluster-restart.ts';

/** Each start fails for the next reason, until there is none left. */
function failingFor(reasons: string[], signal = new AbortController().signal) {
  const clock = new VirtualClock();
  const printed: string[] = [];
  const restart = () => (reasons.length > 0 ? Promise.reject(new Error(reasons.shift())) : Promise.resolve());
  const done = bringBack('n2', { restart, print: (text) => printed.push(text.split('\n')[0] ?? ''), clock, signal });
  return { clock, printed, done };
}

test('a node that does not start is tried until it does, and each reason is printed once', async () => {
  const { clock, printed, done } = failingFor(['disk full', 'disk full', 'port in use']);
  for (let turn = 0; turn < 3; turn++) {
    await settle();
    clock.advance(5_000);
  }
  await done;
  expect(printed).toEqual(['n2 does not start: disk full', 'n2 does not start: port in use', 'n2 is back']);
});

test('Ctrl-C ends the attempts', async () => {
  const interruption = new AbortController();
  const { printed, done } = failingFor(['disk full'], interruption.signal);
  await settle();
  interruption.abort();
  await done;
  expect(printed).toEqual(['n2 does not start: disk full']);
});
