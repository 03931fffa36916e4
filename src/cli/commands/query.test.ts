import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { startFakeNode } from '../../reference/rpc/testing/fake-node.ts';
import { systemClock } from '../../runtime/clock.ts';
import { windtunnelHere } from '../testing/windtunnel.ts';

test('--timeout also applies to a node that needs more than a second to accept a session', async () => {
  const node = await startFakeNode(async () => ({ results: [{ columns: ['n'], rows: [[7]], rowsAffected: 0 }] }));
  const port = Number(node.endpoint.split(':')[1]);
  const slow = createServer((socket) =>
    systemClock.schedule(1_200, () => pipeline(socket, connect(port, '127.0.0.1'), socket, () => {})),
  );
  onTestFinished(async () => {
    slow.close();
    await node.close();
  });
  await once(slow.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `127.0.0.1:${(slow.address() as AddressInfo).port}`;
  const queried = await windtunnelHere('query', '--endpoints', endpoint, '--timeout', '1m', 'select 7 as n');
  expect(queried).toMatchObject({ code: 0, out: 'n\n-\n7\n(1 row)\n' });
});
