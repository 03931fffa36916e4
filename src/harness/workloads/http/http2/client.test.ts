// The HTTP/2 client against Node's server, and against frames that Node would not send. nginx-counts.long.test.ts has nginx.

import { once } from 'node:events';
import { constants, createServer, type IncomingHttpHeaders, type ServerHttp2Stream, type Settings } from 'node:http2';
import { type AddressInfo, createServer as createTcpServer, type Server, type Socket } from 'node:net';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { frame, words } from '../../../../runtime/http2/client/testing/scripted-session.ts';
import { FrameParser } from '../../../../runtime/http2/frame-parser.ts';
import { HpackEncoder } from '../../../../runtime/http2/hpack-encoder.ts';
import { FLAG, FRAME, HTTP2_ERROR, PREFACE } from '../../../../runtime/http2/numbers.ts';
import type { Answer } from '../../operation.ts';
import { driverOf } from '../../testing/driver-of.ts';
import { httpServer } from '../../testing/servers.ts';
import type { HttpWorkload } from '../inputs.ts';

interface Served {
  readonly url: string;
  readonly server: Server;
  readonly sockets: readonly Socket[];
}

async function listen(server: Server): Promise<Served> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, server, sockets };
}

function serve(
  onStream: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => unknown,
  settings: Settings = {},
): Promise<Served> {
  const server = createServer({ settings, maxSessionMemory: 1_000 });
  server.on(
    'stream',
    (stream: ServerHttp2Stream, headers) =>
      void onStream(
        stream.on('error', () => {}),
        headers,
      ),
  );
  return listen(server);
}

/** Starts a server that replies to the HEADERS of each request with the frames that `reply` returns. */
function serveFrames(reply: (streamId: number, server: Server) => readonly Buffer[]): Promise<Served> {
  const server: Server = createTcpServer((socket) => {
    const parser = new FrameParser(({ type, streamId }) => {
      if (type === FRAME.headers) socket.write(Buffer.concat(reply(streamId, server)));
    });
    let unreadPreface = PREFACE.length;
    socket.write(frame(FRAME.settings, 0, 0));
    socket.on('data', (bytes: Buffer) => {
      parser.read(bytes.subarray(unreadPreface));
      unreadPreface = Math.max(0, unreadPreface - bytes.length);
    });
  });
  return listen(server);
}

function head(streamId: number, fields: Readonly<Record<string, string>>, flags = 0): Buffer {
  const encoder = new HpackEncoder();
  for (const [name, value] of Object.entries(fields)) encoder.add(name, value);
  return frame(FRAME.headers, FLAG.endHeaders | flags, streamId, encoder.block.subarray(0, encoder.length));
}

const succeed = (stream: ServerHttp2Stream): void => stream.respond({ ':status': 200 }, { endStream: true });

async function connect(url: string, more: Partial<HttpWorkload> = {}): Promise<(timeoutMs?: number) => Promise<Answer>> {
  const driver = await driverOf({ kind: 'http', url, http2: true, timeout: '20s', ...more });
  onTestFinished(() => driver.close());
  const { signal } = new AbortController();
  let iteration = 0;
  return (timeoutMs) => driver.invoke({ operation: 'GET', iteration: iteration++, user: 0 }, signal, timeoutMs);
}

async function outcomes(count: number, send: () => Promise<Answer>): Promise<string[]> {
  const answers = await Promise.all(Array.from({ length: count }, () => send()));
  return answers.map((answer) => (answer.outcome === 'ok' ? 'ok' : answer.code));
}

describe('uploads', () => {
  test('ten of 3 MB at a time all arrive whole', { tags: 'heavy' }, async () => {
    const body = Buffer.alloc(3e6, 'abcdefg');
    const arrived: boolean[] = [];
    const { url } = await serve(async (stream) => {
      arrived.push(body.equals(await buffer(stream)));
      succeed(stream);
    });
    expect(await outcomes(10, await connect(url, { request: () => ({ body }) }))).toEqual(Array(10).fill('ok'));
    expect(arrived).toEqual(Array(10).fill(true));
  });

  test('that get an early 413 leave the connection usable', async () => {
    const { url, sockets } = await serve((stream, headers) => {
      if (headers['content-length'] === '1') succeed(stream);
      else stream.respond({ ':status': 413 }, { endStream: true });
    });
    const large = Buffer.alloc(3e6);
    const send = await connect(url, { request: ({ iteration }) => ({ body: iteration < 8 ? large : 'a' }) });
    for (let count = 0; count < 8; count++) expect(await send()).toMatchObject({ outcome: 'fail', code: 'HTTP_413' });
    expect(await send()).toMatchObject({ outcome: 'ok' });
    expect(sockets).toHaveLength(1);
  });

  test('a stream without end is read only as far as the server takes it, and is closed after a timeout', async () => {
    let pieces = 0;
    const body = new Readable({ read: () => void (pieces++, body.push(Buffer.alloc(2 ** 16))) });
    const { url } = await serve((stream) => stream.pause());
    expect(await (await connect(url, { request: () => ({ body }) }))(200)).toMatchObject({ code: 'deadline-exceeded' });
    expect(pieces).toBeLessThan(50);
    await vi.waitUntil(() => body.destroyed);
  });

  test.each(['3', '5'])('a stream of 4 bytes with the length %s fails', async (length) => {
    const { url } = await serve((stream) => stream.resume());
    const request = () => ({ body: Readable.from(['ab', 'cd']), headers: { 'content-length': length } });
    expect(await (await connect(url, { request }))()).toMatchObject({ code: 'UND_ERR_REQ_CONTENT_LENGTH_MISMATCH' });
  });
});

describe('a request that the server has not processed', () => {
  test.each([
    ['text', () => 'abcd'],
    ['a stream', () => Readable.from(['ab', 'cd'])],
  ])('is sent again, with %s as its body', async (_, makeBody) => {
    const bodies: string[] = [];
    const { url } = await serve(async (stream) => {
      if (stream.id === 1) return stream.close(constants.NGHTTP2_REFUSED_STREAM);
      bodies.push(String(await buffer(stream)));
      succeed(stream);
    });
    expect(await (await connect(url, { request: () => ({ body: makeBody() }) }))()).toMatchObject({ outcome: 'ok' });
    expect(bodies).toEqual(['abcd']);
  });

  test('is sent on further connections as often as needed, if each connection serves one request', async () => {
    const { url, sockets } = await serveFrames((id) =>
      id === 1 ? [frame(FRAME.goAway, 0, 0, words(1, 0)), head(1, { ':status': '200' }, FLAG.endStream)] : [],
    );
    expect(await outcomes(12, await connect(url, { body: 'a' }))).toEqual(Array(12).fill('ok'));
    expect(sockets).toHaveLength(12);
  });

  test.each([
    ['RST_STREAM', (id: number) => frame(FRAME.reset, 0, id, words(HTTP2_ERROR.refusedStream))],
    ['GOAWAY', () => frame(FRAME.goAway, 0, 0, words(0, 0))],
  ])('fails definitely after five refusals by %s', async (_, refusal) => {
    let attempts = 0;
    const { url } = await serveFrames((id) => (attempts++, [refusal(id)]));
    const message = 'the server refused the request 5 times';
    expect(await (await connect(url, { body: 'a' }))()).toMatchObject({ outcome: 'fail', message });
    expect(attempts).toBe(5);
  });

  test('fails definitely if the server has gone', async () => {
    const { url } = await serveFrames((_, server) => (server.close(), [frame(FRAME.goAway, 0, 0, words(0, 0))]));
    expect(await (await connect(url, { body: 'a' }))()).toMatchObject({ outcome: 'fail', code: 'ECONNREFUSED' });
  });
});

const OK = { ':status': '200' };
const ENDS = FLAG.endStream;

test.each<[string, string, Buffer[]]>([
  ['a short body', 'ECONNRESET', [head(1, { ...OK, 'content-length': '3' }), frame(FRAME.data, ENDS, 1, [1, 2])]],
  ['a long body', 'invalid-response', [head(1, { ...OK, 'content-length': '1' }), frame(FRAME.data, ENDS, 1, [1, 2])]],
  ['a length that is no number', 'invalid-response', [head(1, { ...OK, 'content-length': 'x' }, ENDS)]],
  ['a status that is no number', 'invalid-response', [head(1, { ':status': 'abc' }, ENDS)]],
  ['a line break in a header', 'invalid-response', [head(1, { ...OK, a: 'b\r\nc' }, ENDS)]],
  ['a header in capitals', 'invalid-response', [head(1, { ...OK, A: 'b' }, ENDS)]],
  ['a frame that is not allowed', 'invalid-response', [frame(FRAME.pushPromise, 0, 1)]],
  ['a reset', 'ERR_HTTP2_STREAM_ERROR', [frame(FRAME.reset, 0, 1, words(HTTP2_ERROR.internal))]],
  ['a refusal after the headers', 'ERR_HTTP2_STREAM_ERROR', [head(1, OK), frame(FRAME.reset, 0, 1, words(7))]],
])('a write that gets %s may have been applied, and is not sent again', async (_, code, frames) => {
  let attempts = 0;
  const { url } = await serveFrames(() => (attempts++, frames));
  expect(await (await connect(url, { body: 'a' }))()).toMatchObject({ outcome: 'info', code });
  expect(attempts).toBe(1);
});

test('the response to HEAD has a length and no body', async () => {
  const { url } = await serveFrames(() => [head(1, { ...OK, 'content-length': '3' }, ENDS)]);
  expect(await (await connect(url, { method: 'HEAD' }))()).toMatchObject({ outcome: 'ok' });
});

test('a request loses the headers of HTTP/1.1 connections, and a response keeps its repeated headers', async () => {
  let seen: IncomingHttpHeaders = {};
  const { url } = await serve((stream, headers) => {
    seen = headers;
    stream.additionalHeaders({ ':status': 103 });
    stream.respond({ 'set-cookie': ['a=1', 'b=2'] }, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ late: 'yes' })).end('body');
  });
  const send = await connect(`${url}a?b`, {
    headers: { Host: 'shop.test', Connection: 'keep-alive', TE: 'gzip', 'X-Own': ' é ', 'user-agent': 'me' },
    check: ({ headers, body }) => String(headers['set-cookie']) === 'a=1,b=2' && String(body) === 'body',
  });
  expect(await send()).toMatchObject({ outcome: 'ok' });
  expect(Object.entries(seen)).toEqual([
    [':method', 'GET'],
    [':scheme', 'http'],
    [':authority', 'shop.test'],
    [':path', '/a?b'],
    ['x-own', 'é'],
    ['user-agent', 'me'],
  ]);
});

test('a timeout resets only its own stream, and a request that waited in vain is never sent', async () => {
  const streams: ServerHttp2Stream[] = [];
  const { url, sockets } = await serve((stream) => streams.push(stream) !== 2 && succeed(stream), { maxConcurrentStreams: 1 });
  const send = await connect(url, { connections: 1 });
  await send();
  const answers = await Promise.all([send(300), send(1), send()]);
  expect(answers).toMatchObject([{ code: 'deadline-exceeded' }, { code: 'deadline-exceeded' }, { outcome: 'ok' }]);
  expect([streams.length, streams[1]?.rstCode, sockets.length]).toEqual([3, constants.NGHTTP2_CANCEL, 1]);
});

test('a broken connection fails its requests, and the next request connects again', async () => {
  const { url, sockets } = await serve((stream) => (sockets.length === 1 ? sockets[0]?.destroy() : succeed(stream)));
  const send = await connect(url, { body: 'a' });
  expect(await send()).toMatchObject({ outcome: 'info', code: 'ECONNRESET' });
  expect(await send()).toMatchObject({ outcome: 'ok' });
});

test('a server that speaks only HTTP/1.1 is named as the cause', async () => {
  const server = await httpServer((_, response) => response.end());
  onTestFinished(() => server.close());
  expect(await outcomes(1, await connect(`http://${server.address}/`))).toEqual(['NO_HTTP2']);
});
