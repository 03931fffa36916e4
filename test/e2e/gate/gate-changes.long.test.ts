// Gates pull requests that change a load together with its API, or that repair a system.

import { expect, test } from 'vitest';
import { type Files, gateChange, NIGHTLY } from './testing/gate-change.ts';

/** @param responses by path */
function makeShop(responses: Readonly<Record<string, unknown>>, iteration: string, setup = ''): Files {
  return {
    'shop.scenario.ts': `import { defineScenario, k6Script, processes } from '@windtunnel/harness/scenario';
      export default defineScenario({ name: 'shop', description: 'A shop', warmup: '0s', operationTimeout: '10m',
        loads: k6Script('./load.js'), system: processes({ api: { command: ['node', 'api.cjs'] } }) });`,
    'api.cjs': `const responses = ${JSON.stringify(responses)};
      require('node:http')
        .createServer(({ url }, response) => response.writeHead(url in responses ? 200 : 404).end(JSON.stringify(responses[url])))
        .listen(process.env.PORT, '127.0.0.1');`,
    'load.js': `import http from 'k6/http';
      import { sleep } from 'k6';
      export const options = { vus: 1, duration: '30s' };
      const get = (path) => http.get('http://localhost:3000' + path);
      export function setup() { ${setup} }
      export default function () { sleep(0.02); ${iteration} }`,
  };
}

const LARGE = 'x'.repeat(9_000);
const LIST = { '/items': [{ id: 7 }] };
const WRAPPED = { '/items': { all: [{ id: 7 }] } };
const READ_LIST = "get('/items').json()[0].id;";
const READ_WRAPPED = "get('/items').json().all[0].id;";

test('a response of a new shape hides no later route, and a renamed route is listed', { timeout: 120_000 }, async () => {
  const base = makeShop({ ...LIST, '/stock': '', '/old': '' }, `${READ_LIST} get('/stock'); get('/old');`);
  const head = makeShop({ ...WRAPPED, '/stock': LARGE, '/new': '' }, `${READ_WRAPPED} get('/stock'); get('/new');`);
  expect(await gateChange(base, head, 94)).toMatchObject({
    exit: { reasons: [expect.stringContaining('GET /stock response bytes')] },
    scenarios: [{ countedRoutes: 2, addedRoutes: [{ name: 'GET /new' }], removedRoutes: [{ name: 'GET /old' }] }],
  });
});

test('a setup that throws in the other commit does not end the gate', NIGHTLY, async () => {
  const { scenarios } = await gateChange(
    makeShop(LIST, "get('/items')", READ_LIST),
    makeShop(WRAPPED, "get('/items')", READ_WRAPPED),
    0,
  );
  expect(scenarios).toMatchObject([{ countedRoutes: 1 }]);
});

test('loads that throw after their last request are not timed against each other', NIGHTLY, async () => {
  const { scenarios } = await gateChange(makeShop(LIST, READ_LIST), makeShop(WRAPPED, READ_WRAPPED), 0, ['--min-change=10s']);
  expect(scenarios).toMatchObject([{ countsOnly: true, countedRoutes: 1 }]);
});

test('a new scenario is timed without the load that BASE cannot serve', NIGHTLY, async () => {
  const load = (url: string) => ({
    executor: 'constant-arrival-rate',
    rate: 20,
    preAllocatedVUs: 99,
    duration: '9s',
    workload: { kind: 'http', url },
  });
  const { 'shop.scenario.ts': source = '', ...base } = makeShop(LIST, '');
  const scenario = source.replace("k6Script('./load.js')", JSON.stringify({ old: load('/items'), new: load('/new') }));
  const head = { ...makeShop({ '/items': LARGE, '/new': '' }, ''), 'shop.scenario.ts': scenario };
  const { scenarios, subjects } = await gateChange(base, head, 94, ['--window=300ms', '--budget=5s']);
  expect(scenarios).toMatchObject([{ turnMs: 300, addedRoutes: [{ name: 'GET /new' }] }]);
  expect(subjects.filter(({ id }) => id.startsWith('shop new:'))).toEqual([]);
});

test('a new route is neither counted nor timed against the fallback page of BASE', NIGHTLY, async () => {
  const base = makeShop({ '/items': '', '/new': 'Not found' }, "get('/items');");
  const head = makeShop({ '/items': LARGE, '/new': LARGE }, "get('/items'); get('/new');");
  const { scenarios, subjects } = await gateChange(base, head, 94, ['--window=300ms', '--budget=5s']);
  expect(scenarios).toMatchObject([{ turnMs: 300, addedRoutes: [{ name: 'GET /new' }] }]);
  expect(subjects.filter(({ id }) => id.includes('/new'))).toEqual([]);
});

const WORKING = makeShop(LIST, "get('/items')");
const BROKEN = { ...WORKING, 'api.cjs': 'process.exit(3)' };
const ENTRY = { 'results/accepted.json': '[{ "benchmark": "BASE", "unanswered": true, "reason": "repairs the start" }]' };

test.for<[string, Files, Files, number]>([
  ['passes a repair', BROKEN, { ...WORKING, ...ENTRY }, 0],
  ['ends with its merge', { ...BROKEN, ...ENTRY }, WORKING, 1],
  ['does not excuse HEAD', BROKEN, ENTRY, 1],
])('the entry for BASE %s', NIGHTLY, async ([, base, head, exitCode]) => {
  const { questions } = await gateChange(base, head, exitCode);
  expect(questions?.some(({ name, answer }) => name === 'HEAD' && answer === 'held')).toBe(exitCode === 0);
});

const NO_PACKAGE = { 'package.json': '{ "dependencies": { "lost": "file:lost.tgz" } }' };
const PREPARE = ['--counts-only', '--prepare=sh build.sh'];
const IN_PYTHON = { 'shop.scenario.ts': WORKING['shop.scenario.ts']?.replace("'api.cjs'", "'api.cjs', 'python3'") ?? '' };

test.for<[string, Files, Files, string[]?]>([
  ['npm install', NO_PACKAGE, { 'package.json': '{}' }],
  ['--prepare', {}, { 'build.sh': '' }, PREPARE],
  ['the install for BASE', { ...IN_PYTHON, 'requirements.txt': './lost' }, { 'requirements.txt': '' }],
])('the entry for BASE covers a failure of %s', NIGHTLY, async ([step, base, head, flags]) => {
  const { questions } = await gateChange({ ...WORKING, ...base }, { ...head, ...ENTRY }, 0, flags);
  expect(questions).toContainEqual(expect.objectContaining({ name: 'BASE', reason: expect.stringContaining(step) }));
  expect(questions).toContainEqual(expect.objectContaining({ name: 'HEAD', answer: 'held' }));
});
