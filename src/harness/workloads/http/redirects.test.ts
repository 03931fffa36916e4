// curl-options.test.ts compares the requests with curl's.

import { once } from 'node:events';
import { createServer as createHttp1Server } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { Answer } from '../operation.ts';
import { driverOf } from '../testing/driver-of.ts';
import { flowOf } from '../testing/flow-of.ts';
import { httpServer, sendOnce } from '../testing/servers.ts';
import { USER_AGENT } from './user-agent.ts';

/** `/to?PLACE` redirects, `/loop` does so for ever, and `/STATUS` answers. */
async function against(path, more = {}) {
  const requests = [];
  const server = await httpServer(({ url, headers }, response) => {
    requests.push([url, headers['user-agent']]);
    if (url.startsWith('/to?') || url === '/loop') response.writeHead(302, { location: url.replace('/to?', '') }).end('moved');
    else response.writeHead(Number(url.slice(1))).end('there');
  });
  onTestFinished(() => server.close());
  return {
    requests,
    ...(await sendOnce({ kind: 'http', url: `http://${server.address}${path}`, followRedirects: true, ...more })),
  };
}

test('the check gets only the last answer, and the operation the connection of the first', async () => {
  const bodies = [];
  const answer = await against('/to?/to?/200', { check: ({ body }) => bodies.push(String(body)) });
  expect(answer).toMatchObject({ outcome: 'ok', exchange: { status: 200, connectMs: expect.any(Number) } });
  expect(answer.requests).toEqual(['/to?/to?/200', '/to?/200', '/200'].map((url) => [url, USER_AGENT]));
  expect(bodies).toEqual(['there']);
});

test.each([
  ['/to?/200', { followRedirects: false }, 1, { outcome: 'fail', code: 'HTTP_302' }],
  ['/to?/login?token=abc', { followRedirects: false }, 1, { message: 'redirects to /login' }],
  ['/to?//me:a;b@sso.invalid/in;jsessionid=1', { followRedirects: false }, 1, { message: 'redirects to //sso.invalid/in' }],
  ['/to??page=2', { followRedirects: false }, 1, { message: 'redirects to the same path' }],
  ['/to?/200', { expectStatus: ['3xx'] }, 1, { outcome: 'ok' }],
  ['/302', {}, 1, { code: 'HTTP_302' }],
  ['/to?/404', {}, 2, { outcome: 'fail', code: 'HTTP_404' }],
  ['/to?/404', { method: 'POST' }, 2, { outcome: 'info', code: 'HTTP_404' }],
  ['/loop', {}, 21, { code: 'REDIRECT_FAILED', message: 'there were more than 20 redirects' }],
  ['/to?file:///a', {}, 1, { code: 'REDIRECT_FAILED' }],
])('%s with %j', async (path, more, count, expected) => {
  const answer = await against(path, more);
  expect(answer).toMatchObject(expected);
  expect(answer.requests).toHaveLength(count);
});

test.each([
  ['/200', undefined],
  ['/to?/to?/201', { count: 2, place: '/:id' }],
  ['/loop', { count: 20, place: undefined }],
])('%s tells its redirects, and where it ended if that is elsewhere', async (path, redirected) => {
  expect((await against(path)).exchange?.redirected).toEqual(redirected);
});

test('all requests of an operation share one timeout', async () => {
  const clock = new VirtualClock();
  let requests = 0;
  const server = await httpServer((_, response) => {
    requests++;
    clock.advance(400);
    response.writeHead(302, { location: '/' }).end();
  });
  onTestFinished(() => server.close());
  const driver = await driverOf(
    { kind: 'http', url: `http://${server.address}/`, followRedirects: true, timeout: '1s' },
    { clock },
  );
  const answer = await driver.invoke({ operation: 'GET', iteration: 0, user: 0 }, new AbortController().signal);
  await driver.close();
  expect([answer.code, requests]).toEqual(['deadline-exceeded', 3]);
});

describe.each(['the http workload', 'a flow'])('redirectOrigins of %s', (sender) => {
  test.each(['outside', 'listed', 'a member', 'a published port'])('a redirect to a server that is %s', async (kind) => {
    let received = 0;
    const other = await httpServer((_, response) => response.end(String(++received)));
    const own = await httpServer(({ url }, response) =>
      response.writeHead(307, { location: url === '/' ? '/next' : `http://${other.address}/?key=secret` }).end(),
    );
    onTestFinished(async () => void (await Promise.all([own.close(), other.close()])));
    const [url, redirectOrigins] = [`http://${own.address}/`, kind === 'listed' ? [`http://${other.address}`] : []];
    const driver = await driverOf(
      sender === 'a flow'
        ? { kind: 'function', run: ({ http }) => http.get(url) }
        : { kind: 'http', url, followRedirects: true, redirectOrigins },
      {
        ...(sender === 'a flow' && { clients: { http: { headers: {}, redirectOrigins } } }),
        ...(kind === 'a member' && { services: { other: [other.address] } }),
        ...(kind === 'a published port' && { publishedPorts: { [other.address.replace(/.*:/, '')]: 'other' } }),
      },
    );
    onTestFinished(() => driver.close());
    const answer = await driver.invoke({ operation: 'GET', iteration: 0, user: 0 }, new AbortController().signal);
    expect([received, answer.outcome]).toEqual([kind === 'outside' ? 0 : 1, 'ok']);
  });
});

const CREDENTIALS = ['authorization', 'cookie', 'x-api-key', 'x-shop', 'content-signature', 'accept-token', 'referer'];

describe.each([
  ['the http workload', false],
  ['the http workload with HTTP/2', true],
  ['a flow', false],
  ['a flow with HTTP/2', true],
])('the headers of %s', (sender, http2) => {
  test.each([
    ['another origin', []],
    ['another member of the service', CREDENTIALS],
  ])('after a redirect to %s and back', async (place, expected) => {
    const received = [];
    const listen = async (findNext) => {
      const server = (http2 ? createHttp2Server : createHttp1Server)((request, response) => {
        received.push(request.headers);
        const location = findNext(request.url);
        request.resume();
        response.writeHead(location === undefined ? 200 : 307, location && { location }).end();
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      onTestFinished(() => void server.close());
      return `127.0.0.1:${server.address().port}`;
    };
    const own = await listen((path) => ({ '/': '/same', '/same': `http://${other}/` })[path]);
    const other = await listen(() => `http://${own}/back`);
    const headers = { ...Object.fromEntries(CREDENTIALS.map((name) => [name, 'secret'])), 'content-type': 'text/csv' };
    const driver = await driverOf(
      sender.startsWith('a flow')
        ? { kind: 'function', run: ({ http }) => http.post(`http://${own}/`, { headers, body: 'a' }) }
        : { kind: 'http', method: 'POST', url: `http://${own}/`, headers, body: 'a', followRedirects: true, http2 },
      { clients: { http: { headers: {}, http2 } }, services: { api: place === 'another origin' ? [own] : [own, other] } },
    );
    onTestFinished(() => driver.close());
    const answer = await driver.invoke({ operation: 'POST', iteration: 0, user: 0 }, new AbortController().signal);
    expect(answer.outcome).toBe('ok');
    const credentials = received.map((got) => CREDENTIALS.filter((name) => name in got));
    expect(credentials).toEqual([CREDENTIALS, CREDENTIALS, expected, expected]);
    expect(received[2]).toMatchObject({ 'content-type': 'text/csv' });
  });
});

test('a redirect that leaves the system is reported, and judged by what the request expects', async () => {
  const other = await httpServer((_, response) => response.writeHead(500).end());
  const place = `http://${other.address}/login`;
  const own = await httpServer((_, response) => response.writeHead(302, { location: place }).end());
  onTestFinished(async () => void (await Promise.all([own.close(), other.close()])));
  const { as, requests } = await flowOf(
    async ({ http }) => {
      for (const options of [{}, { expectRedirect: place }, { expect: 200 }]) await http.get(`http://${own.address}/`, options);
    },
    { clients: { http: { headers: {}, redirectOrigins: [] } } },
  );
  await as();
  expect(requests.map(({ answer }) => answer)).toMatchObject([
    { outcome: 'ok', exchange: { status: 302, redirected: { place } } },
    { outcome: 'ok' },
    { code: 'REDIRECT_FAILED', message: expect.stringContaining('leaves the system') },
  ]);
});

test('a write that is sent on to an outside server fails', async () => {
  const other = await httpServer((_, response) => response.end());
  onTestFinished(() => other.close());
  const answer = await against(`/to?http://${other.address}/`, { method: 'PUT', redirectOrigins: [] });
  expect(answer).toMatchObject({ code: 'REDIRECT_FAILED' });
});

interface Request {
  readonly method: string;
  readonly headers?: Record<string, string>;
  readonly body?: unknown;
}

const sendWithWorkload = (url: string, request: Request): Promise<Answer> =>
  sendOnce({ kind: 'http', url, followRedirects: true, request: () => request });

/** Returns the outcome that the flow has measured for its request. */
async function sendWithFlow(url: string, { method, ...options }: Request): Promise<Answer | undefined> {
  const { as, requests } = await flowOf(({ http }) => http.request(method, url, options));
  await as();
  return requests[0]?.answer;
}

describe.each([
  ['the http workload', sendWithWorkload],
  ['a flow', sendWithFlow],
])('%s', (_, send) => {
  /** The server responds with the statuses in turn. Each redirect leads back to the server. */
  async function sendThrough(statuses: readonly number[], request: Request) {
    const received: string[] = [];
    const server = await httpServer((incoming, response) => {
      void text(incoming).then((body) => {
        const count = received.push([incoming.method, incoming.headers['content-language'], body].join(' ').trim());
        response.writeHead(statuses[count - 1] ?? 500, { location: '/next' }).end();
      });
    });
    onTestFinished(() => server.close());
    return { ...(await send(`http://${server.address}/`, request)), received };
  }

  test.each([
    ['POST', [303, 404], 'info'],
    ['PUT', [302, 404], 'info'],
    ['POST', [307, 404], 'fail'],
    ['POST', [307, 302, 404], 'info'],
    ['GET', [302, 404], 'fail'],
    ['OPTIONS', [303, 404], 'fail'],
  ])('%s with the statuses %j has the outcome %s', async (method, statuses, outcome) => {
    expect(await sendThrough(statuses, { method })).toMatchObject({ outcome, code: 'HTTP_404' });
  });

  test('drops the headers of a body together with the body', async () => {
    const { received } = await sendThrough([307, 303, 307, 200], {
      method: 'POST',
      headers: { 'Content-Language': 'de' },
      body: 'a',
    });
    expect(received).toEqual(['POST de a', 'POST de a', 'GET', 'GET']);
  });

  test('sends a Blob and a form with a file again', async () => {
    const form = new FormData();
    form.set('photo', new File(['pixels'], 'a.png'));
    for (const body of [new Blob(['pixels']), form]) {
      const { outcome, received } = await sendThrough([308, 200], { method: 'PUT', body });
      expect([outcome, ...received]).toEqual(['ok', expect.stringContaining('pixels'), received[0]]);
    }
  });

  test('cannot send a stream again, but can go on without it', async () => {
    const post = (...statuses: number[]) => sendThrough(statuses, { method: 'POST', body: Readable.from([Buffer.from('a')]) });
    expect(await post(307)).toMatchObject({
      outcome: 'fail',
      code: 'REDIRECT_FAILED',
      message:
        'a redirect with 307 asks for the body again, but the body was a stream, which can be sent only once: request the final URL directly',
      exchange: { status: 307 },
    });
    expect(await post(303, 307, 200)).toMatchObject({ outcome: 'ok', received: ['POST  a', 'GET', 'GET'] });
  });
});
