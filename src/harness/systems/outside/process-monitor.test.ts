import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { expect, test, vi } from 'vitest';
import { listen } from '../../../runtime/listen.ts';
import { ProcessMonitor } from './process-monitor.ts';

test('a connection is reported for as long as it is open', async () => {
  await using server = createServer();
  const port = await listen(server);
  using child = spawn(process.execPath, ['-e', `net.connect(${port}, '127.0.0.1').resume(); process.stdin.resume()`]);
  const [socket] = (await once(server, 'connection')) as [Socket];
  const monitor = new ProcessMonitor({ member: 'api', family: { root: child.pid } });
  for (let reads = 0; reads < 4; reads++) expect(await monitor.read()).toEqual([{ host: '127.0.0.1', port }]);
  socket.destroy();
  await vi.waitFor(async () => expect(await monitor.read()).toEqual([]), { timeout: 60_000 });
});
