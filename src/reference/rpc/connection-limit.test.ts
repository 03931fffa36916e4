import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { limitConnections } from './connection-limit.ts';

test('connections stay below the limit on open files, also when that changes while the server runs', async () => {
  let files = 1_000_000;
  const server = createServer();
  limitConnections(server, undefined, () => files);
  expect(server.maxConnections).toBe(4_096);
  const counts = { accepted: 0, dropped: 0 };
  server.on('connection', () => counts.accepted++).on('drop', () => counts.dropped++);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const sockets: Socket[] = [];
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const open = async (count: number) => {
    for (let at = 0; at < count; at++)
      sockets.push(connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => {}));
    await vi.waitFor(() => expect(counts.accepted + counts.dropped).toBe(sockets.length), { timeout: 30_000, interval: 2 });
  };

  files = 168;
  await open(30);
  expect(counts).toEqual({ accepted: 20, dropped: 10 });
  files = 1_024;
  await open(5);
  expect(counts).toEqual({ accepted: 24, dropped: 11 });
});
