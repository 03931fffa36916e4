// No caller of a TCP pool gets any part of the response to another caller.

import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import { Pool, type PoolOptions } from './pool.ts';
import { tcpManager, type TcpManagerOptions } from './tcp-manager.ts';

/** The server echoes. It holds back what follows a '|' until the next request on that connection, so that this part is late. */
async function setUp(options: PoolOptions = {}, managerOptions: Partial<TcpManagerOptions> = {}) {
  const accepted: Socket[] = [];
  const server = createServer((socket) => {
    accepted.push(socket);
    let heldBack = '';
    socket.on('error', () => {});
    socket.on('data', (request) => {
      if (request.includes(0)) return;
      const [now = '', later = ''] = String(request).split('|');
      socket.write(heldBack + now);
      heldBack = later;
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const manager = tcpManager({ endpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`], ...managerOptions });
  const pool = new Pool(manager, { max: 1, ...options });
  onTestFinished(async () => {
    await pool.close();
    for (const socket of accepted) socket.destroy();
    server.close();
  });
  return { pool, manager, accepted };
}

async function read(socket: Socket, signal?: AbortSignal): Promise<string> {
  try {
    return String((await once(socket.resume(), 'data', signal && { signal }))[0]);
  } finally {
    socket.pause();
  }
}

function ask(socket: Socket, request: string): Promise<string> {
  socket.write(request);
  // Without a limit, a socket that was wrongly lent again could keep its lease, and the pool would never close.
  return read(socket, AbortSignal.timeout(20_000));
}

async function readUntilTimeout(socket: Socket): Promise<void> {
  const deadline = new AbortController();
  const reading = read(socket, deadline.signal);
  deadline.abort();
  await reading;
}

const ignore = (): void => {};

const UNFINISHED: Readonly<Record<string, (pool: Pool<Socket>) => Promise<unknown>>> = {
  'throws its timeout': (pool) =>
    pool.with((socket) => {
      socket.write('|alice');
      return readUntilTimeout(socket);
    }),
  'throws after half of the response': (pool) =>
    pool.with(async (socket) => {
      throw new Error(await ask(socket, 'ali|ce'));
    }),
  'swallows its timeout': (pool) =>
    pool.with((socket) => {
      socket.write('|alice');
      return readUntilTimeout(socket).catch(ignore);
    }),
  'swallows its timeout after half of the response': (pool) =>
    pool.with(async (socket) => {
      await ask(socket, 'ali|ce');
      await readUntilTimeout(socket).catch(ignore);
    }),
  'does not wait for its second response': (pool) =>
    pool.with(async (socket) => {
      await ask(socket, 'login');
      socket.write('|alice');
    }),
  'writes several pieces at once': (pool) =>
    pool.with((socket) => {
      socket.cork();
      socket.write('|ali');
      socket.write('ce');
      socket.uncork();
    }),
  'leaves its listener after half of the response': (pool) =>
    pool.with((socket) => new Promise((resolve) => socket.on('data', resolve).resume().write('ali|ce'))),
  "gives up at the socket's own timeout": (pool) =>
    pool.with(async (socket) => {
      await ask(socket, 'ali|ce');
      socket.emit('timeout');
    }),
  'is aborted, and returns': (pool) => {
    const controller = new AbortController();
    return pool.with((socket) => ask(socket, 'ali|ce').then(() => controller.abort()), { signal: controller.signal });
  },
  'releases its lease after a timeout': async (pool) => {
    using lease = await pool.acquire();
    lease.value.write('|alice');
    await readUntilTimeout(lease.value);
  },
  'releases its lease after an abort': async (pool) => {
    const controller = new AbortController();
    using lease = await pool.acquire({ signal: controller.signal });
    await ask(lease.value, 'ali|ce');
    controller.abort();
  },
  'releases its lease as suspect': async (pool) => {
    using lease = await pool.acquire();
    await ask(lease.value, 'ali|ce');
    lease.suspect();
  },
};

describe.each([
  ['a new socket', {}, false],
  ['a used socket that needs no check', { recycleAfterIdleMs: Infinity }, true],
])('with %s', (_, options, isUsed) => {
  test.each(Object.entries(UNFINISHED))('the next caller gets its own response if the first one %s', async (_how, giveUp) => {
    const { pool } = await setUp(options);
    if (isUsed) await pool.with((socket) => ask(socket, 'hello'));
    const alice = giveUp(pool).catch(ignore);
    expect(await pool.with((socket) => ask(socket, 'bob'))).toBe('bob');
    await alice;
    expect(pool.statistics).toMatchObject({ created: 2, destroyed: 1 });
  });
});

test('a socket is lent again after whole exchanges, however they were read', async () => {
  const { pool, accepted } = await setUp();
  await pool.with(ignore);
  await pool.with(async (socket) => [await ask(socket, 'one'), await ask(socket, 'two')]);
  await pool.with(async (socket) => {
    socket.write('buffered');
    await vi.waitUntil(() => socket.readableLength > 0, { interval: 1 });
    expect(await read(socket)).toBe('buffered');
  });
  await pool.with(async (socket) => {
    socket.write('pulled');
    await once(socket, 'readable');
    expect(String(socket.read())).toBe('pulled');
  });
  await pool.with(ignore);
  expect([accepted.length, pool.statistics.destroyed]).toEqual([1, 0]);
});

test('a listener that an extended manager adds to each new socket may stay', async () => {
  const { manager } = await setUp();
  await using pool = new Pool({ ...manager, create: async (signal) => (await manager.create(signal)).on('data', ignore) });
  await pool.with(ignore);
  for (const text of ['one', 'two']) expect(await pool.with((socket) => ask(socket, text))).toBe(text);
  expect(pool.statistics.created).toBe(1);
});

test('a manager that only passes on recycle refuses a socket that awaits a response', async () => {
  const { manager } = await setUp();
  const socket = await manager.create(new AbortController().signal);
  socket.write('|alice');
  expect(() => manager.recycle(socket)).toThrow('still awaits a response');
  await manager.destroy(socket);
});

test.each([
  [true, 2],
  [false, 1],
])('with expectsResponses %s, writes without a response arrive whole, on %i sockets', async (expectsResponses, sockets) => {
  const { pool, accepted } = await setUp({}, { expectsResponses });
  // The kernel does not take so many bytes at once.
  const message = Buffer.alloc(16 << 20);
  for (let sent = 0; sent < 2; sent++) await pool.with((socket) => void socket.write(message));
  const countReceived = () => accepted.reduce((total, { bytesRead }) => total + bytesRead, 0);
  await vi.waitUntil(() => countReceived() === 2 * message.length, { timeout: 30_000, interval: 5 });
  expect(accepted).toHaveLength(sockets);
});

test('a released socket is closed without its last writes if the server never reads them', async () => {
  const clock = new VirtualClock();
  const { manager, accepted } = await setUp({}, { clock });
  const socket = await manager.create(new AbortController().signal);
  (await vi.waitUntil(() => accepted[0], { interval: 1 })).pause();
  const checkRelease = manager.watch?.(socket);
  socket.write(Buffer.alloc(64 << 20));
  expect(() => checkRelease?.(false)).toThrow('still awaits a response');
  const closed = manager.destroy(socket);
  expect(socket.destroyed).toBe(false);
  clock.advance(10_000);
  await closed;
  expect(socket.destroyed).toBe(true);
});
