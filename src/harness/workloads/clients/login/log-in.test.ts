import { expect, onTestFinished, test } from 'vitest';
import { hideSecrets } from '../../../../runtime/secrets.ts';
import { flowOf } from '../../testing/flow-of.ts';
import { httpServer } from '../../testing/servers.ts';
import { readGrant } from './grant.ts';
import { logIn } from './log-in.ts';
import { LoginSession } from './session.ts';

const JWT = `eyJhbGc.${Buffer.from('{"iat":100,"exp":160}').toString('base64url')}.c2ln`;
const replyWith = (body, headers = {}) => ({ headers, json: () => body, text: () => '' });

/** Starts a server with cookie sessions, and a flow that requests `paths` from it. */
async function start(paths = ['/notes'], options = {}, context = {}) {
  const state = { log: [], session: '', logins: 0, hasAccount: true, refusal: 401 };
  const server = await httpServer(({ url, method, headers }, response) => {
    const send = (status, more = {}) => void (state.log.push(`${url} ${status}`), response.writeHead(status, more).end('page'));
    if (url === '/signup') return ((state.hasAccount = true), send(201, { 'set-cookie': 'sid=other' }));
    if (url === '/login' && method === 'GET') return send(200, { 'content-type': 'text/html' });
    if (url === '/login') {
      state.session = `sid=session-number-${++state.logins}`;
      return state.hasAccount ? send(200, { 'set-cookie': [`${state.session}; Secure`, 'csrftoken=c'] }) : send(401);
    }
    if (headers.cookie !== `${state.session}; csrftoken=c` || headers['x-csrftoken'] !== 'c')
      return send(state.refusal, { location: '/login' });
    send(url === '/admin' ? 403 : 200, { 'content-type': 'text/plain' });
  });
  onTestFinished(() => server.close());
  const flow = await flowOf(
    async ({ http }) => {
      await logIn(http, { request: (client) => client.post('/login'), ...options });
      for (const path of paths)
        await http.get(path.replace('ORIGIN', `http://${server.address}`), path === '/notes' ? { expectType: 'text/plain' } : {});
    },
    { httpEndpoints: [server.address], ...context },
  );
  return { state, flow };
}

test.for([401, 403, 302])('after a restart that leads to %i, all users share one new login', async (refusal) => {
  const { state, flow } = await start();
  await flow.as();
  Object.assign(state, { session: '', refusal });
  await Promise.all([0, 1, 2].map(flow.as));
  expect([state.logins, ...flow.requests.map(({ answer }) => answer.outcome)]).toEqual([2, 'ok', 'ok', 'ok', 'ok']);
  expect(flow.notes()).toEqual([expect.stringContaining('logged in again')]);
  expect(hideSecrets('got session-number-2')).toBe('got ***');
});

test('a request that is always forbidden fails, and does not log in each time', async () => {
  const { state, flow } = await start(['/admin']);
  for (const user of [0, 1, 2]) expect((await flow.as(user)).code).toBe('HTTP_403');
  expect([state.logins, flow.requests.length]).toEqual([2, 3]);
});

test('in a survey, only recorded requests take a turn, because nothing else would end it', async () => {
  let turns = 0;
  const { state, flow } = await start(['/notes'], {}, { awaitTurn: () => void turns++ });
  await flow.as();
  state.session = '';
  await flow.as();
  expect([state.logins, flow.requests.length, turns]).toEqual([2, 2, 2]);
});

test('wrong credentials are sent once', async () => {
  const { state, flow } = await start();
  state.hasAccount = false;
  for (const user of [0, 1])
    expect(await flow.as(user)).toMatchObject({ code: 'LOGIN_FAILED', message: expect.stringContaining('HTTP_401') });
  expect(state.log).toEqual(['/login 401']);
});

test('an account that a restart has lost is registered again', async () => {
  const { state, flow } = await start(undefined, { register: (http) => http.post('/signup') });
  await flow.as();
  Object.assign(state, { session: '', hasAccount: false, log: [] });
  await flow.as();
  expect(state.log).toEqual(['/notes 401', '/login 401', '/signup 201', '/login 200', '/notes 200']);
});

test("another response does not replace the login's cookie, and a whole URL does not get it", async () => {
  const { state, flow } = await start(['/signup', '/notes', 'ORIGIN/notes']);
  await flow.as();
  expect(state.log).toEqual(['/login 200', '/signup 201', '/notes 200', '/notes 401']);
});

test('a token is renewed before it expires', async () => {
  let [nowMs, logins] = [0, 0];
  const request = () => Promise.resolve(replyWith({ token: `t${++logins}`, expires_in: 10 }));
  const session = new LoginSession({ request, scheme: 'Bearer' }, { now: () => nowMs }, () => undefined);
  await session.open();
  const tokens = [];
  for (nowMs of [8_000, 9_000, 9_500]) {
    tokens.push(session.takeGrant().token);
    await new Promise(setImmediate);
  }
  expect(tokens).toEqual(['t1', 't1', 't2']);
});

test.for([
  [
    { refresh_token: 'r', id_token: 'i', access_token: 'a', refresh_expires_in: 1, expires_in: 5 },
    {},
    { token: 'a', lifetimeMs: 5_000 },
  ],
  [{ tokens: { refresh: { token: 'r' }, access: { token: 'a' } } }, {}, { token: 'a', lifetimeMs: Infinity }],
  [{ access: 'admin', data: { token: 'JWT a' } }, {}, { token: 'a', scheme: 'JWT' }],
  [{ anything: JWT }, {}, { token: JWT, lifetimeMs: 60_000 }],
  [{}, { authorization: 'Bearer a' }, { token: 'a' }],
])('the token of %j %j', ([body, headers, expected]) => {
  expect(readGrant(replyWith(body, headers), 'authorization')).toMatchObject(expected);
});

test('results hide the refresh token too', () => {
  readGrant(replyWith({ token: 'a', refresh: { token: 'long-lived-4711' } }), 'authorization');
  expect(hideSecrets("values ('long-lived-4711')")).toBe("values ('***')");
});

test('a refusal with status 200 is no grant', () => {
  expect(readGrant(replyWith({ error: 'wrong password', token: null }), 'authorization')).toBeUndefined();
});
