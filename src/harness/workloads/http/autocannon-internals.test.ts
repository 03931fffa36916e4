// Names each private part of autocannon that autocannon-connection.ts uses. Its public interface
// can neither hold back a request nor report a lost one. If a test fails after an upgrade, read
// autocannon's lib/httpClient.js and adapt that file.

import { once } from 'node:events';
import { createRequire } from 'node:module';
import { type AddressInfo, createServer, Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import type { AutocannonClient } from './autocannon-connection.ts';

const autocannon = createRequire(import.meta.url)('autocannon') as (options: object) => PromiseLike<unknown> & { stop(): void };

const OK = 'HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nhi';

/** Connects one client that pipelines two requests. The test plays the server. */
async function connect<T>(setUp: (client: AutocannonClient) => T) {
  const server = createServer((socket) => socket.on('error', () => {}).resume());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const made = Promise.withResolvers<{ client: AutocannonClient; seen: T }>();
  const run = autocannon({
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    connections: 1,
    pipelining: 2,
    duration: 600,
    timeout: 600,
    sampleInt: 10,
    skipAggregateResult: true,
    setupClient: (client: AutocannonClient) => made.resolve({ client, seen: setUp(client) }),
  });
  onTestFinished(async () => {
    run.stop();
    await run;
    server.close();
  });
  const [peer] = (await once(server, 'connection')) as [Socket];
  const { client, seen } = await made.promise;
  /** Resolves when the client has parsed the text. */
  const answer = async (text: string) => {
    const parsed = once(known(client.conn, 'the client has connected'), 'data');
    peer.write(text);
    await parsed;
  };
  return { client, seen, peer, server, answer };
}

test('_connect makes the first `conn` after setupClient, and a new one when it ends', async () => {
  const { client, seen, peer, server } = await connect((made) => ({ conn: made.conn, calls: vi.spyOn(made, '_connect') }));
  const first = client.conn;
  expect([seen.conn, seen.calls.mock.calls.length, client.secure]).toEqual([undefined, 1, false]);
  expect(first).toBeInstanceOf(Socket);
  peer.end();
  await once(server, 'connection');
  expect(seen.calls).toHaveBeenCalledTimes(2);
  expect(client.conn).not.toBe(first);
});

test('_doRequest is called for each pipelined request, and after each answer', async () => {
  const { seen, answer } = await connect((client) => vi.spyOn(client, '_doRequest'));
  expect(seen).toHaveBeenCalledTimes(2);
  await answer(OK);
  expect(seen).toHaveBeenCalledTimes(3);
});

test('nothing is sent but by _doRequest', async () => {
  const { client } = await connect((made) => vi.spyOn(made, '_doRequest').mockReturnValue());
  expect(client.conn?.bytesWritten).toBe(0);
});

test('timeoutTicker is set before _connect, and is read anew for each request', async () => {
  const ticker = { reschedule: vi.fn<() => void>(), clear: vi.fn<() => void>() };
  const { client } = await connect((made) => {
    const original = made._connect.bind(made);
    made._connect = () => {
      known(made.timeoutTicker, 'the ticker is set').clear();
      made.timeoutTicker = ticker;
      original();
    };
  });
  expect(ticker.reschedule).toHaveBeenCalledTimes(2);
  client.destroy();
  expect(ticker.clear).toHaveBeenCalledOnce();
});

test('pipelinedRequests keeps bodies by addBody, and yields requests by terminateRequest until clear', async () => {
  const { client, seen, answer } = await connect(({ pipelinedRequests: requests }) => ({
    addBody: vi.spyOn(requests, 'addBody'),
    terminate: vi.spyOn(requests, 'terminateRequest'),
  }));
  await answer(OK);
  expect(seen.addBody).toHaveBeenCalledExactlyOnceWith(Buffer.from('hi'));
  // NO_REQUEST has these fields.
  expect(seen.terminate.mock.results[0]?.value).toMatchObject({
    req: expect.any(Object),
    bytes: OK.length,
    body: 'hi',
    headers: { statusCode: 200, headers: ['content-length', '2'] },
    duration: expect.any(Number),
  });
  client.pipelinedRequests.clear();
  expect(client.pipelinedRequests.terminateRequest()).toBeUndefined();
});

test('parser shows what it keeps in headerSize, line and trailers', async () => {
  const { client, answer } = await connect(() => {});
  await answer('HTTP/1.1 200 OK\r\ntransfer-enc');
  expect(client.parser.line).toBe('transfer-enc');
  expect(client.parser.headerSize).toBeGreaterThan(0);
  await answer('oding: chunked\r\n\r\n0\r\na: b\r\n');
  expect(client.parser.trailers).toEqual(['a', 'b']);
});

test('parser sets hadError for what is not HTTP, and reinitialize clears it', async () => {
  const { client, answer } = await connect(() => {});
  await answer('hello\r\n');
  expect(client.parser.hadError).toBe(true);
  client.parser.reinitialize(client.parser.type);
  expect(client.parser.hadError).toBe(false);
});

test('parser.finish completes an answer without a length, and `headers` has shouldKeepAlive', async () => {
  const events: unknown[] = [];
  const { client, answer } = await connect((made) => {
    made.on('headers', ({ shouldKeepAlive }: { readonly shouldKeepAlive: boolean }) => events.push({ shouldKeepAlive }));
    made.on('response', (status: number) => events.push(status));
  });
  await answer('HTTP/1.1 200 OK\r\nconnection: close\r\n\r\nhi');
  expect(events).toEqual([{ shouldKeepAlive: false }]);
  client.parser.finish();
  expect(events).toEqual([{ shouldKeepAlive: false }, 200]);
});

test('the client emits connError for a broken connection, and done when it is destroyed', async () => {
  const { client, peer } = await connect(() => {});
  const broken = once(client, 'connError');
  peer.resetAndDestroy();
  expect(await broken).toMatchObject([{ code: 'ECONNRESET' }]);
  const done = vi.fn<() => void>();
  client.once('done', done).destroy();
  expect(done).toHaveBeenCalledOnce();
});
