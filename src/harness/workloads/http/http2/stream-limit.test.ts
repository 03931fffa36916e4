// nginx-counts.long.test.ts has the same against nginx.

import { once } from 'node:events';
import { createServer } from 'node:http2';
import { expect, onTestFinished, test } from 'vitest';
import { driverOf } from '../../testing/driver-of.ts';
import { closedPort } from '../../testing/servers.ts';

async function burst(address, count, more = {}) {
  const driver = await driverOf({ kind: 'http', url: `http://${address}/`, http2: true, timeout: '20s', ...more });
  onTestFinished(() => driver.close());
  const { signal } = new AbortController();
  return Promise.all(Array.from({ length: count }, () => driver.invoke({ operation: 'GET', iteration: 0, user: 0 }, signal)));
}

test.each([
  [{}, 30, 10],
  [{ connections: 2 }, 6, 2],
])(
  'a server that allows 3 streams, with %j, has %d requests at a time on %d connections',
  async (more, together, connections) => {
    const [held, sessions, ids] = [[], [], []];
    const server = createServer({ settings: { maxConcurrentStreams: 3 } }).on('session', (session) => sessions.push(session));
    server.on('stream', (stream) => {
      ids.push(stream.id);
      if (held.push(stream) === together) for (const each of held.splice(0)) each.respond({}, { endStream: true });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const answers = await burst(`127.0.0.1:${server.address().port}`, 30, more);
    expect(answers.filter(({ outcome }) => outcome !== 'ok')).toEqual([]);
    expect(sessions).toHaveLength(connections);
    // A stream that was refused would have used up an id.
    expect(Math.max(...ids)).toBe(2 * (30 / connections) - 1);
  },
);

test('requests to a server that is not there fail for that reason', async () => {
  expect(new Set((await burst(await closedPort(), 150)).map(({ code }) => code))).toEqual(new Set(['ECONNREFUSED']));
});
