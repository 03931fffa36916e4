import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { expect, test } from 'vitest';
import { CALLS, LOSE, observe, openLab, UNAVAILABLE, until } from '../../testing/lab.ts';

const get = (path: string, more = '') => `GET ${path} HTTP/1.1\r\nHost: x\r\n${more}\r\n`;
const post = (path: string, body: string, more = '') =>
  `POST ${path} HTTP/1.1\r\nHost: x\r\n${more}Content-Length: ${body.length}\r\n\r\n${body}`;
const statuses = ({ text }: { text: string }) => [...text.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => Number(status));

async function openShop(options?: { readsCalls: boolean }) {
  const log: string[] = [];
  const respond = async (request: IncomingMessage, response: ServerResponse) => {
    const body = (await request.toArray()).join('');
    log.push(`${request.method} ${request.url} ${body}`.trim());
    if (request.url === '/events') response.write('data: 1\n\n');
    else response.end(request.url === '/echo' ? `{"done":"${body}"}` : `{"id":"ch_${log.length}"}`);
  };
  const server = createServer((request, response) => void respond(request, response));
  server.on('upgrade', (_, socket) =>
    socket.on('error', () => {}).write('HTTP/1.1 101 Go\r\nConnection: upgrade\r\nUpgrade: ws\r\n\r\n'),
  );
  const lab = await openLab(server, options);
  return { ...lab, log, caller: await lab.dial() };
}

test('a connection from before the fault gets the status, and works again afterwards', async () => {
  const { caller, apply, lift, log, routes } = await openShop();
  caller.socket.write(get('/orders/1'));
  await until(() => expect(statuses(caller)).toEqual([200]));
  apply({ action: 'answer', status: 429, grpcStatus: 8, retryAfterMs: 1_500 });
  caller.socket.write(get('/orders/1'));
  await until(() => expect(caller.text).toMatch(/429 Too Many Requests\r\n.*Retry-After: 2\r\n\r\n<html>.*\n$/s));
  lift();
  caller.socket.write(get('/orders/2?token=secret'));
  await until(() => expect(statuses(caller)).toEqual([200, 429, 200]));
  expect(log).toEqual(['GET /orders/1', 'GET /orders/2?token=secret']);
  expect(routes()).toEqual([{ route: 'GET /orders/{id}', calls: 3, repeats: 1, answered: 1, lost: 0 }]);
});

test('pipelined responses keep their order, also after a half-close, and HEAD gets no body', async () => {
  const { caller, apply, log } = await openShop();
  apply(UNAVAILABLE, { routes: ['POST /pay', 'HEAD'] });
  caller.socket.write(get('/a') + post('/pay', get('/smuggled')) + get('/b') + get('/c').replace('GET', 'HEAD'));
  await until(() => expect(statuses(caller)).toEqual([200, 503, 200, 503]));
  expect(caller.text).toMatch(/\r\n\r\n$/);
  caller.socket.end(post('/pay', '1'));
  await until(() => expect(caller.events).toEqual(['end']));
  expect([statuses(caller).at(-1), log]).toEqual([503, ['GET /a', 'GET /b']]);
});

test.each([
  [UNAVAILABLE, [100, 503], []],
  [LOSE, [100], ['POST /pay 12']],
])('a caller that expects 100 Continue gets it, with %j', async (effect, expected, applied) => {
  const { caller, apply, log, table } = await openShop();
  apply(effect);
  caller.socket.write(post('/pay', '12', 'Expect: 100-continue\r\n').slice(0, -2));
  await until(() => expect(statuses(caller)).toEqual([100]));
  caller.socket.write('12');
  await until(() => expect([statuses(caller), table.calls().calls[0]?.fault !== undefined]).toEqual([expected, true]));
  expect(log).toEqual(applied);
});

test('HTTP/1.0 is closed after the status', async () => {
  const { caller, apply } = await openShop();
  apply(UNAVAILABLE);
  caller.socket.write('GET / HTTP/1.0\r\n\r\n');
  await until(() => expect([statuses(caller), caller.events]).toEqual([[503], ['end']]));
});

test('an upgrade and an open stream are left alone, but an offer of h2c is an ordinary request', async () => {
  const { caller, dial, apply } = await openShop();
  caller.socket.write(get('/events'));
  await until(() => expect(caller.text).toContain('data: 1'));
  apply(UNAVAILABLE);
  const [webSocket, java] = [await dial(), await dial()];
  webSocket.socket.write(get('/', 'Connection: Upgrade\r\nUpgrade: websocket\r\n'));
  java.socket.write(post('/', 'body', 'Connection: Upgrade\r\nUpgrade: h2c\r\n').repeat(2));
  await until(() => expect([statuses(webSocket), statuses(java)]).toEqual([[101], [503, 503]]));
  expect(caller.events).toEqual([]);
});

test.each(['/pay', '/events'])('the response of %s is lost after the member has handled the request', async (path) => {
  const { caller, apply, log, routes } = await openShop();
  apply(LOSE);
  caller.socket.write(post(path, '7'));
  await until(() => expect(caller.events).toEqual(['ECONNRESET']));
  expect([caller.text, log]).toEqual(['', [`POST ${path} 7`]]);
  expect(routes()).toMatchObject([{ calls: 1, lost: 1 }]);
});

test('in the mode timeout, the caller hears nothing until the fault ends', async () => {
  const { caller, dial, apply, lift, routes } = await openShop();
  apply({ action: 'lose', mode: 'timeout' }, { routes: ['POST'] });
  caller.socket.write(post('/pay', '7', 'Connection: close\r\n'));
  await until(() => expect(routes()).toMatchObject([{ lost: 1 }]));
  const other = await dial();
  other.socket.write(get('/'));
  await until(() => expect(statuses(other)).toEqual([200]));
  expect(caller).toMatchObject({ text: '', events: [] });
  lift();
  await until(() => expect(caller).toMatchObject({ text: '', events: ['ECONNRESET'] }));
});

test("with a share, the counts equal the member's log", async () => {
  const { caller, apply, log, routes } = await openShop();
  apply(UNAVAILABLE, { share: 0.3 });
  caller.socket.write(get('/').repeat(300));
  await until(() => expect(statuses(caller)).toHaveLength(300));
  const answered = statuses(caller).filter((status) => status === 503).length;
  expect(routes()).toMatchObject([{ calls: 300, answered }]);
  expect([log.length, Math.abs(answered - 90) < 25]).toEqual([300 - answered, true]);
});

test('the log of calls has repeats, keys and responses as digests, and no value', async () => {
  const { caller, table } = await openShop();
  const requests = [
    post('/pay?card=4111', 'order-1', 'Idempotency-Key: k-one\r\n'),
    post('/pay?card=4111', 'order-1', 'Idempotency-Key: k-one\r\n'),
    post('/echo', 'order-2'),
    post('/echo', 'order-3'),
  ];
  for (const [at, request] of requests.entries()) {
    caller.socket.write(request);
    await until(() => expect(table.calls().calls[at]?.endMs).toBeDefined());
  }
  const [first, repeat, echo, otherEcho] = table.calls().calls;
  expect(repeat).toMatchObject({ ...CALLS, digest: first?.digest, keyDigest: first?.keyDigest, pauseMs: expect.any(Number) });
  expect([first?.keyDigest, first?.pauseMs, echo?.keyDigest]).toEqual([expect.any(String), undefined, undefined]);
  expect(repeat?.responseDigest).not.toBe(first?.responseDigest);
  expect(otherEcho?.digest).not.toBe(echo?.digest);
  expect(otherEcho?.responseDigest).toBe(echo?.responseDigest);
  expect(JSON.stringify(table.calls(), (_, value) => (typeof value === 'number' ? 0 : value))).not.toMatch(/4111|order-|k-one/);
});

test('routes after the first hundred are counted together', async () => {
  const { caller, routes } = await openShop();
  caller.socket.write(Array.from({ length: 110 }, (_, at) => get('/a'.repeat(at % 55) + (at < 55 ? '/b' : '/c'))).join(''));
  await until(() => expect(routes().at(-1)).toMatchObject({ route: '(other)', calls: 10 }));
});

test.each([
  ['tls', '\x16\x03\x01\x02'],
  ['other', '*1\r\n$4\r\nPING\r\n'],
])('%s is named, and passes during a fault', async (protocol, bytes) => {
  const { dial, apply, counters } = await openLab(createTcpServer((socket) => observe(socket).socket.pipe(socket)));
  apply(UNAVAILABLE);
  const caller = await dial();
  caller.socket.write(bytes, 'latin1');
  await until(() => expect(caller.text).toBe(bytes));
  expect(counters()?.calls).toMatchObject({ protocols: [protocol], routes: [] });
});

test('links that were not asked to read calls only copy bytes', async () => {
  const { caller, counters } = await openShop({ readsCalls: false });
  caller.socket.write(get('/'));
  await until(() => expect(statuses(caller)).toEqual([200]));
  expect(counters()).not.toHaveProperty('calls');
});

test('dead connections stay silent while new ones work, and are reset at the end', async () => {
  const { caller, dial, table, counters, log } = await openShop({ readsCalls: false });
  const quitter = await dial();
  await until(() => expect(counters()?.connectionsOpen).toBe(2));
  table.apply('dead', [{ ...CALLS, rule: { killsOpenConnections: true } }]);
  caller.socket.write(get('/old'));
  quitter.socket.end(get('/old'));
  const fresh = await dial();
  fresh.socket.write(get('/new'));
  await until(() =>
    expect([statuses(fresh), counters()?.dead]).toEqual([[200], { connections: 2, used: 2, closed: 1, kept: 1 }]),
  );
  expect([caller.text, caller.events, quitter.events, log]).toEqual(['', [], [], ['GET /new']]);
  table.lift('dead');
  await until(() => expect([caller.events, counters()?.connectionsOpen]).toEqual([['ECONNRESET'], 1]));
  expect(fresh.events).toEqual([]);
});
