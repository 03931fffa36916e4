// Chromium records a visit. The flow made of it must pass the same server, whose tokens are new.

import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { isThereChromium, startChromium } from '../../harness/report/page/testing/chromium.ts';
import { httpServer } from '../../harness/workloads/testing/servers.ts';
import { scenarioFolder } from '../testing/scenario-folder.ts';

const folder = scenarioFolder('har');
const [EMAIL, PASSWORD] = ['ann@shop.example', 'correct horse'];

const SCRIPT = `(async () => {
  const { accessToken } = await (await fetch('/api/token', { method: 'POST' })).json();
  const headers = { authorization: 'Bearer ' + accessToken, 'content-type': 'application/json' };
  const { id } = await (await fetch('/api/orders', { method: 'POST', headers, body: '{"item":"tea\`pot","amount":2}' })).json();
  await fetch('/api/orders/' + id + '?fields=status', { headers });
  document.body.append('done');
})()`;

function shop() {
  const issued = new Set<string>();
  const issue = (kind: string, value = randomUUID()) => (issued.add(kind + value), value);
  const seen: string[] = [];
  let orders = 40;
  const answer = async (request: IncomingMessage, response: ServerResponse) => {
    const line = `${request.method} ${request.url}`;
    const form = new URLSearchParams(await text(request));
    const send = (type: string, body: string) => response.writeHead(200, { 'content-type': type }).end(body);
    const json = (body: object) => send('application/json', JSON.stringify(body));
    if (line === 'GET /app.js') return send('text/javascript', SCRIPT);
    if (/\.(css|png|ico)$/.test(line)) return send(line.endsWith('css') ? 'text/css' : 'image/png', '');
    seen.push(line.replace(String(orders), 'N'));
    if (line === 'GET /')
      return send(
        'text/html',
        `<link rel="stylesheet" href="/a.css"><img src="/logo.png"><form method="post" action="/login"><input type="hidden" name="_csrf" value="${issue('csrf')}"><input name="email"><input name="password"><button>go</button></form>`,
      );
    if (
      line === 'POST /login' &&
      issued.delete(`csrf${form.get('_csrf')}`) &&
      form.get('email') === EMAIL &&
      form.get('password') === PASSWORD
    )
      return response.writeHead(302, { location: '/home', 'set-cookie': `sid=${issue('sid=')}; HttpOnly` }).end();
    if (issued.has(request.headers.cookie ?? '')) {
      if (line === 'GET /home') return send('text/html', `<body>${EMAIL}<script src="/app.js"></script>`);
      if (line === 'POST /api/token') return json({ accessToken: issue('Bearer ') });
    }
    if (issued.has(request.headers.authorization ?? '')) {
      if (line === 'POST /api/orders') return json({ id: ++orders });
      if (line === `GET /api/orders/${orders}?fields=status`) return json({ status: 'paid' });
    }
    return response.writeHead(403).end();
  };
  return { issued, seen, answer };
}

test.skipIf(!isThereChromium)('a recording of Chromium becomes a flow that logs in and buys, without secrets', async () => {
  const { issued, seen, answer } = shop();
  const server = await httpServer((request, response) => void answer(request, response));
  onTestFinished(() => server.close());
  const browser = await startChromium();
  onTestFinished(() => browser.close());
  const context = await browser.newContext({ recordHar: { path: join(folder.path, 'visit.har') } });
  const page = await context.newPage();
  await page.goto(`http://${server.address}/`);
  await page.fill('[name=email]', EMAIL);
  await page.fill('[name=password]', PASSWORD);
  await page.click('button');
  await page.getByText('done').waitFor();
  await page.waitForLoadState('networkidle');
  await context.close();
  const recorded = seen.splice(0);

  const init = folder.start(['init', '--har', 'visit.har'], { cwd: folder.path });
  expect(await init.ended, init.err()).toMatchObject({ code: 0 });
  expect(init.out()).toContain('set FLOW_EMAIL, FLOW_PASSWORD in the environment');
  const source = readFileSync(join(folder.path, 'visit.scenario.ts'), 'utf8');
  expect(source).not.toMatch(/[\da-f]{8}-[\da-f]{4}|ann@|horse|\.css|\.png|app\.js/);

  issued.clear();
  const env = { FLOW_EMAIL: EMAIL, FLOW_PASSWORD: PASSWORD };
  const tried = folder.start(['run', './visit.scenario.ts', '--once'], { cwd: folder.path, env });
  expect(await tried.ended, source + tried.out() + tried.err()).toMatchObject({ code: 0 });
  expect(seen).toEqual(recorded);
  expect(seen).toHaveLength(6);
});
