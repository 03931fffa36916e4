// A host name with several addresses. The resolver is a stand-in, and each address is one of the loopback network.

import dns from 'node:dns';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { type AddressInfo, isIP, type Server, Socket } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import { known } from '../../runtime/assert.ts';
import { onLinux } from '../../runtime/testing/loud-skips.ts';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import { runScript } from '../k6/testing/run-script.ts';
import { reply } from './grpc/testing/server.ts';
import { describeHostAddresses, findHostAddresses } from './host-addresses.ts';
import type { Answer } from './operation.ts';
import { driverOf } from './testing/driver-of.ts';
import { closedPort, sendOnce } from './testing/servers.ts';

const THREE = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];
let names = 0;

/** Returns a new name that has these addresses. */
function register(addresses: readonly string[]): string {
  const found = addresses.map((address) => ({ address, family: isIP(address) }));
  const lookup = (_name: string, _options: unknown, done: (error: null, all: unknown) => void) => setImmediate(done, null, found);
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(lookup as never);
  onTestFinished(() => spy.mockRestore());
  return `shop${++names}.test`;
}

/** Starts a server at each address, and returns their port and their counts of requests. */
async function serveAt(addresses: readonly string[], create: (count: () => void) => Server): Promise<[number, number[]]> {
  const counts = addresses.map(() => 0);
  let port = 0;
  for (const [at, address] of addresses.entries()) {
    const server = create(() => (counts[at] = known(counts[at], 'a count') + 1));
    await once(server.listen(port, address), 'listening');
    onTestFinished(() => void server.close());
    ({ port } = server.address() as AddressInfo);
  }
  return [port, counts];
}

const serveHttp = (count: () => void): Server => createHttpServer((_, response) => (count(), response.end()));

interface Protocol {
  readonly create: (count: () => void) => Server;
  readonly workload: (server: string) => Parameters<typeof driverOf>[0];
}

const PROTOCOLS: Readonly<Record<string, Protocol>> = {
  'HTTP/1.1': {
    create: serveHttp,
    workload: (server) => ({ kind: 'http', url: `http://${server}/`, headers: { connection: 'close' } }),
  },
  'HTTP/2': {
    create: (count) => createHttp2Server((_, response) => (count(), response.end())),
    workload: (server) => ({ kind: 'http', url: `http://${server}/`, http2: true }),
  },
  gRPC: {
    create: (count) => createHttp2Server().on('stream', (stream) => (count(), reply(stream as never, 'a'))),
    workload: () => ({
      kind: 'grpc',
      method: 'windtunnel.test.Calls/Unary',
      proto: join(import.meta.dirname, 'grpc/testing/calls.proto'),
    }),
  },
  WebSocket: {
    create(count) {
      const server = createHttpServer();
      new WebSocketServer({ server }).on('connection', count);
      return server;
    },
    workload: (server) => ({ kind: 'websocket', url: `ws://${server}/` }),
  },
};

/** Sends operations one after the other, each as a new user, until `isDone` or 600 operations. */
async function load({ workload }: Protocol, server: string, isDone: () => boolean): Promise<void> {
  const driver = await driverOf(workload(server), { endpoints: [server] });
  onTestFinished(() => driver.close());
  const { signal } = new AbortController();
  for (let user = 0; user < 600 && !isDone(); user++) {
    const answer: Answer = await driver.invoke({ operation: 'GET', iteration: user, user }, signal);
    expect(answer).toMatchObject({ outcome: 'ok' });
  }
}

function notesOn(server: string): string[] {
  const { hostname, port } = new URL(`http://${server}`);
  return known(findHostAddresses(hostname, port, new VirtualClock()), 'a name').describe();
}

// Only Linux has further loopback addresses without a setting.
describe.skipIf(!onLinux('a name with several addresses'))('on the loopback network', () => {
  describe.each(Object.entries(PROTOCOLS))('%s', (_, protocol) => {
    test('reaches every address, even with one operation at a time, and a note says so', async () => {
      const [port, counts] = await serveAt(THREE, protocol.create);
      const server = `${register(THREE)}:${port}`;
      await load(protocol, server, () => Math.min(...counts) >= 3);
      expect(Math.min(...counts)).toBe(3);
      expect(notesOn(server)).toEqual([`${server} has 3 addresses, which take turns for new connections: ${THREE.join(', ')}`]);
    });

    test('survives a dead address, and a note names it', async () => {
      const [port, counts] = await serveAt(THREE.slice(1), protocol.create);
      const server = `${register(THREE)}:${port}`;
      await load(protocol, server, () => Math.min(...counts) >= 3);
      expect(Math.min(...counts)).toBe(3);
      expect(notesOn(server)[1]).toBe(`connections to ${server} failed at 127.0.0.1, and went to its other addresses instead`);
    });
  });

  test.each([
    ['{}', [2, 2, 2]],
    ["{ dns: { select: 'roundRobin' } }", [2, 2, 2]],
    ["{ dns: { select: 'first' } }", [6, 0, 0]],
  ])('six users of a k6 script with the options %s are divided as %j', async (options, expected) => {
    const [port, counts] = await serveAt(THREE, serveHttp);
    const script = `import http from 'k6/http'; export const options = ${options};
      export default () => { http.get('http://${register(THREE)}:${port}/') }`;
    await runScript(script, { users: 6 });
    expect(counts).toEqual(expected);
  });

  test('the notes of a thread name at most five hosts', async () => {
    const [port] = await serveAt(THREE, serveHttp);
    for (let count = 0; count < 6; count++) await sendOnce({ kind: 'http', url: `http://${register(THREE)}:${port}/` });
    expect(describeHostAddresses().filter((note) => note.includes('has 3 addresses'))).toHaveLength(5);
  });

  test('a request that fails at every address names them all', async () => {
    const port = (await closedPort()).split(':')[1];
    const message = THREE.map((address) => `connect ECONNREFUSED ${address}:${port}`).join('; ');
    expect(await sendOnce({ kind: 'http', url: `http://${register(THREE)}:${port}/` })).toMatchObject({
      code: 'ECONNREFUSED',
      message,
    });
  });
});

test.each(Object.entries(PROTOCOLS))(
  '%s reaches a name like localhost on 127.0.0.1 alone, without a note',
  async (_, protocol) => {
    const [port, counts] = await serveAt(['127.0.0.1'], protocol.create);
    const server = `${register(['::1', '127.0.0.1'])}:${port}`;
    await load(protocol, server, () => counts[0] === 3);
    expect([counts, notesOn(server)]).toEqual([[3], []]);
  },
);

describe('the order of addresses', () => {
  /** Returns a function that plays one connection, and resolves with the addresses that it tried. */
  function rehearse(all: readonly string[], clock: VirtualClock): (silent?: string) => Promise<string[]> {
    const name = register(all);
    const addresses = known(findHostAddresses(name, 80, clock), 'a name');
    return async (silent) => {
      const socket = new Socket();
      addresses.watch(socket);
      const found = await new Promise((resolve) => addresses.lookup(name, { all: true }, (_, ordered) => resolve(ordered)));
      const tried: string[] = [];
      for (const { address } of found as dns.LookupAddress[]) {
        tried.push(address);
        socket.emit('connectionAttempt', address);
        if (address !== silent) break;
        socket.emit('connectionAttemptTimeout', address);
      }
      socket.emit('connect');
      return tried;
    };
  }

  test('leaves the other IP version alone while the preferred one works', async () => {
    const connect = rehearse(['::1', '127.0.0.1'], new VirtualClock());
    expect([await connect(), await connect(), await connect('::1')]).toEqual([['::1'], ['::1'], ['::1', '127.0.0.1']]);
  });

  test('avoids a silent address for ten seconds, and then gives it its turns again', async () => {
    const clock = new VirtualClock();
    const connect = rehearse(THREE, clock);
    const countTries = async (silent?: string): Promise<number> => {
      const tried: string[] = [];
      for (let count = 0; count < 9; count++) tried.push(...(await connect(silent)));
      return tried.filter((address) => address === '127.0.0.2').length;
    };
    expect([await countTries('127.0.0.2'), await countTries()]).toEqual([1, 0]);
    clock.advance(10_000);
    expect(await countTries()).toBe(3);
  });
});
