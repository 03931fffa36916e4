// What a link adds: a message of 64 bytes goes there and back over a TCP connection, directly and
// through the links' process. The difference is two passages, one each way.

import { rmSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { once } from 'node:events';
import { join } from 'node:path';
import { LinkProcess } from '../src/harness/systems/members/link-process.ts';
import { spawnWindtunnel } from '../src/harness/systems/members/process-handle.ts';
import type { PreparedSuite, Suite } from '../src/harness/benchmarks/micro/benchmark.ts';
import { known } from '../src/runtime/assert.ts';
import { systemClock } from '../src/runtime/clock.ts';
import { makeTemporaryFolder } from '../src/runtime/temporary-folder.ts';
import { listen } from '../src/runtime/listen.ts';

const MESSAGE = Buffer.alloc(64, 7);

/** Resolves with the total number of bytes that have come back. */
type PingPong = () => Promise<number>;

async function prepare(): Promise<PreparedSuite> {
  const cleanup = new AsyncDisposableStack();
  const accepted = new Set<Socket>();
  const echo = createServer({ noDelay: true }, (socket) => {
    accepted.add(socket);
    socket.on('error', () => {}).on('data', (bytes) => socket.write(bytes));
  });
  cleanup.defer(() => {
    for (const socket of accepted) socket.destroy();
    echo.close();
  });
  const direct = await listen(echo);

  const folder = makeTemporaryFolder('bench-links');
  cleanup.defer(() => rmSync(folder, { recursive: true }));
  const links = new LinkProcess({
    handle: spawnWindtunnel(['links', '--cluster=bench', '--seed=1'], systemClock),
    logFile: join(folder, 'links.log'),
    clock: systemClock,
    onDeath: () => {},
  });
  cleanup.defer(() => links.stop());
  const upstream = `127.0.0.1:${direct}`;
  const addresses = await links.control.open([
    { from: 'n1', to: 'n2', listen: '127.0.0.1:0', upstream },
    { from: 'n1', to: 'n3', listen: '127.0.0.1:0', upstream },
  ]);
  await links.control.apply([{ from: 'n1', to: 'n3', rule: { bytesPerSecond: 1e9 } }]);
  const [idle, ruled] = addresses.map((address) => Number(address.split(':')[1]));

  const dial = async (port: number): Promise<PingPong> => {
    const socket = connect({ host: '127.0.0.1', port, noDelay: true });
    cleanup.defer(() => void socket.destroy());
    await once(socket, 'connect');
    return pingPong(socket);
  };
  return {
    benchmarks: [
      // For comparison: no link.
      { name: 'ping-pong-direct', kind: 'async', operation: await dial(direct) },
      { name: 'ping-pong-through', kind: 'async', operation: await dial(known(idle, 'opened')) },
      { name: 'ping-pong-through-a-rule', kind: 'async', operation: await dial(known(ruled, 'opened')) },
    ],
    close: () => cleanup.disposeAsync(),
  };
}

function pingPong(socket: Socket): PingPong {
  let received = 0;
  let wanted = 0;
  let done = (_received: number) => {};
  socket.on('data', (bytes: Buffer) => {
    received += bytes.length;
    if (received === wanted) done(received);
  });
  return () =>
    new Promise((resolve) => {
      wanted += MESSAGE.length;
      done = resolve;
      socket.write(MESSAGE);
    });
}

export default { name: 'links', prepare } satisfies Suite;
