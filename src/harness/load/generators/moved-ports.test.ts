import { once } from 'node:events';
import { connect, type LookupFunction, Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { httpServer } from '../../workloads/testing/servers.ts';
import { followMovedPorts, refuseEarlyConnections } from './moved-ports.ts';

async function startServers() {
  const user = await httpServer((_, response) => response.end('user'));
  const run = await httpServer((_, response) => response.end('run'));
  onTestFinished(async () => void (await Promise.all([user.close(), run.close()])));
  const port = Number(user.address.replace(/.*:/, ''));
  return { port, moved: { [port]: run.address } };
}

async function ask(socket: Socket): Promise<string | undefined> {
  socket.write('GET / HTTP/1.0\r\n\r\n');
  return (await text(socket)).split('\n').at(-1);
}

const lookup: LookupFunction = (_name, _options, done) => void setImmediate(done, null, [{ address: '127.0.0.1', family: 4 }]);

test.each<[string, (port: number) => Promise<unknown>]>([
  ['fetch', async (port) => (await fetch(`http://localhost:${port}`)).text()],
  ['a port alone', (port) => ask(connect(port))],
  ['a socket of its own', (port) => ask(new Socket().connect(port, '127.0.0.1'))],
  [
    'a callback',
    (port) =>
      new Promise((resolve) => {
        const socket = connect(port, () => resolve(ask(socket)));
      }),
  ],
  ['the name that a broker advertises', (port) => ask(connect({ port, host: 'host.docker.internal', lookup }))],
  ['a name that leads to this machine', (port) => ask(connect({ port, host: 'shop.test', lookup }))],
])("a client with %s reaches the run's service", async (_, send) => {
  const { port, moved } = await startServers();
  using _ports = followMovedPorts(moved);
  expect(await send(port)).toBe('run');
});

test('another host is left alone', async () => {
  const { port, moved } = await startServers();
  using _ports = followMovedPorts(moved);
  const unknown: LookupFunction = (_name, _options, done) => void setImmediate(done, new Error('no such host'), []);
  await expect(ask(connect({ port, host: 'other.invalid', lookup: unknown }))).rejects.toThrow('no such host');
});

test('the destination of traces is left alone, and so is every port after the run', async () => {
  const { port, moved } = await startServers();
  followMovedPorts(moved)[Symbol.dispose]();
  using _ports = followMovedPorts(moved, `http://localhost:${port}/v1/traces`);
  expect(await ask(connect(port, '127.0.0.1'))).toBe('user');
});

test('a connection from before the run is refused', async () => {
  const { port, moved } = await startServers();
  refuseEarlyConnections(moved);
  const socket = connect(port, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  expect(() => refuseEarlyConnections(moved)).toThrow(`has connected to the port ${port}`);
});
