import { once } from 'node:events';
import { connect, createServer, type LookupFunction, type NetConnectOpts } from 'node:net';
import { expect, test } from 'vitest';
import { listen } from '../../../runtime/listen.ts';
import { followMovedPorts } from './moved-ports.ts';
import { refuseOutsideConnections } from './outside-connections.ts';

const lookup: LookupFunction = (_name, _options, done) => void setImmediate(done, null, [{ address: '127.0.0.1', family: 4 }]);

test("only the run's own server is reached, by its address, a name or a moved port", async () => {
  let reached = 0;
  await using own = createServer((socket) => socket.destroy());
  await using other = createServer((socket) => (reached++, socket.destroy()));
  const port = await listen(own);
  const otherPort = await listen(other);
  const refused: string[] = [];
  const boundary = { machine: [], ports: [port], paths: [], subnets: [], allowed: [] };
  using _guard = refuseOutsideConnections(boundary, (address) => refused.push(address));
  using _moved = followMovedPorts({ 7: `127.0.0.1:${port}` });
  const open = async (options: NetConnectOpts): Promise<void> => {
    const socket = connect(options);
    await once(socket, 'connect').finally(() => socket.destroy());
  };

  for (const options of [{ host: '127.0.0.1', port }, { host: 'shop.test', port, lookup }, { port: 7 }]) await open(options);
  for (const options of [
    { host: '127.0.0.1', port: otherPort },
    { host: 'login.test', port: otherPort, lookup },
    { path: '/none.sock' },
  ])
    await expect(open(options)).rejects.toThrow('outside the run');
  await expect(fetch(`https://localhost:${otherPort}`)).rejects.toThrow('fetch failed');
  expect([...new Set(refused)]).toEqual([`localhost:${otherPort}`, `login.test:${otherPort}`, '/none.sock']);
  expect(reached).toBe(0);
});
