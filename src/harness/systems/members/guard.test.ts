import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { Guard } from './guard.ts';

test('the guard kills a family, but not what has the id of one that has ended', async () => {
  const [member, stranger] = [spawn('sleep', ['600']), spawn('sleep', ['600'])];
  onTestFinished(() => void member.kill());
  const ends = Promise.all([once(member, 'exit'), once(stranger, 'exit')]);
  const guard = new Guard();
  await guard.watch({ root: known(stranger.pid, 'it runs') }, Promise.resolve());
  await guard.watch({ root: known(member.pid, 'it runs') }, ends);
  await guard.close();
  stranger.kill('SIGTERM');
  expect((await ends).map(([, signal]) => signal as unknown)).toEqual(['SIGKILL', 'SIGTERM']);
});
