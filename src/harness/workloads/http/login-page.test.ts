import { expect, onTestFinished, test } from 'vitest';
import { runScript } from '../../k6/testing/run-script.ts';
import { flowOf } from '../testing/flow-of.ts';
import { httpServer, sendOnce } from '../testing/servers.ts';
import { hasPasswordField, isLoginRedirect } from './login-page.ts';

const FORM = '<form><input name="p" type="password"></form>';

test.each([
  ['GET /account', '/users/sign_in', '', true],
  ['GET /', '/login', '', true],
  ['POST /orders', '/wp-login.php', '', true],
  ['GET /account', 'https://login.example.com/', '', true],
  ['GET /account', '/anmelden?next=%2Faccount', '', true],
  ['GET /account', '/anmelden', FORM, true],
  ['GET /account', '/oauth/authorize', '', true],
  ['GET /account', '/sso', '', true],
  ['GET /account', '/Account/Login.aspx;jsessionid=1', '', true],
  ['GET /account', '/en/sessions/new', '', true],
  ['GET /account', 'https://sso.example.com/', '', true],
  ['GET /account', '/realms/shop/protocol/openid-connect/auth?client_id=shop', '', true],
  ['POST /orders', '/shop/auth', FORM, true],
  ['GET /p/7', '/authors/sso-and-login-tips?from=/p/7', '', false],
  ['GET /p/7', '/blog/login-tips', '', false],
  ['GET /p/7', '/blog/how-to-sign-in', '', false],
  ['GET /p/7', '/cas-clinique', '', false],
  ['GET /p/7', '/docs/auth', '', false],
  ['GET /p/7', '/products/sso/pricing', '', false],
  ['GET /p/7', 'https://login-tips.example.com/', '', false],
  ['GET /p/7', 'https://www.cas.example/', '', false],
  ['GET /writers', '/authors', '', false],
  ['GET /shop', '/catalog-index', '', false],
  ['GET /talks', '/sessions/5', '', false],
  ['GET /', '/en', FORM, false],
  ['GET /settings', '/settings/security', FORM + FORM, false],
  ['POST /cart', '/cart/5', FORM, false],
  ['GET /admin', '/admin/', FORM, false],
  ['GET /logout', '/login', FORM, false],
  ['POST /register', '/login', FORM, false],
  ['GET /login', '/sso/start', FORM, false],
])('%s that ends at %s with the page %j was sent to a login: %s', (request, to, page, expected) => {
  const [method, path] = request.split(' ');
  const first = new URL(path, 'http://shop.test');
  expect(isLoginRedirect(method, first, new URL(to, first), hasPasswordField(Buffer.from(page)))).toBe(expected);
});

/** Accepts no login. */
async function serve() {
  const server = await httpServer(({ url }, response) =>
    url === '/account' ? response.writeHead(302, { location: '/enter' }).end() : response.end(FORM),
  );
  onTestFinished(() => server.close());
  return `http://${server.address}`;
}

test('the workload http recognises the page by its form, and the request fails', async () => {
  const answer = await sendOnce({ kind: 'http', url: `${await serve()}/account`, followRedirects: true });
  expect(answer).toMatchObject({
    outcome: 'fail',
    code: 'UNEXPECTED_REDIRECT',
    message: expect.stringContaining('the login page /enter:'),
    exchange: { redirected: { count: 1 } },
  });
});

test.each([
  [['POST /login', 'GET /account'], 'UNEXPECTED_REDIRECT'],
  [['GET /account', 'POST /login'], 'ok'],
  [['POST /login', 'POST /logout', 'GET /account'], 'ok'],
])('each iteration of %j ends with %s, in a flow and in a k6 script', async (steps, expected) => {
  const origin = await serve();
  const requests = steps.map((step) => step.replace(' ', ` ${origin}`).split(' '));
  const { as } = await flowOf(async ({ http }) => {
    for (const [method, url] of requests) await http.request(method, url);
  });
  expect([await as(), await as()].map(({ code = 'ok' }) => code)).toEqual([expected, expected]);
  const script = await runScript(
    `import http from 'k6/http';
    export default () => { for (const [method, url] of ${JSON.stringify(requests)}) http.request(method, url); };`,
    { iterations: 2 },
  );
  expect(script.requests.filter((line) => !line.endsWith(': ok'))).toEqual(
    expected === 'ok' ? [] : [`GET /enter: ${expected}`, `GET /enter: ${expected}`],
  );
});
