// Gates k6 scripts that draw their inputs, against the servers' own logs of what they were asked.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type Files, gateChange, NIGHTLY } from './testing/gate-change.ts';

function makeFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-replays-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Returns the flags with which the services' writes to a folder leave their sandboxes. */
function countWith(folder: string): string[] {
  return ['--counts-only', '--allow-outside', folder];
}

/** @param respond the body of an async function of the request's `id`, which returns its status */
function makeShop(respond: string): Files {
  return {
    'shop.scenario.ts': `import { defineScenario, k6Script, processes } from '@windtunnel/harness/scenario';
      export default defineScenario({ name: 'shop', description: 'A shop', warmup: '0s', operationTimeout: '10m',
        loads: k6Script('./load.js'), system: processes({
          stock: { command: ['node', 'stock.cjs'] },
          api: { command: ['node', 'api.cjs'], env: ({ address }) => ({ STOCK: address('stock') }) } }) });`,
    'stock.cjs': "require('node:http').createServer((_, response) => response.end()).listen(process.env.PORT);",
    'api.cjs': `const fs = require('node:fs');
      const ask = async (times) => { for (let at = 0; at < times; at++) await (await fetch('http://' + process.env.STOCK)).text(); };
      const respond = async (id) => { ${respond} };
      require('node:http').createServer(async ({ url }, response) => {
        response.writeHead(url.startsWith('/items/') ? await respond(Number(url.slice(7))) : 404).end();
      }).listen(process.env.PORT);`,
    'load.js': `import http from 'k6/http';
      export const options = { vus: 1, duration: '30s' };
      const { random } = Math;
      export default function () { http.get('http://localhost:3000/items/' + Math.floor(random() * 1e9)); }`,
  };
}

test('both commits get the same inputs, and three replays prove a loop in one of them', { timeout: 180_000 }, async () => {
  const folder = makeFolder();
  // The third input that the server meets is costly whenever it comes.
  const shop = (side: string, times: number): Files =>
    makeShop(`(globalThis.seen ??= []).push(id); fs.appendFileSync(${JSON.stringify(join(folder, side))}, id + '\\n');
      await ask(id === seen[2] ? ${times} : 1); return 200;`);
  const { subjects } = await gateChange(shop('base', 1), shop('head', 20), 94, countWith(folder));
  expect(subjects.find(({ verdict }) => verdict === 'slower')).toMatchObject({
    base: 1,
    head: 20,
    reason: 'in iteration 2, and in 3 replays of it',
  });
  const [base, head] = ['base', 'head'].map((side) => readFileSync(join(folder, side), 'utf8').trim().split('\n'));
  expect(head.slice(0, base.length)).toEqual(base);
  expect(base.filter((id) => id === base[2])).toHaveLength(4);
});

test('commits pass that share a store which refuses a name twice', NIGHTLY, async () => {
  const store = makeFolder();
  const claim = `try { fs.mkdirSync(${JSON.stringify(store)} + '/' + id); } catch { return 409; } await ask(1); return 200;`;
  const { scenarios } = await gateChange(makeShop(claim), makeShop(`${claim} /* A comment. */`), 0, countWith(store));
  expect(scenarios).toMatchObject([{ countedRoutes: 1 }]);
});

/** The id 0 is a user's login. */
function makeShopWithLogin(login: string, before = ''): Files {
  return {
    ...makeShop(`${before} if (id === 0) { ${login} } return 200;`),
    'load.js': `import http from 'k6/http';
      export const options = { vus: 2, duration: '30s' };
      let isLoggedIn = false;
      export default function () {
        if (!isLoggedIn) isLoggedIn = http.get('http://localhost:3000/items/0', { tags: { name: 'login' } }).status === 200;
        http.get('http://localhost:3000/items/7');
      }`,
  };
}

test('a login that goes from 1 call to 31 fails', NIGHTLY, async () => {
  const { subjects } = await gateChange(makeShopWithLogin('await ask(1);'), makeShopWithLogin('await ask(31);'), 94);
  expect(subjects).toMatchObject([{ verdict: 'slower', base: 1, head: 31, counted: { route: 'login', requests: 3 } }]);
});

test('a cache that the first request fills does not fail the login', NIGHTLY, async () => {
  const { subjects } = await gateChange(
    makeShopWithLogin('await ask(1);'),
    makeShopWithLogin('await ask(1);', 'await (globalThis.filled ??= ask(30));'),
    0,
  );
  expect(subjects.map(({ verdict }) => verdict)).not.toContain('slower');
});

test('a login that takes much longer does not pass', NIGHTLY, async () => {
  const slow = makeShopWithLogin('Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2000);');
  const { exit } = await gateChange(makeShopWithLogin(''), slow, 96, ['--budget=20s']);
  expect(exit.reasons).toContainEqual(expect.stringContaining('a single login takes 2'));
});
