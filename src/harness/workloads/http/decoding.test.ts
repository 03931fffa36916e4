// Compressed and oversized answers, as checks, messages and clients see them.

import type { RequestListener } from 'node:http';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import type { Writable } from 'node:stream';
import { brotliCompressSync, deflateRawSync, deflateSync, gunzipSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { HttpWorkload } from './inputs.ts';
import { AnswerRoom, DEFAULT_MAX_ANSWER_BYTES, KeptBody } from './answer-limits.ts';
import { ClientUse } from '../clients/client-use.ts';
import { ClientHttp } from '../clients/http-client.ts';
import { SharedHttp } from '../clients/shared-http.ts';
import { contextOf } from '../testing/driver-of.ts';
import { flowOf } from '../testing/flow-of.ts';
import { httpServer, sendOnce } from '../testing/servers.ts';

async function serve(listener: RequestListener): Promise<string> {
  const server = await httpServer(listener);
  onTestFinished(() => server.close());
  return `http://${server.address}/`;
}

/** Sends the body in several pieces, the first as short as the header of gzip. */
function answering(body: Buffer, headers: Record<string, string>, status = 200): Promise<string> {
  return serve((_, response) => {
    response.writeHead(status, headers).write(body.subarray(0, 10));
    response.write(body.subarray(10, 12));
    response.end(body.subarray(12));
  });
}

function client(): ClientHttp {
  const shared = new SharedHttp(contextOf());
  onTestFinished(() => shared.close());
  return new ClientHttp(shared, new ClientUse({ load: undefined, timeoutMs: 60_000, isFlow: false }));
}

const send = (url: string, more: Partial<HttpWorkload> = {}) => sendOnce({ kind: 'http', url, ...more });

const TEXT = '{"name":"Müller"}';
const isMueller: NonNullable<HttpWorkload['check']> = ({ json }) => json().name === 'Müller';
const encoded = (name: string) => ({ 'content-encoding': name });
const inCharset = (name: string) => ({ 'content-type': `application/json; charset=${name}` });

test.each<[string, Buffer, Record<string, string>]>([
  ['gzip', gzipSync(TEXT), encoded('GZip')],
  ['deflate', deflateSync(TEXT), encoded('deflate')],
  ['deflate without a header', deflateRawSync(TEXT), encoded('deflate')],
  ['br', brotliCompressSync(TEXT), encoded('br')],
  ['zstd', zstdCompressSync(TEXT), encoded('zstd')],
  ['two encodings', brotliCompressSync(gzipSync(TEXT)), encoded('gzip, br')],
  ['an unknown encoding', Buffer.from(TEXT), encoded('none')],
  ['a byte order mark', Buffer.from(`\uFEFF${TEXT}`), {}],
  ['UTF-16 with a mark', Buffer.from(`\uFEFF${TEXT}`, 'utf16le').swap16(), inCharset('utf-16')],
  ['UTF-16', Buffer.from(TEXT, 'utf16le'), inCharset('UTF-16LE')],
  ['Latin-1', Buffer.from(TEXT, 'latin1'), inCharset('"ISO-8859-1"')],
  ['UTF-8 with a mark that is called Latin-1', Buffer.from(`\uFEFF${TEXT}`), inCharset('ISO-8859-1')],
  ['an unknown charset', Buffer.from(TEXT), inCharset('utf8mb4')],
  ['an invalid Content-Type', Buffer.from(TEXT), { 'content-type': 'json' }],
])('%s is decoded for checks, clients and messages', async (_, body, headers) => {
  const url = await answering(body, headers);
  expect(await send(url, { check: isMueller })).toMatchObject({ outcome: 'ok' });
  const reply = await client().get(url);
  expect([reply.text(), reply.json()]).toEqual([TEXT, { name: 'Müller' }]);
  expect(await send(await answering(body, headers, 500))).toMatchObject({ code: 'HTTP_500', message: TEXT });
});

test('the charset is obeyed even if the body is valid UTF-8', async () => {
  const reply = await client().get(await answering(Buffer.from('ü'), inCharset('ISO-8859-1')));
  expect(reply.text()).toBe('Ã¼');
});

test('the bytes received are those on the wire', async () => {
  const url = await answering(gzipSync(Buffer.alloc(100_000)), encoded('gzip'));
  const { outcome, exchange } = await send(url, { check: ({ body }) => body.length === 100_000 });
  expect(outcome).toBe('ok');
  expect(exchange?.bytesReceived).toBeLessThan(1_000);
});

test('a check that decompresses the body itself still works, and can still fail', async () => {
  const url = await answering(gzipSync(TEXT), encoded('gzip'));
  expect(await send(url, { check: ({ body }) => String(gunzipSync(body)) === TEXT })).toMatchObject({ outcome: 'ok' });
  expect(await send(url, { check: ({ body }) => String(gunzipSync(body)) === '' })).toMatchObject({ code: 'CHECK_FAILED' });
});

test('an answer to HEAD has an encoding and no body', async () => {
  const url = await answering(gzipSync(TEXT), encoded('gzip'));
  expect(await send(url, { method: 'HEAD', check: () => true })).toMatchObject({ outcome: 'ok' });
});

describe.each([
  ['gzip', gzipSync],
  ['deflate', deflateSync],
  ['br', brotliCompressSync],
  ['zstd', zstdCompressSync],
])('%s', (name, compress) => {
  test('that is cut short fails', async () => {
    const url = await answering(compress(TEXT).subarray(0, -3), encoded(name));
    expect(await send(url, { check: () => true })).toMatchObject({
      code: 'invalid-response',
      message: expect.stringContaining(`the body is not valid ${name}`) as string,
    });
  });

  test('that is cut short fails in a flow, and where no code gets the body', async () => {
    const url = await answering(compress(TEXT).subarray(0, -3), encoded(name));
    const flow = await flowOf(({ http }) => http.get(url));
    expect(await flow.as()).toMatchObject({ code: 'invalid-response' });
    expect(await send(url)).toMatchObject({ code: 'invalid-response' });
  });

  test('is verified without a check, also after a valid body and with another expected status', async () => {
    const invalid = { code: 'invalid-response', message: expect.stringContaining(`the body is not valid ${name}`) as string };
    expect(await send(await answering(compress(TEXT), encoded(name)))).toMatchObject({ outcome: 'ok' });
    expect(await send(await answering(Buffer.from(TEXT), encoded(name)))).toMatchObject(invalid);
    expect(await send(await answering(Buffer.from(TEXT), encoded(name), 404), { expectStatus: [404] })).toMatchObject(invalid);
  });

  test('passes without a check if it is a range, or is too large to verify whole', async () => {
    const body = compress(Array.from({ length: 5_000 }, (_, at) => at * at).join());
    expect(await send(await answering(body.subarray(50), encoded(name), 206))).toMatchObject({ outcome: 'ok' });
    for (const maxAnswerBytes of [100, body.length])
      expect(await send(await answering(body, encoded(name)), { maxAnswerBytes })).toMatchObject({ outcome: 'ok' });
  });

  test('may grow to the limit, and no further', async () => {
    const url = await answering(compress(Buffer.alloc(50_000)), encoded(name));
    expect(await send(url, { check: () => true, maxAnswerBytes: 50_000 })).toMatchObject({ outcome: 'ok' });
    expect(await send(url, { check: () => true, maxAnswerBytes: 49_999 })).toMatchObject({
      code: 'ANSWER_TOO_LARGE',
      message: 'the decompressed body has more than 49999 bytes (in a scenario, maxAnswerBytes raises the limit)',
    });
  });
});

describe('an answer without end', () => {
  const PIECE = Buffer.alloc(1 << 16, 'x');
  const pour = (response: Writable) => response.write(PIECE, (error) => error ?? pour(response));

  test('fails at the limit of a check, and of a client', async () => {
    const url = await serve((_, response) => pour(response));
    const message = expect.stringContaining('the body has more than 32 MiB') as string;
    expect(await send(url, { check: () => true })).toMatchObject({ outcome: 'fail', code: 'ANSWER_TOO_LARGE', message });
    await expect(client().post(url, { maxAnswerBytes: 9 })).rejects.toMatchObject({
      code: 'ANSWER_TOO_LARGE',
      maybeApplied: true,
    });
  });

  test('fails at the limit over HTTP/2', async () => {
    const server = createServer((_, response) => pour(response));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    expect(await send(url, { http2: true, check: () => true, maxAnswerBytes: 200_000 })).toMatchObject({
      code: 'ANSWER_TOO_LARGE',
    });
  });
});

test('the limit also holds for the last piece, and not for the body of an error', async () => {
  const limited = { check: () => true, maxAnswerBytes: 3 };
  expect(await send(await serve((_, response) => response.end('abc')), limited)).toMatchObject({ outcome: 'ok' });
  expect(await send(await serve((_, response) => response.end('abcd')), limited)).toMatchObject({ code: 'ANSWER_TOO_LARGE' });
  expect(await send(await answering(Buffer.alloc(50_000, 'x'), {}, 500), limited)).toMatchObject({ code: 'HTTP_500' });
});

test('a body of many pieces keeps their order', () => {
  const pieces = Array.from({ length: 3_000 }, (_, at) => `${at},`);
  const body = new KeptBody(100_000);
  for (const piece of pieces) body.add(Buffer.from(piece));
  expect(String(body.bytes)).toBe(pieces.join(''));
  body.release();
});

test('a body counts as under way until its check has ended', async () => {
  const url = await answering(gzipSync(Buffer.alloc(100_000)), encoded('gzip'));
  const others = Array.from({ length: 8 }, () => new AnswerRoom(DEFAULT_MAX_ANSWER_BYTES));
  for (const room of others) room.take(DEFAULT_MAX_ANSWER_BYTES - 20_000);
  let meanwhile: unknown;
  const first = await send(url, { check: async () => (meanwhile = await send(url, { check: () => true })) });
  for (const room of others) room.release();
  expect([first, meanwhile]).toMatchObject([{ outcome: 'ok' }, { code: 'ANSWER_TOO_LARGE' }]);
});

test('answers under way share a limit, which spares small ones; all earlier ones gave their room back', () => {
  const rooms = Array.from({ length: 8 }, () => new AnswerRoom(DEFAULT_MAX_ANSWER_BYTES));
  for (const room of rooms) room.take(DEFAULT_MAX_ANSWER_BYTES);
  const late = new AnswerRoom(DEFAULT_MAX_ANSWER_BYTES);
  late.take(1_000);
  expect(() => late.take(100_000)).toThrow('the bodies of all responses in flight have more than 256 MiB');
  for (const room of rooms) room.release();
  late.take(100_000);
  late.release();
});
