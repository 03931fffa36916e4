import { expect, test } from 'vitest';
import { answered, messageOf } from './answer.ts';
import { httpServer, sendOnce } from '../testing/servers.ts';

const request = { method: 'GET', expectStatus: undefined } as const;

test.each([
  ['{"error": "user missing"}\n', '{"error": "user missing"}'],
  ['ü'.repeat(300), 'ü'.repeat(200)],
  ['<!DOCTYPE html><p>Not found', undefined],
  [Buffer.from([0x1f, 0x8b, 8, 0, 0]), undefined],
  ['', undefined],
])('%j is the message %j', (body, message) => {
  expect(answered(request, 422, Buffer.from(body))).toEqual({ outcome: 'fail', code: 'HTTP_422', ...(message && { message }) });
});

test('what broke off says whether an answer had begun, and OpenSSL only what is wrong', () => {
  const reset = Object.assign(new Error('other side closed'), { code: 'UND_ERR_SOCKET' });
  expect(messageOf(reset, 0)).toBe('other side closed');
  expect(messageOf(reset, 200)).toBe('other side closed, after a response with status 200 had begun');
  const source = 'C016:error:0A00010B:SSL routines:tls_validate_record_header:wrong version number:../deps/tlsany_meth.c:78:\n';
  const tls = Object.assign(new Error(source), { code: 'ERR_SSL_WRONG_VERSION_NUMBER', reason: 'wrong version number' });
  expect(messageOf(tls, 0)).toBe('wrong version number');
});

test('the message comes from the answer', async () => {
  const server = await httpServer((_, response) => response.writeHead(500).end('the database is away'));
  try {
    const answer = await sendOnce({ kind: 'http', url: `http://${server.address}/` });
    expect(answer).toMatchObject({ code: 'HTTP_500', message: 'the database is away' });
  } finally {
    await server.close();
  }
});

test('a message does not repeat a value that request() made, also where it is cut', async () => {
  const server = await httpServer((request, response) =>
    response.writeHead(403).end(`${'.'.repeat(193)} ${String(request.headers['x-own'])}`),
  );
  try {
    const request = () => ({ headers: { 'x-own': 'made-at-run-time' } });
    const answer = await sendOnce({ kind: 'http', url: `http://${server.address}/`, request });
    expect(answer).toMatchObject({ code: 'HTTP_403', message: `${'.'.repeat(193)} ***` });
  } finally {
    await server.close();
  }
});

test.each([
  ['a long value', 'Lq7Kx91mPw4T', (token) => JSON.stringify({ pad: 'x'.repeat(100_000), token })],
  [
    'many values',
    'Mq7Kx91mPw4T',
    (token) => JSON.stringify({ ids: Array.from({ length: 2_000 }, (_, at) => `Item-${at}-x`), token }),
  ],
  ['a long element of XML', 'Xq7Kx91mPw4T', (token) => `<pad>${'x '.repeat(50_000)}</pad><token>${token}</token>`],
])('a message does not repeat a token that follows %s', async (_, token, write) => {
  const server = await httpServer((request, response) =>
    request.resume().on('end', () => response.writeHead(500).end(`no ${token}`)),
  );
  try {
    const request = () => ({ body: write(token) });
    expect(await sendOnce({ kind: 'http', url: `http://${server.address}/`, request })).toMatchObject({ message: 'no ***' });
  } finally {
    await server.close();
  }
});

test('a repeated message is quoted without a search for secrets, unless it had one', () => {
  let searches = 0;
  const withSecret = {
    ...request,
    get secrets() {
      searches++;
      return ['made-for-this-request'];
    },
  };
  const thrice = (message: string) => [{ message }, { message }, { message }];
  const quoteThrice = (body: string) => [1, 2, 3].map(() => answered(withSecret, 500, Buffer.from(body)));
  expect(quoteThrice('the queue is full')).toMatchObject(thrice('the queue is full'));
  expect(searches).toBe(1);
  expect(quoteThrice('no user made-for-this-request')).toMatchObject(thrice('no user ***'));
});
