import type { IncomingMessage, ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { DriverContext } from '../driver.ts';
import type { FlowContext } from '../function/inputs.ts';
import { flowOf } from '../testing/flow-of.ts';
import { clientsOptions } from './options.ts';
import { httpServer } from '../testing/servers.ts';
import { UserCookies } from './cookies.ts';
import type { FlowReply } from './inputs.ts';
import { identifyRoute } from '../../result/routes/identify-route.ts';

/** Repeats the request. The query says with which status and headers. */
async function echo(request: IncomingMessage, response: ServerResponse) {
  const { searchParams: asked } = new URL(request.url ?? '', 'http://any');
  const body = (await buffer(request)).toString();
  if (asked.has('hang')) return;
  const text = JSON.stringify({ method: request.method, url: request.url, headers: request.headers, body });
  const location = asked.has('loop') ? request.url : asked.get('to');
  response.writeHead(Number(asked.get('status') ?? 200), {
    'set-cookie': asked.getAll('cookie'),
    ...(location && { location }),
    ...(asked.has('gzip') && { 'content-encoding': 'gzip' }),
  });
  response.end(asked.has('gzip') ? gzipSync(text) : text);
}

const start = () => httpServer((...given) => void echo(...given));
const [first, second, foreign] = [await start(), await start(), await start()];
const servers = [first, second, foreign];
afterAll(() => Promise.all(servers.map((server) => server.close())));
const system = { httpEndpoints: [first.address, second.address] };

async function run(flow: (context: FlowContext) => Promise<unknown>, more: Partial<DriverContext> = {}) {
  let result: ReturnType<FlowReply['json']>;
  const { as, requests } = await flowOf(async (context) => void (result = await flow(context)), { ...system, ...more });
  return { answer: await as(), result, requests };
}

describe('cookies', () => {
  test('belong to one user, last from one iteration to the next, and reach every member', async () => {
    const seen: unknown[] = [];
    const { as } = await flowOf(async ({ http, user, state }) => {
      state.login ??= await http.get('/login', { query: { cookie: `sid=${user}; Path=/; HttpOnly` } });
      seen.push((await http.get('/me')).json().headers.cookie);
    }, system);
    for (const user of [0, 1, 0, 1]) expect(await as(user)).toEqual({ outcome: 'ok' });
    expect(seen).toEqual(['sid=0', 'sid=1', 'sid=0', 'sid=1']);
  });

  test('are taken from redirects and errors, and can be read, set and cleared', async () => {
    const { result } = await run(async ({ http }) => {
      const sent = async (url: string) => (await http.get(url)).json().headers.cookie;
      const redirected = await sent('/?status=302&to=/next&cookie=a=1');
      await http.get('/?status=401&cookie=b=2').catch(() => {});
      http.cookies.set('c', '3');
      const all = [await sent('/'), http.cookies.get('b')];
      http.cookies.clear();
      return [redirected, ...all, await sent('/')];
    });
    expect(result).toEqual(['a=1', 'a=1; b=2; c=3', '2', undefined]);
  });

  test('obey path, host and Secure, and end with their age, however often they are used', () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    try {
      const jar = new UserCookies();
      const lines = ['a=1; Max-Age=10; Path=/', 'b=2; Path=/admin', 'c=3; Secure; Path=/', 'd=4; Domain=other.example', '=;'];
      jar.receive(lines, 'https://shop.example/login');
      expect(jar.headerFor('https://shop.example', '/admin/users')).toBe('b=2; a=1; c=3');
      expect(jar.headerFor('http://shop.example', '/')).toBe('a=1');
      expect(jar.headerFor('https://other.example', '/')).toBe('');
      vi.advanceTimersByTime(6_000);
      expect(jar.headerFor('http://shop.example', '/new')).toBe('a=1');
      vi.advanceTimersByTime(6_000);
      expect(jar.headerFor('http://shop.example', '/new')).toBe('');
      jar.receive('c=; Max-Age=0; Path=/', 'https://shop.example/logout');
      expect(jar.headerFor('https://shop.example', '/')).toBe('');
      for (let at = 0; at < 200; at++) jar.receive(`n${at}=1`, 'https://shop.example/');
      expect(jar.headerFor('https://shop.example', '/').split('; ')).toHaveLength(180);
    } finally {
      vi.useRealTimers();
    }
  });
});

describe('redirects', () => {
  test.each([
    [301, 'GET', ''],
    [302, 'GET', ''],
    [303, 'GET', ''],
    [307, 'POST', '{"a":1}'],
    [308, 'POST', '{"a":1}'],
  ])('after %i a POST becomes a %s, and all of it is one request', async (status, method, body) => {
    const { result, requests } = await run(({ http }) => http.post(`/old?status=${status}&to=/new`, { json: { a: 1 } }));
    expect(result.json()).toMatchObject({ method, body, url: '/new' });
    expect(result.json().headers['content-type']).toBe(body === '' ? undefined : 'application/json');
    expect(result.url).toMatch(/\/new$/);
    expect(requests).toMatchObject([{ name: 'POST /old', answer: { outcome: 'ok', exchange: { status: 200 } } }]);
  });

  test('are not followed if they are expected, and not for ever', async () => {
    expect((await run(({ http }) => http.get('/?status=302&to=/new', { expect: '3xx' }))).result.headers.location).toBe('/new');
    expect((await run(({ http }) => http.get('/?status=302&to=/new', { redirects: 0 }))).answer).toMatchObject({
      code: 'HTTP_302',
    });
    expect((await run(({ http }) => http.get('/?status=302&loop'))).answer).toMatchObject({ code: 'REDIRECT_FAILED' });
    expect((await run(({ http }) => http.get('/?status=302&to=file:///a'))).answer).toMatchObject({ code: 'REDIRECT_FAILED' });
  });

  test('take credentials to another member, but not to another site', async () => {
    const { result } = await run(async ({ http }) => {
      http.headers['Authorization'] = 'Bearer abc';
      const via = (address: string) =>
        http.get('/', { query: { status: 302, to: `http://${address}/` }, headers: { 'x-key': 'k' } });
      return [(await via(second.address)).json().headers, (await via(foreign.address)).json().headers];
    });
    expect(result[0]).toMatchObject({ authorization: 'Bearer abc', 'x-key': 'k' });
    expect([result[1].authorization, result[1]['x-key']]).toEqual([undefined, undefined]);
  });

  test('a write whose next page fails may have been applied', async () => {
    const { answer } = await run(({ http }) => http.post('/', { query: { status: 303, to: '/?status=404' } }));
    expect(answer).toMatchObject({ outcome: 'info', code: 'HTTP_404' });
  });
});

test('forms, files, queries and compressed answers arrive as they were meant', async () => {
  const { result } = await run(async ({ http }) => {
    const photo = new File(['pixels'], 'a.png', { type: 'image/png' });
    const replies = [
      await http.post('/?gzip', { form: { name: 'Zoë & co', tag: ['a', 7] }, query: { q: 'a&b=c' } }),
      await http.post('/?status=307&to=/again', { form: { title: '007', photo } }),
    ];
    return replies.map((reply) => reply.json());
  });
  expect(result[0]).toMatchObject({ url: '/?gzip&q=a%26b%3Dc', body: 'name=Zo%C3%AB+%26+co&tag=a&tag=7' });
  const form = await new Response(result[1].body, { headers: { 'content-type': result[1].headers['content-type'] } }).formData();
  const photo = form.get('photo') as File;
  expect([form.get('title'), photo.name, photo.type, await photo.text()]).toEqual(['007', 'a.png', 'image/png', 'pixels']);
});

test("the scenario's options give every request its base and headers", async () => {
  const clients = {
    http: { baseUrl: `http://${foreign.address}/api/`, headers: { A: '1', b: '1' }, http2: false, timeoutMs: 5_000 },
  };
  const { result } = await run(({ http }) => http.get('/items', { headers: { a: '2' } }), { clients });
  expect(result.json()).toMatchObject({ url: '/api/items', headers: { a: '2', b: '1', host: foreign.address } });
});

test('an unexpected status fails the flow, and is counted even if the flow goes on', async () => {
  expect((await run(({ http }) => http.get('/?status=500'))).answer).toMatchObject({
    code: 'HTTP_500',
  });
  const { answer, result, requests } = await run(({ http }) =>
    http.get('/?status=401', { name: 'me' }).catch(({ status }) => status),
  );
  expect([answer.outcome, result]).toEqual(['ok', 401]);
  expect(requests).toMatchObject([{ name: 'me', answer: { outcome: 'fail', code: 'HTTP_401' } }]);
  expect((await run(({ http }) => http.get('/?hang', { timeout: 20 }))).answer).toMatchObject({ code: 'deadline-exceeded' });
});

test.each<[(context: FlowContext) => Promise<unknown>, string]>([
  [({ http }) => http.post('/', { jsno: 1 } as never), "a request has no option 'jsno'; did you mean 'json'?"],
  [({ http }) => http.post('/', 'text' as never), 'the options of a request must be an object'],
  [
    ({ http }) => http.post('/', { form: { password: undefined } }),
    'form.password must be text, a number or a File, not undefined',
  ],
  [({ http }) => Promise.resolve(void http.get('/', { nmae: 'a' } as never)), "a request has no option 'nmae'"],
  [({ http }) => http.get('items'), "'items' is neither a path such as '/items' nor a URL"],
  [
    ({ http }) => Promise.resolve(void http.get('/?status=500')),
    'returned before one of its requests had ended: await each request',
  ],
  [
    ({ http }) => (http.get('/') as unknown as Response).text(),
    'text is not a function; a request was still in flight: is an await missing before it?',
  ],
])('a mistake is named: %#', async (flow, message) => {
  expect((await run(flow)).answer).toMatchObject({ message: expect.stringContaining(message) });
});

test('a repeated request has its own query, method and headers', async () => {
  const { result } = await run(async ({ http }) => {
    const url = `http://${first.address}/same`;
    const replies = [
      await http.get(url, { query: { a: 1 } }),
      await http.get(url, { headers: { 'x-a': '1' } }),
      await http.get(url, { headers: { 'x-a': '2' } }),
      await http.get(url),
      await http.delete(url),
    ];
    return replies.map((reply) => reply.json()).map((seen) => `${seen.method} ${seen.url} ${seen.headers['x-a']}`);
  });
  expect(result).toEqual([
    'GET /same?a=1 undefined',
    'GET /same 1',
    'GET /same 2',
    'GET /same undefined',
    'DELETE /same undefined',
  ]);
});

test('a request may fail while the flow waits for another one', async () => {
  const { answer } = await run(async ({ http }) => {
    const [slow, failing] = [http.get('/?status=302&to=/a'), http.get('/?status=503')];
    await slow;
    await http.get('/');
    await failing;
  });
  // Vitest fails if a rejection has no handler.
  expect(answer).toMatchObject({ code: 'HTTP_503' });
});

test('a request without a name is called after its path, without ids', () => {
  const paths = [
    '/',
    '/v2/items/17/reviews',
    '/u/0b7e1c52-77a1-4d0e-9a31-5f6f6f6f0001',
    '/oauth2callback',
    '/u/ann%40shop.example',
  ];
  expect(paths.map((path) => identifyRoute('GET', { pathname: path, search: '' }).name)).toEqual([
    'GET /',
    'GET /v2/items/:id/reviews',
    'GET /u/:id',
    'GET /oauth2callback',
    'GET /u/:id',
  ]);
});

test.each([
  [{ timeout: 20 }, 60_000, 'the option timeout of the call'],
  [{}, 20, 'clients.http.timeout'],
  [{}, undefined, 'operationTimeout'],
])('a request with the options %j names the time limit that has ended it', async (options, timeout, option) => {
  const silent = await httpServer(() => {});
  onTestFinished(() => silent.close());
  const clients = clientsOptions.parse({ http: { timeout } });
  const { as } = await flowOf(({ http }) => http.get('/', options), { httpEndpoints: [silent.address], clients, timeoutMs: 20 });
  expect(await as()).toMatchObject({
    code: 'deadline-exceeded',
    message: `GET /: no response within 20.0ms; to wait longer, raise ${option}${option === 'operationTimeout' ? ' (--timeout)' : ''}`,
  });
});
