import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { flowOf } from '../testing/flow-of.ts';

test("one user's slow code adds nothing to the time of a response that had already arrived for another", async () => {
  const waiting: Socket[] = [];
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', () => {
      if (waiting.push(socket) === 2) for (const each of waiting) each.write('HTTP/1.1 204 No Content\r\n\r\n');
      // Block the thread, so that both responses have arrived when it reads again.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    });
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  let nowMs = 0;
  const durations: number[] = [];
  const flow = await flowOf(
    async ({ http }) => {
      durations.push((await http.get('/')).timings.duration);
      nowMs += 1_000;
    },
    { httpEndpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`], clock: { ...systemClock, now: () => nowMs } },
  );

  await Promise.all([flow.as(0), flow.as(1)]);

  expect(durations).toEqual([0, 0]);
});
