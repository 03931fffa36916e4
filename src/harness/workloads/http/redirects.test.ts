// curl-options.test.ts compares the requests with curl's.

import { expect, onTestFinished, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { driverOf } from '../testing/driver-of.ts';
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
