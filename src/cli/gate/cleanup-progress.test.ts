import { expect, test } from 'vitest';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import { createCleanupProgress } from './cleanup-progress.ts';

test.each([
  ['a log', 9_000, false],
  ['a log', 11_000, true],
  ['a terminal', 1_000, false],
  ['a terminal', 3_000, true],
])('%s shows a clean-up of %d ms: %s', (output, durationMs, isShown) => {
  const clock = new VirtualClock();
  const written: string[] = [];
  const stream = { isTTY: output === 'a terminal', write: (text: string) => written.push(text) };
  {
    using progress = createCleanupProgress({ stream, clock, colour: false });
    clock.advance(60_000);
    progress.begin();
    clock.advance(durationMs);
  }
  clock.advance(60_000);
  expect(written.join('').includes('removing the temporary copies')).toBe(isShown);
});
