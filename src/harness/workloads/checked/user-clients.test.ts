import { afterEach, describe, expect, test, vi } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { Answer } from '../operation.ts';
import type { ClientContext, Workload } from '../../scenario/scenario.ts';
import { closedPort, httpServer } from '../testing/servers.ts';
import type { Call } from '../action.ts';
import { clientsOptions, type ValidClients } from '../clients/options.ts';
import { driverOf, type TestDriver } from '../testing/driver-of.ts';

const { signal } = new AbortController();
const cleanup: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of cleanup.splice(0)) await close();
});

interface Options {
  readonly clock?: VirtualClock;
  readonly httpEndpoints?: readonly string[];
  readonly namespace?: string;
  readonly preparesSystem?: boolean;
  readonly clients?: ValidClients | undefined;
}

async function clientsOf(workload: Workload, options: Options = {}): Promise<TestDriver<Call>> {
  const services = { api: ['a:1', 'a:2'], database: ['b:1'] };
  const clients = await driverOf<Call>(workload, { load: 'own', timeoutMs: 1_000, services, ...options });
  cleanup.push(() => clients.close());
  return clients;
}

type Registers = Extract<Workload, { kind: 'registers' }>;
const registers = (client: Registers['client']): Workload => ({ kind: 'registers', ...(client && { client }) });

function calling(clients: TestDriver<Call>) {
  return (operation: string, more: { key?: number; value?: unknown; user?: number } = { key: 3 }, timeoutMs?: number) =>
    clients.invoke({ kind: 'call', workload: 'registers', user: 0, operation, ...more }, signal, timeoutMs);
}

/** Outcomes of a read, a write and a cas that all throw the same error. */
async function whenThrown(thrown: unknown): Promise<Answer['outcome'][]> {
  const fail = () => Promise.reject(thrown);
  const call = calling(await clientsOf(registers(() => ({ read: fail, write: fail, cas: fail }))));
  const answers = [await call('read'), await call('write', { key: 3, value: 1 }), await call('cas', { key: 3, value: [1, 2] })];
  return answers.map(({ outcome }) => outcome);
}

describe('an operation', () => {
  test('that resolves is ok, and the numbers of a read are numbers however they are kept', async () => {
    const held: Record<string, unknown> = { 0: 7, 1: '7', 2: 7n, 3: undefined, 4: null, 5: 'seven', 6: Number.NaN };
    const call = calling(await clientsOf(registers(() => ({ read: async (key) => held[key], write: async () => 'whatever' }))));
    const values = [];
    for (const key of Object.keys(held)) values.push(await call('read', { key: Number(key) }));
    expect(values).toEqual([7, 7, 7, null, null, 'seven', 'NaN'].map((value) => ({ outcome: 'ok', value })));
    expect(await call('write', { key: 1, value: 5 })).toEqual({ outcome: 'ok' });
  });

  test('that throws may have been applied, but a read has changed nothing', async () => {
    expect(await whenThrown(new Error('reset'))).toEqual(['fail', 'info', 'info']);
    expect(await whenThrown('no error at all')).toEqual(['fail', 'info', 'info']);
  });

  test('has failed when its error says so, but not when the last attempt of a library was refused', async () => {
    expect(await whenThrown(Object.assign(new Error('refused'), { maybeApplied: false }))).toEqual(['fail', 'fail', 'fail']);
    const cause = Object.assign(new Error('connect'), { code: 'ECONNREFUSED' });
    expect(await whenThrown(new TypeError('fetch failed', { cause }))).toEqual(['fail', 'info', 'info']);
  });

  test('that answers false has not found what it asked for, and changed nothing', async () => {
    const call = calling(
      await clientsOf(registers(() => ({ read: async () => 1, write: async () => false, cas: async () => false }))),
    );
    expect(await call('cas', { key: 1, value: [1, 2] })).toEqual({ outcome: 'fail', code: 'cas-mismatch' });
    // A write need not find anything.
    expect(await call('write', { key: 1, value: 2 })).toEqual({ outcome: 'ok' });
  });

  test('that takes too long may have been applied, and its client is not used again', async () => {
    const clock = new VirtualClock();
    const signals: AbortSignal[] = [];
    const closed = vi.fn<() => void>();
    const client = (context: ClientContext) => {
      signals.push(context.signal);
      return { read: async () => 1, write: () => new Promise(() => {}), close: closed };
    };
    const call = calling(await clientsOf(registers(client), { clock }));
    await call('read');
    const made = signals.length;
    const answer = call('write', { key: 1, value: 2 });
    clock.advance(1_001);
    expect(await answer).toMatchObject({ outcome: 'info', code: 'deadline-exceeded' });
    expect(signals.map(({ aborted }) => aborted)).toEqual([false, true]);
    expect(closed).toHaveBeenCalledTimes(1);
    await call('read');
    expect(signals).toHaveLength(made + 1);
  });
});

describe('a client', () => {
  test('is made once for each user, and again after an error that leaves doubt', async () => {
    const users: number[] = [];
    let thrown: Error | undefined;
    const client = ({ user }: ClientContext) => {
      users.push(user);
      return { read: async () => 1, write: async () => thrown && Promise.reject(thrown) };
    };
    const call = calling(await clientsOf(registers(client)));
    for (const user of [0, 1, 0, 1]) await call('read', { key: 1, user });
    // The first client shows which functions there are, and reads everything back at the end.
    expect(users).toEqual([-1, 0, 1]);
    thrown = Object.assign(new Error('refused'), { maybeApplied: false });
    await call('write', { key: 1, value: 2, user: 0 });
    await call('read', { key: 1, user: 0 });
    expect(users).toEqual([-1, 0, 1]);
    thrown = new Error('reset');
    await call('write', { key: 1, value: 2, user: 0 });
    await call('read', { key: 1, user: 0 });
    expect(users).toEqual([-1, 0, 1, 0]);
  });

  test('sets the system up in one generator only', async () => {
    const setup = vi.fn<() => Promise<void>>(async () => {});
    const workload = registers(() => ({ setup, read: async () => 1, write: async () => {} }));
    await clientsOf(workload, { preparesSystem: false });
    expect(setup).not.toHaveBeenCalled();
    await clientsOf(workload);
    expect(setup).toHaveBeenCalledTimes(1);
  });

  test('finds the members of each service in turn, and names that are those of the run', async () => {
    const contexts: ClientContext[] = [];
    const read = vi.fn<(key: string) => Promise<number>>(async () => 1);
    const client = (context: ClientContext) => {
      contexts.push(context);
      return { read, write: async () => {} };
    };
    await calling(await clientsOf(registers(client), { namespace: '_k3x' }))('read');
    expect(read).toHaveBeenCalledWith('k3x-3');
    const [{ address, addresses, run }] = contexts as [ClientContext];
    expect([address('api'), address('api'), address('api'), address()]).toEqual(['a:1', 'a:2', 'a:1', 'b:1']);
    expect({ addresses, run }).toEqual({ addresses: { api: ['a:1', 'a:2'], database: ['b:1'] }, run: 'k3x' });
    expect(() => address('databse')).toThrow("no service is called 'databse'; there are api, database; did you mean 'database'?");
  });

  test.each<[string, unknown, string]>([
    ['lacks a function', { read: async () => 1 }, 'must return an object with the function write(key, value); it has read'],
    [
      'has one that nobody would call',
      { read: async () => 1, write: async () => {}, compareAndSet: async () => true },
      "has a function 'compareAndSet', but the operations are read, write, cas, setup, close",
    ],
    ['is none', 5, 'must return an object with a function for each operation'],
  ])('that %s is refused before the load', async (_, client, message) => {
    await expect(clientsOf(registers(() => client as never))).rejects.toThrow(`loads.own.workload.client ${message}`);
  });

  test('without a function that it need not have is not asked for it', async () => {
    const clients = await clientsOf(registers(() => ({ read: async () => 1, write: async () => {} })));
    expect(clients.without).toContain('cas');
  });
});

describe('requests of a client', () => {
  const overHttp = (address: string) =>
    clientsOf(
      registers(({ http }) => ({
        read: async (key) => (await http.get(`/${key}`, { expect: [200, 404] })).json(),
        write: (key, value) => http.put(`/${key}`, { json: { value } }),
      })),
      { httpEndpoints: [address] },
    ).then(calling);

  test('fail by their status: after some the request may have been carried out', async () => {
    const server = await httpServer((request, response) => {
      response.statusCode = Number(request.url?.slice(1));
      response.end(request.method === 'GET' ? '4' : undefined);
    });
    cleanup.push(() => server.close());
    const call = await overHttp(server.address);
    const write = (status: number) => call('write', { key: status, value: 1 });
    expect(await write(204)).toEqual({ outcome: 'ok' });
    expect(await write(409)).toMatchObject({ outcome: 'fail', code: 'HTTP_409' });
    expect(await write(500)).toMatchObject({ outcome: 'info', code: 'HTTP_500' });
    expect(await call('read', { key: 404 })).toEqual({ outcome: 'ok', value: 4 });
    expect(await call('read', { key: 500 })).toMatchObject({ outcome: 'fail', code: 'HTTP_500' });
  });

  test('have not been applied where nobody listens', async () => {
    const call = await overHttp(await closedPort());
    expect(await call('write', { key: 1, value: 1 })).toMatchObject({ outcome: 'fail', code: 'ECONNREFUSED' });
  });

  test('may have been applied if an earlier one of the same operation was', async () => {
    const server = await httpServer((request, response) => {
      response.statusCode = Number(request.url?.slice(1));
      response.end();
    });
    cleanup.push(() => server.close());
    const nowhere = `http://${await closedPort()}/`;
    const client = ({ http }: ClientContext) => ({
      read: async () => 1,
      async write(status: string) {
        await http.put(`/${status}`).catch(() => {});
        await http.put(nowhere);
      },
    });
    const call = calling(await clientsOf(registers(client), { httpEndpoints: [server.address] }));
    const outcomes = [];
    for (const key of [500, 204, 409]) outcomes.push(await call('write', { key, value: 1 }, 60_000));
    expect(outcomes).toMatchObject(['info', 'info', 'fail'].map((outcome) => ({ outcome, code: 'ECONNREFUSED' })));
  });

  test.each([
    ['carry no cookie that an answer has set', undefined, undefined],
    ['carry cookies if `clients` asks for it', { http: { cookies: true } }, 'session=1'],
  ])('%s', async (_, asked, cookie) => {
    const sent: (string | undefined)[] = [];
    const server = await httpServer((request, response) => {
      sent.push(request.headers.cookie);
      response.setHeader('set-cookie', 'session=1').end();
    });
    cleanup.push(() => server.close());
    const client = ({ http }: ClientContext) => ({ read: async () => 1, write: () => http.put('/') });
    const clients = asked && clientsOptions.parse(asked);
    const call = calling(await clientsOf(registers(client), { httpEndpoints: [server.address], clients }));
    for (const value of [1, 2]) await call('write', { key: 1, value }, 60_000);
    expect(sent).toEqual([undefined, cookie]);
  });

  test('that nothing awaits fail their operation, or one more if that has ended', async () => {
    const nowhere = `http://${await closedPort()}/`;
    const client = ({ http }: ClientContext) => ({
      read: async () => void http.get(nowhere),
      async write(key: string) {
        const request = http.put(nowhere);
        if (key === '1') void request.then(() => {});
        await request.catch(() => {});
      },
    });
    const clients = await clientsOf(registers(client));
    const late: unknown[] = [];
    clients.watchFailures?.(({ operation }, failure) => void late.push({ operation, ...failure }));
    const call = calling(clients);
    const unhandled = { outcome: 'info', code: 'ECONNREFUSED', message: expect.stringContaining('no code awaited') as string };
    expect(await call('write', { key: 1, value: 1 }, 60_000)).toMatchObject(unhandled);
    expect(await call('write', { key: 2, value: 2 }, 60_000)).toEqual({ outcome: 'ok' });
    await call('read');
    await vi.waitFor(() => expect(late).toMatchObject([{ operation: 'read', ...unhandled }]), 30_000);
    expect(clients.notes?.()).toEqual([]);
  });

  test('end with their operation, and then may have been carried out', async () => {
    const server = await httpServer(() => {});
    cleanup.push(() => server.close());
    const call = await overHttp(server.address);
    expect(await call('write', { key: 1, value: 1 }, 50)).toMatchObject({ outcome: 'info' });
    await vi.waitFor(() => expect(server.open()).toBe(0));
  });
});

test.for(['throws', 'catches'])('a misspelt option of a request fails the operation of a client that %s', async (habit) => {
  const server = await httpServer((_, response) => response.end('1'));
  cleanup.push(() => server.close());
  const client = ({ http }: ClientContext) => ({
    read: () => http.get('/', { expectStatus: 201 }).catch((error: Error) => (habit === 'throws' ? Promise.reject(error) : null)),
    write: async () => {},
  });
  const call = calling(await clientsOf(registers(client), { httpEndpoints: [server.address] }));
  expect(await call('read')).toMatchObject({
    outcome: 'fail',
    code: 'REQUEST_FAILED',
    message: expect.stringContaining("a request has no option 'expectStatus'"),
  });
});
