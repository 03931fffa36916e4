// Over real sockets. Covers which failures are certain, and servers that misbehave.

import { join } from 'node:path';
import { type sendUnaryData, Server, ServerCredentials, type ServerUnaryCall, status as grpcStatus } from '@grpc/grpc-js';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { startFakeNode } from '../../../reference/rpc/testing/fake-node.ts';
import type { Answer } from '../operation.ts';
import type { GrpcWorkload } from './inputs.ts';
import { closedPort, rawServer, driversOf } from '../testing/servers.ts';

const PROTO = join(import.meta.dirname, 'testing/calls.proto');
const METHOD = 'windtunnel.test.Calls/Unary';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

type Call = ServerUnaryCall<{ readonly text?: string }, Buffer>;

/** Starts a server of Calls that replies with bytes. Resolves with its address. */
async function serverOf(unary: (call: Call, reply: sendUnaryData<Buffer>) => void): Promise<string> {
  const { Unary } = loadSync(PROTO)['windtunnel.test.Calls'] as ServiceDefinition;
  const server = new Server();
  server.addService(
    { Unary: { ...known(Unary, 'the method'), responseSerialize: (bytes: object) => bytes as Buffer } },
    {
      Unary: unary as never,
    },
  );
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error ? reject(error) : resolve(bound),
    ),
  );
  cleanups.push(() => server.forceShutdown());
  return `127.0.0.1:${port}`;
}

type Send = (options?: { readonly signal?: AbortSignal; readonly timeoutMs?: number }) => Promise<Answer>;

async function caller(workload: Partial<GrpcWorkload>, ...endpoints: string[]): Promise<Send> {
  const grpc = { kind: 'grpc', proto: PROTO, method: METHOD, ...workload } as const;
  const drivers = await driversOf(grpc, { endpoints });
  cleanups.push(() => drivers.close());
  const operation = { load: 'a', operation: grpc.method, iteration: 0, user: 0 };
  return ({ signal = new AbortController().signal, timeoutMs } = {}) => drivers.invoke(operation, signal, timeoutMs);
}

test('request and metadata arrive as they were given, at the endpoints in turn, with the deadline', async () => {
  const seen: unknown[] = [];
  const answering = (at: number) =>
    serverOf((call, reply) => {
      const { metadata } = call;
      seen.push([at, call.request.text, metadata.get('own'), metadata.get('own-bin')]);
      const leftMs = Number(call.getDeadline()) - systemClock.wallTime();
      // Rounded to a second, because the call carries a duration and clocks differ.
      expect(leftMs > 0 && leftMs <= 31_000).toBe(true);
      reply(null, Buffer.alloc(0));
    });
  const send = await caller(
    { request: { text: 'hello' }, metadata: { own: 'v', 'own-bin': 'AAE=' } },
    await answering(0),
    await answering(1),
  );
  for (let call = 0; call < 3; call++) expect(await send()).toMatchObject({ outcome: 'ok' });
  expect(seen).toEqual([0, 1, 0].map((at) => [at, 'hello', ['v'], [Buffer.from([0, 1])]]));
});

test.each<[keyof typeof grpcStatus, 'fail' | 'info']>([
  ['INVALID_ARGUMENT', 'fail'],
  ['FAILED_PRECONDITION', 'fail'],
  ['UNAUTHENTICATED', 'fail'],
  ['UNAVAILABLE', 'info'],
  ['INTERNAL', 'info'],
  ['ABORTED', 'info'],
  ['RESOURCE_EXHAUSTED', 'info'],
])('a server that says %s: %s', async (code, outcome) => {
  const address = await serverOf((_, reply) => reply({ code: grpcStatus[code], details: 'no' }));
  expect(await (await caller({}, address))()).toMatchObject({ outcome, code });
});

test('a method that the server does not have', async () => {
  const address = await serverOf((_, reply) => reply(null, Buffer.alloc(0)));
  const method = 'windtunnel.test.Calls/Nothing';
  expect(await (await caller({ method }, address))()).toMatchObject({ outcome: 'fail', code: 'UNIMPLEMENTED' });
});

test("any service: Windtunnel's own contract, from its .proto file", async () => {
  const node = await startFakeNode(async () => ({ results: [{ columns: ['a'], rows: [[1]], rowsAffected: 0 }] }));
  cleanups.push(() => node.close());
  const workload = {
    proto: 'src/reference/rpc/query.proto',
    method: 'windtunnel.v1.QueryService/ExecuteQuery',
    request: { query: 'select ?', params: [{ integer_value: 7 }], timeout_ms: 1_000 },
  };
  expect(await (await caller(workload, node.endpoint))()).toMatchObject({ outcome: 'ok' });
  expect(node.queries).toMatchObject([{ sql: 'select ?', params: [7] }]);
});

describe('what got no answer', () => {
  test('nobody listens: not sent', async () => {
    const send = await caller({}, await closedPort());
    expect(await send()).toMatchObject({ outcome: 'fail', code: 'UNAVAILABLE' });
  });

  test('the deadline, when it was sent and when there was not even a connection', async () => {
    const asked = vi.fn<(call: Call) => void>();
    const send = await caller({}, await serverOf(asked));
    expect(await send({ timeoutMs: 300 })).toMatchObject({ outcome: 'info', code: 'DEADLINE_EXCEEDED' });
    expect(asked).toHaveBeenCalledOnce();
    const silent = await rawServer(() => {});
    cleanups.push(() => silent.close());
    expect(await (await caller({}, silent.address))({ timeoutMs: 300 })).toMatchObject({
      outcome: 'fail',
      code: 'DEADLINE_EXCEEDED',
    });
  });

  test('an abort cancels the call, at the server too', async () => {
    const abort = new AbortController();
    const cancelled = vi.fn<() => void>();
    const send = await caller(
      {},
      await serverOf((call) => {
        call.on('cancelled', cancelled);
        abort.abort();
      }),
    );
    expect(await send({ signal: abort.signal })).toMatchObject({ outcome: 'info', code: 'CANCELLED' });
    await vi.waitFor(() => expect(cancelled).toHaveBeenCalledOnce());
    expect(await send({ signal: AbortSignal.abort() })).toMatchObject({ code: 'CANCELLED' });
  });

  test('a connection that breaks under the call', async () => {
    const address = await serverOf((call) => {
      (
        call as unknown as { readonly call: { readonly stream: { readonly session: { destroy(): void } } } }
      ).call.stream.session.destroy();
    });
    expect(await (await caller({}, address))()).toMatchObject({ outcome: 'info' });
  });
});

describe('a server that misbehaves', () => {
  test.each<[string, string, Answer]>([
    ['speaks something else', 'HTTP/1.1 400 Bad Request\r\n\r\n', { outcome: 'fail', code: 'UNAVAILABLE' }],
    ['sends garbage', '\u0000\u0001\u0002'.repeat(1_000), { outcome: 'fail', code: 'UNAVAILABLE' }],
  ])('%s', async (_, text, answer) => {
    const server = await rawServer((socket) => socket.write(text));
    cleanups.push(() => server.close());
    expect(await (await caller({}, server.address))({ timeoutMs: 5_000 })).toMatchObject(answer);
  });

  test('does not speak gRPC, or not without TLS, and the message says so', async () => {
    const web = await rawServer((socket) => socket.write('HTTP/1.1 400 Bad Request\r\n\r\n'));
    const secret = await rawServer((socket) => socket.destroy());
    for (const server of [web, secret]) cleanups.push(() => server.close());
    for (const [{ address }, words] of [
      [web, 'does not speak HTTP/2'],
      [secret, 'does it expect TLS?'],
    ] as const) {
      expect(await (await caller({}, address))()).toMatchObject({ message: expect.stringContaining(words) as string });
    }
  });

  test('does not speak TLS, and the message names the option', async () => {
    const address = await serverOf((_, reply) => reply(null, Buffer.alloc(0)));
    expect(await (await caller({ tls: true }, address))()).toMatchObject({
      outcome: 'fail',
      message: 'no connection: the server does not speak TLS there: leave out tls (--tls)',
    });
  });

  test('replies with what is no such message', async () => {
    const address = await serverOf((_, reply) => reply(null, Buffer.from([0x0a, 0xff, 0xff])));
    expect(await (await caller({}, address))()).toMatchObject({ outcome: 'info', code: 'INTERNAL' });
  });

  test('replies with more than a client takes, and the next call is none the worse', async () => {
    let size = 8 << 20;
    const address = await serverOf((_, reply) => {
      reply(null, Buffer.alloc(size));
      size = 0;
    });
    const send = await caller({}, address);
    expect(await send()).toMatchObject({ outcome: 'info', code: 'RESOURCE_EXHAUSTED' });
    expect(await send()).toMatchObject({ outcome: 'ok' });
  });
});

test('a workload without endpoints is refused', async () => {
  await expect(caller({})).rejects.toThrow('loads.a.workload is for gRPC servers, but the system has none');
});
