// Gates servers whose queries are easy to give to the wrong owner: those of a fallback page, and those that follow a response.

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { type Files, gateChange, NIGHTLY } from './testing/gate-change.ts';

/** @param respond the body of an async function of `url`, which returns the response */
function makeShop(respond: string, paths: readonly string[], atStart = ''): Files {
  return {
    'shop.scenario.ts': `import { defineScenario, k6Script, processes } from '@windtunnel/harness/scenario';
      export default defineScenario({ name: 'shop', description: 'A shop', warmup: '0s', operationTimeout: '10m',
        loads: k6Script('./load.js'), system: processes({
          db: { command: ({ data, port }) => ['redis-server', '--bind', '127.0.0.1', '--port', String(port), '--dir', data] },
          api: { command: ['node', 'api.cjs'], env: ({ address }) => ({ DB: address('db') }) } }) });`,
    'library.cjs': readFileSync(new URL('testing/shop-library.cjs', import.meta.url), 'utf8'),
    'api.cjs': `const { poll, read, serve, sleep } = require('./library.cjs');
      ${atStart}
      serve(async (url) => { ${respond} });`,
    'load.js': `import http from 'k6/http';
      export const options = { vus: 1, duration: '30s' };
      export default function () {
        for (const path of ${JSON.stringify(paths)}) http.get('http://localhost:3000' + path, { headers: { cookie: 'user=1' } });
      }`,
  };
}

const OLD = "return read(url === '/items' ? 'items' : 'pages');";
const tags = (times: number): string => `if (url === '/tags') return read('tags', ${times}); ${OLD}`;
const search = (times: number): string => `if (url.startsWith('/search/')) return read('words', ${times}); ${OLD}`;

test('a new route passes although BASE has a fallback page with a query', { timeout: 180_000 }, async () => {
  const { scenarios } = await gateChange(makeShop(OLD, ['/items']), makeShop(tags(9), ['/items', '/tags']), 0);
  expect(scenarios).toMatchObject([{ countedRoutes: 1, addedRoutes: [{ name: 'GET /tags' }] }]);
});

test.for([
  ['/tags', tags],
  ['/search/socks', search],
] as const)('a loop in %s fails, if that route is new only in the load', NIGHTLY, async ([path, respond]) => {
  const { subjects } = await gateChange(makeShop(respond(1), ['/items']), makeShop(respond(9), ['/items', path]), 94);
  expect(subjects).toContainEqual(expect.objectContaining({ verdict: 'slower', base: 1, head: 9 }));
});

test('a load that BASE lacks is not timed against the fallback page', NIGHTLY, async () => {
  const { 'shop.scenario.ts': _, ...base } = makeShop(OLD, []);
  const { scenarios } = await gateChange(base, makeShop(tags(9), ['/items', '/tags']), 0, ['--min-change=10s']);
  expect(scenarios).toMatchObject([{ countsOnly: true, addedRoutes: [{ name: 'GET /tags' }] }]);
});

test.for([
  [1, 100],
  [0, 400],
] as const)(
  'a job inside the API fails if its %d queries become 30, %d ms after the response',
  NIGHTLY,
  async ([before, delayMs]) => {
    const shop = (times: number): Files =>
      makeShop(`if (url === '/order') sleep(${delayMs}).then(() => read('stock', ${times})); ${OLD}`, ['/items', '/order']);
    const { subjects } = await gateChange(shop(before), shop(30), 94);
    expect(subjects.filter(({ verdict }) => verdict !== 'same')).toMatchObject([
      { base: before, head: 30, counted: { causedBy: 'GET /order' } },
    ]);
  },
);

test('a new timer inside the API is no job', NIGHTLY, async () => {
  const { subjects } = await gateChange(makeShop(OLD, ['/items']), makeShop(OLD, ['/items'], "poll('flags');"), 0);
  expect(subjects).toEqual([]);
});
