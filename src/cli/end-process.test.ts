import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';

const BYTES = 4 << 20;

/** Its timer never ends. It throws, and fires later than the end would come without a slow reader. */
const PROGRAM = `import { endProcess } from '${new URL('./end-process.ts', import.meta.url).href}';
  import { systemClock } from '${new URL('../runtime/clock.ts', import.meta.url).href}';
  process.stdout.write('x'.repeat(${BYTES}));
  endProcess(99);
  const beat = () => {
    systemClock.schedule(300, beat);
    process.stderr.write('still here');
    throw new Error('the connection is lost');
  };
  systemClock.schedule(300, beat);`;

test('a process with an open timer ends with its code, after a slow reader has taken all output', async () => {
  const child = spawn(process.execPath, ['--input-type=module', '-e', PROGRAM], { stdio: ['ignore', 'pipe', 'pipe'] });
  const exited = once(child, 'exit');
  await Promise.race([once(child.stderr, 'data'), exited]);
  expect((await text(child.stdout)).length).toBe(BYTES);
  expect(await exited).toEqual([99, null]);
});
