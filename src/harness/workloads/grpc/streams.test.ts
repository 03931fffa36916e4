import { readFileSync } from 'node:fs';
import { constants, createSecureServer, createServer, type ServerHttp2Stream } from 'node:http2';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterEach, describe, expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import type { GrpcWorkload } from './inputs.ts';
import { frameOf } from '../../../runtime/http2/grpc-frames.ts';
import { type GrpcCaller, grpcCaller, listenGrpc, reply, type RunningGrpcServer } from './testing/server.ts';

const PROTO = join(import.meta.dirname, 'testing/calls.proto');
const SERVER_STREAM = 'windtunnel.test.Calls/Watch';
const PEM = join(import.meta.dirname, '../testing');

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function listen(...server: Parameters<typeof listenGrpc>): Promise<RunningGrpcServer> {
  const running = await listenGrpc(...server);
  cleanups.push(running.close);
  return running;
}

async function caller(address: string, options: Partial<GrpcWorkload> = {}): Promise<GrpcCaller['call']> {
  const method = 'windtunnel.test.Calls/Unary';
  const { call, close } = await grpcCaller(address, { kind: 'grpc', proto: PROTO, method, ...options });
  cleanups.push(close);
  return call;
}

describe('more calls than a connection takes', () => {
  /** Answers when four calls are under way. */
  async function fourAtATime(): Promise<RunningGrpcServer & { readonly most: () => number }> {
    const waiting: ServerHttp2Stream[] = [];
    let most = 0;
    const server = createServer({ settings: { maxConcurrentStreams: 2 } });
    const running = await listen(server, (stream) => {
      waiting.push(stream);
      most = Math.max(most, waiting.length);
      if (waiting.length === 4) for (const each of waiting.splice(0)) reply(each, 'x');
    });
    return { ...running, most: () => most };
  }

  test('get more connections', async () => {
    const server = await fourAtATime();
    const send = await caller(server.address);
    const answers = await Promise.all([send(), send(), send(), send()]);
    expect(answers.map(({ outcome }) => outcome)).toEqual(['ok', 'ok', 'ok', 'ok']);
    expect(server.connections()).toBe(2);
  });

  test('wait in the client when their number is given, and that is no time of the server', async () => {
    const held: ServerHttp2Stream[] = [];
    const server = await listen(createServer({ settings: { maxConcurrentStreams: 1 } }), (stream, call) => {
      if (call === 0) held.push(stream);
      else reply(stream, 'x');
    });
    const send = await caller(server.address, { connections: 1 });
    const answers = Promise.all([send(), send()]);
    await expect.poll(() => held.length).toBe(1);
    await new Promise((resolve) => systemClock.schedule(200, () => resolve(undefined)));
    for (const stream of held) reply(stream, 'x');
    const [first, second] = await answers;
    expect(first.exchange?.firstByteMs).toBeGreaterThan(190);
    expect(second.exchange?.waitMs).toBeGreaterThan(190);
    expect(second.exchange?.firstByteMs).toBeLessThan(first.exchange?.firstByteMs ?? 0);
    expect(server.connections()).toBe(1);
  });

  test('use all connections that were asked for', async () => {
    const server = await fourAtATime();
    const send = await caller(server.address, { connections: 4 });
    await Promise.all([send(), send(), send(), send()]);
    expect(server.connections()).toBe(4);
  });
});

test('a call that the server says it did not look at is sent again, but not without end', async () => {
  let refusals = 2;
  const server = await listen(createServer(), (stream) => {
    if (refusals-- > 0) stream.close(constants.NGHTTP2_REFUSED_STREAM);
    else reply(stream, 'x');
  });
  const send = await caller(server.address);
  expect(await send()).toMatchObject({ outcome: 'ok', exchange: { resent: 2 } });
  refusals = Infinity;
  expect(await send()).toMatchObject({ outcome: 'fail', code: 'UNAVAILABLE', message: 'the server refused the call 5 times' });
});

test('a server that says goodbye gets no more calls on that connection, and answers those it has', async () => {
  const server = await listen(createServer(), (stream) => {
    stream.session?.goaway(constants.NGHTTP2_NO_ERROR, stream.id);
    systemClock.schedule(50, () => reply(stream, 'x'));
  });
  const send = await caller(server.address);
  const first = send();
  await expect.poll(() => server.connections()).toBe(1);
  expect(await first).toMatchObject({ outcome: 'ok' });
  expect(await send()).toMatchObject({ outcome: 'ok' });
  expect(server.connections()).toBe(2);
});

describe('streams', () => {
  test('replies that are kept for a check have a limit, also when they arrive compressed', async () => {
    // A field of 1 MiB, in a frame whose first byte says that it is compressed.
    const frame = frameOf(gzipSync(Buffer.concat([Buffer.from([0x0a, 0x80, 0x80, 0x40]), Buffer.alloc(1 << 20, 'x')]))).fill(
      1,
      0,
      1,
    );
    const server = await listen(createServer(), (stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc', 'grpc-encoding': 'gzip' });
      for (let count = 0; count < 1_000; count++) stream.write(frame);
    });
    expect(await (await caller(server.address, { method: SERVER_STREAM, check: () => true }))()).toMatchObject({
      outcome: 'info',
      code: 'RESOURCE_EXHAUSTED',
      message:
        "the replies exceed 32 MiB; set the option 'replies' to end the call after fewer replies, or raise maxAnswerBytes in a scenario",
    });
  });

  test('a refusal after a reply does not say that nothing happened', async () => {
    const server = await listen(createServer(), (stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '5' })).end(frameOf(Buffer.alloc(0)));
    });
    expect(await (await caller(server.address, { method: SERVER_STREAM }))()).toMatchObject({
      outcome: 'info',
      code: 'NOT_FOUND',
    });
  });

  test('a list of messages goes out on one call', async () => {
    let received = Buffer.alloc(0);
    const server = await listen(createServer(), (stream) => {
      stream.on('data', (chunk: Buffer) => (received = Buffer.concat([received, chunk])));
      stream.on('end', () => reply(stream, 'x'));
    });
    const method = 'windtunnel.test.Calls/Collect';
    const send = await caller(server.address, { method, request: [{ text: 'a' }, { text: 'bc' }] });
    expect(await send()).toMatchObject({ outcome: 'ok', exchange: { bytesSent: 17, bytesReceived: 8 } });
    expect(received.toString('latin1')).toBe('\0\0\0\0\x03\n\x01a\0\0\0\0\x04\n\x02bc');
  });

  test('all replies belong to one operation, and are checked together', async () => {
    const server = await listen(createServer(), (stream) => reply(stream, 'a', 'b', 'c'));
    const texts: unknown[] = [];
    const check = (replies: readonly { readonly text: string }[]) => void texts.push(...replies.map(({ text }) => text));
    const send = await caller(server.address, { method: 'windtunnel.test.Calls/Watch', check });
    expect(await send()).toMatchObject({ outcome: 'ok', exchange: { bytesReceived: 24 } });
    expect(texts).toEqual(['a', 'b', 'c']);
  });

  test('one without end is left after so many replies', async () => {
    let isClosed = false;
    const server = await listen(createServer(), (stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' });
      const again = () => void (stream.writable && stream.write(frameOf(Buffer.alloc(0)), () => setImmediate(again)));
      again();
      stream.once('close', () => (isClosed = true));
    });
    const send = await caller(server.address, { method: 'windtunnel.test.Calls/Watch', replies: 3 });
    expect(await send()).toMatchObject({ outcome: 'ok' });
    await expect.poll(() => isClosed).toBe(true);
  });
});

describe('functions of the scenario', () => {
  test('make every request, from iteration, user and random numbers that the seed decides', async () => {
    const seen: string[] = [];
    const server = await listen(createServer(), (stream) => {
      stream.on('data', (chunk: Buffer) => seen.push(chunk.subarray(7).toString()));
      stream.on('end', () => reply(stream, 'x'));
    });
    const request: GrpcWorkload['request'] = ({ iteration, user, random }) => ({
      text: `${iteration} of ${user}: ${random.integer(0, 999)}`,
    });
    const send = await caller(server.address, { request });
    await send(7, 3);
    await send(8, 4);
    await send(7, 3);
    expect(seen[0]).toMatch(/^7 of 3: \d+$/);
    expect(seen[1]).toMatch(/^8 of 4: \d+$/);
    expect(seen[2]).toBe(seen[0]);
    const wrong = await caller(server.address, { request: () => ({ txt: 'x' }) });
    expect(await wrong()).toMatchObject({
      outcome: 'fail',
      code: 'REQUEST_FAILED',
      message: expect.stringContaining("loads.a.workload.request() has no field 'txt'") as string,
    });
    const later = await caller(server.address, { request: () => Promise.resolve({ text: 'made later' }) });
    expect(await later()).toMatchObject({ outcome: 'ok' });
    expect(seen.at(-1)).toBe('made later');
    const refused = await caller(server.address, { request: () => Promise.reject(new Error('no token')) });
    expect(await refused()).toEqual({ outcome: 'fail', code: 'REQUEST_FAILED', message: 'no token' });
  });

  test.each<[string, NonNullable<GrpcWorkload['check']>, string | undefined]>([
    ['returns nothing', () => {}, undefined],
    ['returns true', ({ text }: { readonly text: string }) => text === 'x', undefined],
    ['returns false', ({ text }: { readonly text: string }) => text === 'y', 'the check returned false'],
    [
      'finds no match',
      (({ text }: { readonly text: string }) => /y/.exec(text)) as () => never,
      expect.stringContaining('null') as string,
    ],
    ['returns 0', (() => 0) as () => never, expect.stringContaining('0') as string],
    ['returns no text', () => '', expect.stringContaining('the check returned') as string],
    ['says what is wrong', ({ text }: { readonly text: string }) => `'${text}' is no number`, "'x' is no number"],
    ['throws', () => expect(1).toBe(2), 'expected 1 to be 2 // Object.is equality'],
    ['promises false', () => Promise.resolve(false), 'the check returned false'],
  ])('judge the reply: one that %s', async (_, check, message) => {
    const server = await listen(createServer(), (stream) => reply(stream, 'x'));
    const answer = await (await caller(server.address, { check }))();
    expect(answer).toMatchObject(message === undefined ? { outcome: 'ok' } : { outcome: 'info', code: 'CHECK_FAILED', message });
  });

  test('take no time where there are none: a request is encoded once, and replies are not decoded', async () => {
    // The field `price` is malformed, which shows only when the reply is decoded.
    const server = await listen(createServer(), (stream) => reply(stream, Buffer.from([0xc2, 0x01, 0x01, 0xff])));
    let reads = 0;
    const request = {
      get a_string() {
        reads++;
        return 'x';
      },
    };
    const types = { proto: PROTO.replace('calls', 'types'), method: 'windtunnel.test.Types/Echo' };
    const send = await caller(server.address, { ...types, request });
    const before = reads;
    expect(before).toBeGreaterThan(0);
    for (let call = 0; call < 3; call++) expect(await send()).toMatchObject({ outcome: 'ok' });
    expect(reads).toBe(before);
    const checked = await (await caller(server.address, { ...types, check: () => {} }))();
    const message = expect.stringContaining('the reply is not a valid windtunnel.test.Everything') as string;
    expect(checked).toMatchObject({ outcome: 'info', code: 'CHECK_FAILED', message });
  });
});

describe('TLS', () => {
  const pem = readFileSync(join(PEM, 'server.pem'));
  const ca = join(PEM, 'ca.pem');
  const secure = (more: object = {}) =>
    listen(createSecureServer({ cert: pem, key: pem, ...more }), (stream) => reply(stream, 'x'));

  test('an authority that is trusted, and how long it took', async () => {
    const { address } = await secure();
    const answer = await (await caller(address, { tls: { ca } }))();
    expect(answer).toMatchObject({ outcome: 'ok' });
    expect(answer.exchange?.tlsMs).toBeGreaterThan(0);
    expect(await (await caller(address, { tls: { ca, serverName: 'server.test' } }))()).toMatchObject({ outcome: 'ok' });
  });

  test.each<[string, NonNullable<GrpcWorkload['tls']>, string]>([
    ['an unknown authority', true, 'unable to verify'],
    ['an unknown authority, with the remedy', true, 'certificate; tls.ca (--cacert) names'],
    ['another name, with the remedy', { ca, serverName: 'other.test' }, 'set tls.serverName'],
    ['another name', { ca, serverName: 'other.test' }, "Host: other.test. is not in the cert's altnames"],
    ['no encryption', false, 'no connection'],
  ])('refused: %s', async (_, tls, message) => {
    const { address } = await secure();
    const answer = await (await caller(address, { tls }))();
    expect(answer).toMatchObject({ outcome: 'fail', code: 'UNAVAILABLE', message: expect.stringContaining(message) as string });
  });

  test('any certificate, when that is wanted', async () => {
    const { address } = await secure();
    expect(await (await caller(address, { tls: { insecure: true } }))()).toMatchObject({ outcome: 'ok' });
  });

  test('a server that wants to know the client', async () => {
    const { address } = await secure({ requestCert: true, rejectUnauthorized: true, ca: readFileSync(ca) });
    const own = join(PEM, 'server.pem');
    expect(await (await caller(address, { tls: { ca, cert: own, key: own } }))()).toMatchObject({ outcome: 'ok' });
    expect(await (await caller(address, { tls: { ca } }))()).toMatchObject({ outcome: 'fail', code: 'UNAVAILABLE' });
  });

  test('a file that is not there is named', async () => {
    await expect(caller('127.0.0.1:1', { tls: { ca: 'lost.pem' } })).rejects.toThrow('loads.a.workload.tls.ca: ENOENT');
  });
});
