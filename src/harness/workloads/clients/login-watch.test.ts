import { expect, onTestFinished, test } from 'vitest';
import { runScript } from '../../k6/testing/run-script.ts';
import type { FlowContext } from '../function/inputs.ts';
import { flowOf } from '../testing/flow-of.ts';
import { httpServer } from '../testing/servers.ts';
import { describeIdentity, LoginWatch } from './login-watch.ts';

type Run = (context: FlowContext) => Promise<unknown>;

/** Runs five iterations, and returns their codes. The server forgets the session before each iteration in `forgetsAt`. */
async function runFlow(run: Run, forgetsAt: readonly number[]): Promise<string[]> {
  let isKnown = false;
  const server = await httpServer(({ method, url, headers }, response) => {
    if (method === 'POST') response.setHeader('set-cookie', 'sid=1');
    if (method === 'POST') isKnown = true;
    if (method === 'DELETE' || url === '/logout') isKnown = false;
    const isAllowed = (isKnown && headers.cookie === 'sid=1') || headers.authorization !== undefined;
    if (url === '/account' && !isAllowed) response.writeHead(302, { location: '/login' });
    response.end();
  });
  onTestFinished(() => server.close());
  const flow = await flowOf(run, { httpEndpoints: [server.address] });
  const codes: string[] = [];
  for (let iteration = 0; iteration < 5; iteration++) {
    if (forgetsAt.includes(iteration)) isKnown = false;
    const answer = await flow.as();
    codes.push(answer.outcome === 'ok' ? 'ok' : answer.code);
  }
  return codes;
}

function afterLogin(run: Run): Run {
  return async (context) => {
    if (context.iteration === 0) await context.http.post('/login');
    await context.http.get('/');
    await run(context);
  };
}

test('a user that stays at the login page after its session was lost fails', async () => {
  const run = afterLogin(({ http }) => http.get('/account'));
  expect(await runFlow(run, [2])).toEqual(['ok', 'ok', 'ok', 'UNEXPECTED_REDIRECT', 'UNEXPECTED_REDIRECT']);
});

test.each(['/login', '/api/token'])('a flow that logs in again at %s after each expiry passes', async (path) => {
  const run = afterLogin(async ({ http }) => {
    if ((await http.get('/account')).url.endsWith('/login')) await http.post(path);
  });
  expect(new Set(await runFlow(run, [1, 2, 3, 4]))).toEqual(new Set(['ok']));
});

test.each<[string, (context: FlowContext) => unknown]>([
  ['a logout', ({ http }) => http.get('/logout')],
  ['deleting its session', ({ http }) => http.delete('/session')],
  ['dropping its cookies', ({ http }) => http.cookies.clear()],
  ['replacing its cookie', ({ http }) => http.cookies.set('sid', 'none')],
])('a flow may visit a protected page after %s', async (_, leave) => {
  const run = afterLogin(async (context) => {
    await context.http.get('/account');
    if (context.iteration === 0) await leave(context);
  });
  expect(new Set(await runFlow(run, []))).toEqual(new Set(['ok']));
});

test.each<[string, Run]>([
  ['always', ({ http }) => http.get('/account')],
  [
    'after a visit with a token',
    ({ http, iteration }) => http.get('/account', iteration === 0 ? { headers: { authorization: 'a' } } : {}),
  ],
])('a flow may visit a protected page anonymously %s', async (_, run) => {
  expect(new Set(await runFlow(run, []))).toEqual(new Set(['ok']));
});

test('a user remembers only 100 requests', () => {
  const watch = new LoginWatch();
  const visit = (page: number, end: 'served' | 'login-page') =>
    watch.judge({ method: 'GET', url: new URL(`http://shop.test/${page}`), identity: '', end })?.code;
  for (let page = 0; page <= 100; page++) visit(page, 'served');
  for (const page of [0, 1]) visit(page, 'login-page');
  watch.beginIteration();
  expect([visit(0, 'login-page'), visit(1, 'login-page')]).toEqual([undefined, 'UNEXPECTED_REDIRECT']);
});

/** Returns the first of 30 iterations that fails. Each sends a request to `pathOf` it, which is served only in the first three. */
function findFirstFailure({ first = [], each = [], pathOf, headers = {} }) {
  const watch = new LoginWatch();
  const send = (method, path, end = 'served') =>
    watch.judge({ method, url: new URL(path, 'http://shop.test'), identity: describeIdentity(headers), end });
  for (const path of first) send('POST', path);
  return Array.from({ length: 30 }, (_, iteration) => {
    watch.beginIteration();
    const problem = send('GET', pathOf(iteration), iteration < 3 ? 'served' : 'login-page');
    for (const path of each) send('POST', path);
    send('GET', '/');
    return problem;
  }).findIndex(Boolean);
}

test.each([
  ['each iteration has a public write', { first: ['/login'], each: ['/track'], pathOf: () => '/account' }, 13],
  ['its URLs never repeat', { first: ['/api/token'], pathOf: (at) => `/orders/${1000 + at}?nonce=${at}` }, 13],
  ['it sends a cookie as a header', { headers: { cookie: 'sid=1' }, pathOf: (at) => `/orders/${at}` }, 13],
  ['it never had one', { pathOf: (at) => `/docs/${at}` }, -1],
  ['it logs in again each time', { first: ['/login'], each: ['/login'], pathOf: (at) => `/orders/${at}` }, -1],
])('a user without a session, if %s', (_, flow, expected) => {
  expect(findFirstFailure(flow)).toBe(expected);
});

test.each([
  ['keeps its cookies', true, 'UNEXPECTED_REDIRECT'],
  ['gets a new cookie jar in each iteration', false, 'ok'],
])('a k6 script that loses its session and %s', async (_, noCookiesReset, expected) => {
  let visits = 0;
  const server = await httpServer(({ url }, response) => {
    response.setHeader('set-cookie', 'sid=1');
    if (url === '/account' && visits++ > 0) response.writeHead(302, { location: '/login' });
    response.end();
  });
  onTestFinished(() => server.close());
  const { requests } = await runScript(
    `import http from 'k6/http';
    export const options = { noCookiesReset: ${noCookiesReset} };
    export default () => { http.get('http://${server.address}/account'); };`,
    { iterations: 3 },
  );
  expect(requests.filter((line) => line.startsWith('GET /login'))).toEqual(['GET /login: ok', `GET /login: ${expected}`]);
});
