// Servers on loopback, well-behaved and not, and drivers that load them.

import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Server, type Socket } from 'node:net';
import { sleep, systemClock } from '../../../runtime/clock.ts';
import { garbageCollector } from '../../../runtime/garbage-collector.ts';
import { Random } from '../../../runtime/random.ts';
import type { Answer } from '../operation.ts';
import { connectDrivers, type Drivers } from '../../load/generators/connect.ts';
import { scenarioOf } from '../../load/users/testing/fake-server.ts';
import type { Load } from '../../scenario/loads.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { HttpWorkload } from '../http/inputs.ts';
import type { Workload } from '../registry.ts';
import { driverOf } from './driver-of.ts';

export interface TestServer {
  /** host:port */
  readonly address: string;
  /** Number of connections ever made. */
  readonly connections: () => number;
  readonly open: () => number;
  close(): Promise<void>;
}

export function httpServer(answer: RequestListener): Promise<TestServer> {
  return listening(createServer({ keepAliveTimeout: 60_000 }, answer));
}

const PIECE = Buffer.alloc(1 << 20);
const PIECES = 64;
const HUGE_BODY_BYTES = PIECES * PIECE.length;

/**
 * Answers every request with `HUGE_BODY_BYTES` bytes. `kept` tells for each answer whether this
 * process, which also runs the client, still held more than half of them at the end.
 */
export async function hugeBodyServer(): Promise<TestServer & { readonly kept: readonly boolean[] }> {
  const collectGarbage = garbageCollector();
  const liveBytes = () => {
    collectGarbage();
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  };
  const kept: boolean[] = [];
  const answer = async (response: ServerResponse) => {
    const limit = liveBytes() + HUGE_BODY_BYTES / 2;
    for (let piece = 0; piece < PIECES; piece++) await new Promise((sent) => response.write(PIECE, sent));
    // V8 frees the memory of collected buffers in the background.
    for (let tries = 0; tries < 50 && liveBytes() > limit; tries++) await sleep(systemClock, 10);
    kept.push(liveBytes() > limit);
    response.end();
  };
  const server = await httpServer((_, response) => void answer(response));
  return { ...server, kept };
}

/** @param answer receives the number of the request on its connection, from 0 */
export function rawServer(answer: (socket: Socket, request: number) => void): Promise<TestServer> {
  return listening(
    createTcpServer((socket) => {
      let requests = 0;
      socket.on('error', () => {});
      socket.on('data', () => answer(socket, requests++));
    }),
  );
}

async function listening(server: Server): Promise<TestServer> {
  const sockets = new Set<Socket>();
  let connections = 0;
  server.on('connection', (socket: Socket) => {
    connections++;
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    connections: () => connections,
    open: () => sockets.size,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of sockets) socket.destroy();
      }),
  };
}

export async function closedPort(): Promise<string> {
  const server = await httpServer(() => {});
  await server.close();
  return server.address;
}

/** Connects the drivers for a single load `a`. */
export function driversOf(
  workload: Workload,
  addresses: { readonly endpoints?: readonly string[]; readonly httpEndpoints?: readonly string[] } = {},
  more: Partial<Scenario> = {},
): Promise<Drivers> {
  const load = { executor: 'constant-vus', vus: 1, duration: '10s', workload } as Load;
  return connectDrivers({
    endpoints: [],
    httpEndpoints: [],
    ...addresses,
    scenario: scenarioOf({ a: load }, { operationTimeout: '30s', ...more }),
    clock: systemClock,
    random: new Random(1),
  });
}

/** Sends the first request of a workload, with a driver of its own. */
export async function sendOnce(workload: HttpWorkload): Promise<Answer> {
  const driver = await driverOf(workload);
  try {
    return await driver.invoke({ operation: 'GET', iteration: 0, user: 0 }, new AbortController().signal);
  } finally {
    await driver.close();
  }
}
