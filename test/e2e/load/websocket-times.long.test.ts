// Compares what the WebSocket workload measures with a `ws` server whose delays are known.

import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { sleep, systemClock } from '../../../src/runtime/clock.ts';
import { run } from '../testing/installed-run.ts';

const [HANDSHAKE_MS, ANSWER_MS] = [300, 80];

test("connection time, round trips and messages a second are the server's", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-websocket-'));
  const counted = { connections: 0, messages: 0 };
  const server = new WebSocketServer({
    host: '127.0.0.1',
    port: 0,
    verifyClient: (_, accept) => void sleep(systemClock, HANDSHAKE_MS).then(() => accept(true)),
  }).on('connection', (socket) => {
    counted.connections++;
    socket.on('message', (data) => {
      counted.messages++;
      socket.send('a broadcast');
      void sleep(systemClock, ANSWER_MS).then(() => socket.send(data));
    });
  });
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true, force: true });
  });
  await once(server, 'listening');
  writeFileSync(
    join(folder, 'chat.ts'),
    `import { external } from '@windtunnel/harness/scenario';
    export default { name: 'chat', description: 'x', system: external(), warmup: '0s', operationTimeout: '30s', loads: { a: {
      executor: 'constant-vus', vus: 10, duration: '3s', workload: { kind: 'websocket', url: 'ws://127.0.0.1:${server.address().port}/',
        send: ({ iteration }) => 'm' + iteration, until: (message, sent) => message.text === sent } } } };`,
  );
  const { scenario, output } = await run(join(folder, 'chat.ts'), { results: folder });
  const [[connects], [trips]] = [scenario.steps, scenario.statistics];
  expect({ connections: connects.count, messages: trips.count }, output).toEqual(counted);
  // Timers may fire a millisecond early. The fastest of each bounds what a busy machine adds.
  expect(connects.serviceTime.min).toBeGreaterThan(HANDSHAKE_MS - 2);
  expect(trips.serviceTime.min).toBeGreaterThan(ANSWER_MS - 2);
  expect(trips.serviceTime.min).toBeLessThan(2 * ANSWER_MS);
  // Each user's last message is answered after the load's three seconds.
  expect(Math.abs(scenario.totals.okPerSecond * 3 - counted.messages)).toBeLessThanOrEqual(10.5);
});
