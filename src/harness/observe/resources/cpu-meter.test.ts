import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { CpuMeter } from './cpu-meter.ts';

const SERVICE = `const work = 'while (process.threadCpuUsage().user < 200_000) for (let n = 0; n < 1e5; n++);';
process.on('message', () => {
  const before = process.cpuUsage();
  new (require('node:worker_threads').Worker)(work, { eval: true }).on('exit', () => process.send(process.cpuUsage(before)));
});
process.send('ready');`;

test("a thread that has ended counts, as it does for the process's own clock", async () => {
  const child = spawn(process.execPath, ['-e', SERVICE], { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
  onTestFinished(() => void child.kill());
  await once(child, 'message');
  const meter = new CpuMeter([{ id: 'api', family: { root: child.pid } }], new AbortController().signal);
  for (let request = 0; request < 2; request++) {
    const read = meter.start();
    child.send('work');
    const [{ user, system }] = await once(child, 'message');
    const measuredMs = read().get('api');
    // Only Linux has these clocks, and a time that was not seen must be absent.
    const expected = process.platform === 'linux' ? expect.closeTo((user + system) / 1_000, -2) : undefined;
    expect(measuredMs).toEqual(expected);
  }
});
