import { expect, test } from 'vitest';
import { run } from './run-function.ts';

test.each([
  ['reporters', 'windtunnel report FOLDER --reporter junit'],
  ['duraton', "did you mean 'duration'?"],
  ['vus', 'it has signal, seed'],
])('the unknown option %s is refused', async (name, advice) => {
  const running = run('./missing.scenario.ts', { [name]: 1 });
  await expect(running).rejects.toMatchObject({ name: 'RunError', exitCode: 104, message: expect.stringContaining(advice) });
  await expect(running).rejects.toThrow(`run() has no option '${name}'`);
});
