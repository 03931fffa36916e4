import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { listen } from '../../../../runtime/listen.ts';
import { openServer, runScript } from '../../testing/run-script.ts';

const script = (origin: string, body: string, options = '{}') => `import http from 'k6/http';
import { check } from 'k6';
const U = '${origin}';
export const options = ${options};
export default function () { ${body} }`;

test('a status throws nothing, and its response has a body, a time and an error code', async () => {
  const { origin } = await openServer((_request, response) =>
    response.writeHead(503, { 'content-encoding': 'gzip', 'x-retry-in': ['1', '2'] }).end(gzipSync('{"why":"busy"}')),
  );
  const run = await runScript(
    script(
      origin,
      `check(http.get(U + '/items/7'), {
        status: (r) => r.status === 503 && r.status_text === '503 Service Unavailable' && r.error_code === 1503 && r.error === '',
        body: (r) => r.json('why') === 'busy',
        headers: (r) => r.headers['X-Retry-In'] === '1, 2',
        time: (r) => r.timings.duration > 0,
      })`,
      `{ thresholds: { http_req_failed: ['rate<1'], http_req_duration: ['count>0'] } }`,
    ),
  );
  expect(run).toMatchObject({ errors: [], failedChecks: [], requests: ['GET /items/:id: HTTP_503'] });
  expect(run.observed).toEqual({ http_req_failed: 1, http_req_duration: 1 });
});

test('a request without a response has the status 0, and throws only with the option throw', async () => {
  const { origin } = await openServer(({ line }, response) =>
    line === 'GET /reset' ? response.destroy() : line === 'GET /hang',
  );
  // The request to /open leaves a connection, so that a slow machine does not spend the timeout on connecting.
  const body = `check(null, {
    reset: () => { const r = http.get(U + '/reset'); return r.status === 0 && r.error_code === 1220 && r.body === null },
    timeout: () => { http.get(U + '/open'); const r = http.get(U + '/hang', { timeout: 20 }); return r.error_code === 1050 && r.timings.duration > 0 },
    invalid: () => http.get(undefined + '/login').error_code === 1020,
  })`;
  expect(await runScript(script(origin, body))).toMatchObject({ errors: [], checks: { reset: [1], timeout: [1], invalid: [1] } });
  expect((await runScript(script(origin, body, '{ throw: true }'))).errors).toEqual([
    expect.stringMatching(/reset by peer.*test\.js:6:/),
  ]);
});

test('a URL from a variable that is not set gets the advice to set it', async () => {
  const { errors } = await runScript(script('', `http.get(__ENV.NOT_SET + '/login').json()`));
  expect(errors).toEqual([expect.stringMatching(/no request was sent: 'undefined\/login' .* add -e NAME=URL/)]);
});

test('each redirect is a request, and credentials stay with their origin', async () => {
  const other = await openServer();
  const server = await openServer(({ line }, response) => {
    const to = {
      'POST /a': [307, '/b'],
      'POST /b': [302, '/c'],
      'GET /c': [301, `http://${other.address}/d`],
    }[line];
    response.writeHead(to?.[0] as number, { location: to?.[1] }).end();
  });
  const run = await runScript(
    script(
      server.origin,
      `const params = { headers: { Authorization: 'Bearer t', 'X-Own': '1', Accept: 'text/plain' }, cookies: { own: '1' } };
       check(http.post(U + '/a', 'text', params), { end: (r) => r.status === 200 && r.url.endsWith('/d') });
       check(http.post(U + '/a', 'text', { redirects: 0 }), { first: (r) => r.status === 307 });`,
      `{ thresholds: { http_reqs: ['count>0'], http_req_failed: ['rate==0'] } }`,
    ),
  );
  expect(server.received.map(({ line, body, headers }) => [line, String(body), headers.authorization])).toEqual([
    ['POST /a', 'text', 'Bearer t'],
    ['POST /b', 'text', 'Bearer t'],
    ['GET /c', '', 'Bearer t'],
    ['POST /a', 'text', undefined],
  ]);
  expect(other.received[0]?.headers).toMatchObject({ accept: 'text/plain' });
  for (const name of ['authorization', 'x-own', 'cookie']) expect(other.received[0]?.headers).not.toHaveProperty(name);
  expect(run).toMatchObject({ failedChecks: [], observed: { http_reqs: 5, http_req_failed: 0 } });
});

test.each([
  ['{}', [undefined, 's=1', undefined, 's=1']],
  ['{ noCookiesReset: true }', [undefined, 's=1', 's=1', 's=1']],
])('cookies last for one iteration, with the options %s', async (options, expected) => {
  const server = await openServer((_request, response) => response.writeHead(200, { 'set-cookie': 's=1; Path=/' }).end());
  await runScript(script(server.origin, 'http.get(U); http.get(U)', options), { iterations: 2 });
  expect(server.received.map(({ headers }) => headers.cookie)).toEqual(expected);
});

test('jars and the cookies of a request', async () => {
  const server = await openServer((_request, response) => response.writeHead(200, { 'set-cookie': 'got=1; HttpOnly' }).end());
  const run = await runScript(
    script(
      server.origin,
      `const jar = http.cookieJar(); jar.set(U, 'a', '1'); jar.set(U, 'b', '2', { path: '/b' });
       const r = http.get(U + '/', { cookies: { a: { value: '3', replace: true }, c: '4' } });
       check(r, { cookies: (r) => r.cookies.got[0].value === '1' && jar.cookiesForURL(U).got[0] === '1' });
       jar.delete(U, 'got'); http.get(U + '/b'); http.get(U, { jar: new http.CookieJar() });`,
    ),
  );
  expect(server.received.map(({ headers }) => headers.cookie)).toEqual(['a=3; c=4', 'b=2; a=1', undefined]);
  expect(run).toMatchObject({ errors: [], failedChecks: [] });
});

test('bodies', async () => {
  const server = await openServer();
  const run = await runScript(
    script(
      server.origin,
      `http.post(U, { a: 'x y&', n: [1, 2] }); http.put(U, '{}', { headers: { 'content-Type': 'application/json', 'Content-Length': '9' } });
       http.post(U, { f: http.file('data', 'a.txt', 'text/plain'), t: 1 }); http.patch(U, new Uint8Array([1, 2]).buffer);
       http.del(U, 'long', { compression: 'gzip' }); http.post(U, { user: { id: 1 } }, { Authorization: 'x' }); http.query(U, 'all');`,
    ),
  );
  const [form, json, multipart, bytes, compressed, , query] = server.received;
  expect([query?.line, String(query?.body)]).toEqual(['QUERY /', 'all']);
  expect([form?.headers['content-type'], String(form?.body)]).toEqual(['application/x-www-form-urlencoded', 'a=x+y%26&n=1&n=2']);
  expect(json?.headers).toMatchObject({ 'content-type': 'application/json', 'content-length': '2' });
  const parts = await new Response(multipart?.body, {
    headers: { 'content-type': multipart?.headers['content-type'] ?? '' },
  }).formData();
  expect([parts.get('t'), (parts.get('f') as File).name, await (parts.get('f') as File).text()]).toEqual(['1', 'a.txt', 'data']);
  expect([bytes?.line, [...(bytes?.body ?? [])]]).toEqual(['PATCH /', [1, 2]]);
  expect([compressed?.line, String(gunzipSync(compressed?.body ?? ''))]).toEqual(['DELETE /', 'long']);
  expect(run.notes).toEqual([
    expect.stringContaining("'Authorization', which k6 ignores"),
    expect.stringContaining("'user' of a form"),
  ]);
});

test('a batch sends its requests at once, up to batchPerHost, and keeps their shape', async () => {
  const waiting: (() => void)[] = [];
  let most = 0;
  const server = await openServer(({ line }, response) => {
    most = Math.max(
      most,
      waiting.push(() => response.end(line)),
    );
    if (waiting.length === 2) for (const respond of waiting.splice(0)) respond();
  });
  const run = await runScript(
    script(
      server.origin,
      `const list = http.batch([U + '/1', ['POST', U + '/2', 'x'], { method: 'PUT', url: U + '/3' }, http.url\`\${U}/\${4}\`]);
       const named = http.batch({ a: U + '/5', b: U + '/6' });
       check(null, { list: () => list.map((r) => r.body).join() === 'GET /1,POST /2,PUT /3,GET /4', named: () => named.b.body === 'GET /6' });`,
      '{ batchPerHost: 2 }',
    ),
  );
  expect([most, run.errors, run.checks]).toEqual([2, [], { list: [1], named: [1] }]);
  expect(run.requests).toContain('${}/${}: ok');
});

test('expected statuses decide what has failed', async () => {
  const { origin } = await openServer(({ line }, response) => response.writeHead(Number(line.slice(-3))).end());
  const run = await runScript(
    script(
      origin,
      `http.get(U + '/304'); http.get(U + '/404', { responseCallback: http.expectedStatuses(404) });
       http.setResponseCallback(http.expectedStatuses({ min: 500, max: 599 })); http.get(U + '/200'); http.get(U + '/500');
       http.setResponseCallback(null); http.get(U + '/400');`,
      `{ thresholds: { http_req_failed: ['rate<1'], 'http_reqs{expected_response:false,status:200}': ['count>0'] } }`,
    ),
  );
  expect(run.requests.map((each) => each.split(': ')[1])).toEqual(['ok', 'ok', 'HTTP_200', 'ok', 'ok']);
  expect(Object.values(run.observed)).toEqual([0.25, 1]);
});

test('an iteration lasts until its asynchronous requests and timers have ended', async () => {
  const server = await openServer();
  const run = await runScript(
    script(
      server.origin,
      `const later = setTimeout;
       http.asyncRequest('GET', U + '/1').then((r) => { http.get(U + '/' + r.status); later(() => http.get(U + '/3'), 1) });`,
    ),
    { iterations: 2 },
  );
  expect([run.errors, server.lines().join()]).toEqual([[], 'GET /1,GET /200,GET /3,GET /1,GET /200,GET /3']);
});

test('discarded and binary bodies, and hosts', async () => {
  const server = await openServer();
  const run = await runScript(
    script(
      'http://shop.invalid',
      `check(null, {
        none: () => http.get(U).body === null,
        binary: () => http.get(U, { responseType: 'binary' }).body instanceof ArrayBuffer,
        host: () => http.get(U, { responseType: 'text' }).json('headers.host') === 'shop.invalid' })`,
      `{ discardResponseBodies: true, userAgent: 'mine', hosts: { '*.invalid': '${server.address}' } }`,
    ),
  );
  expect(run.checks).toEqual({ none: [1], binary: [1], host: [1] });
  expect(server.received[0]?.headers['user-agent']).toBe('mine');
});

test('headers are UTF-8, and a path keeps its dots', async () => {
  const server = await openServer(({ headers }, response) => response.writeHead(200, { 'x-name': headers['x-name'] }).end());
  const body = `const r = http.get(U + '/a b/../%2e%2e/c?d=/../', { headers: { 'X-Name': 'é한' } });
    check(r, { same: r.headers['X-Name'] === 'é한' })`;
  expect(await runScript(script(server.origin, body))).toMatchObject({ errors: [], checks: { same: [1] } });
  expect(server.lines()).toEqual(['GET /a%20b/../%2e%2e/c?d=/../']);
  expect(Buffer.from(String(server.received[0]?.headers['x-name']), 'latin1').toString()).toBe('é한');
});

test('a copy of a response has its parts, and the lists of cookiesForURL are cookies', async () => {
  const server = await openServer((_, response) => response.setHeader('set-cookie', 'sid=s42').end('7'));
  const { errors } = await runScript(`import http from 'k6/http';
    export const setup = () => http.cookieJar().cookiesForURL(http.get('${server.origin}').url);
    export default function (cookies) {
      const response = http.get('${server.origin}', { cookies });
      response.headers = 1;
      const copy = { ...response };
      throw [copy.body, copy.json(), copy.headers, response.hasOwnProperty('timings'), Object.freeze(response).json()].join();
    }`);
  expect([errors, server.received[1]?.headers.cookie]).toEqual([['7,7,1,true,7'], 'sid=s42']);
});

test.each([
  ['127.0.0.1', 'ok'],
  ['*.example', 'HTTP_401'],
])('tlsAuth for %s gives %s', async (domain, outcome) => {
  const pem = readFileSync(new URL('../../../workloads/testing/server.pem', import.meta.url));
  const server = createServer({ cert: pem, key: pem, requestCert: true, rejectUnauthorized: false }, ({ socket }, response) =>
    response.writeHead((socket as TLSSocket).getPeerX509Certificate() === undefined ? 401 : 200).end(),
  );
  onTestFinished(() => server.close().closeAllConnections());
  const { requests } = await runScript({
    'test.js': `import http from 'k6/http';
      export const options = { insecureSkipTLSVerify: true, tlsAuth: [{ domains: ['${domain}'], cert: open('a.pem'), key: open('a.pem') }] };
      export default () => http.get('https://127.0.0.1:${await listen(server)}/');`,
    'a.pem': pem,
  });
  expect(requests).toEqual([`GET /: ${outcome}`]);
});

test.each([
  [200, []],
  [401, ['a request failed in setup(): POST /login got status 401']],
])('the notes after the status %d in setup are %j', async (status, notes) => {
  const { origin } = await openServer((_request, response) => response.writeHead(status).end());
  const setup = "export function setup() { http.post(U + '/login?key=1'); http.get(U + '/me') }";
  expect((await runScript(`${script(origin, 'http.get(U)')}\n${setup}`)).notes).toEqual(notes);
});
