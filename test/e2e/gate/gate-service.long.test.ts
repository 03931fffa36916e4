// Gates an API that calls a second service, with a k6 script that has stages, hooks and a session.

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { GatedRepository } from '../../../src/harness/gate/testing/gated-repository.ts';
import { gateSchema } from '../../../src/harness/result/documents/gate.ts';
import { findMountProblem } from '../../../src/harness/systems/sandbox/machine-support.ts';

interface Shop {
  readonly items?: number;
  readonly echoes?: number;
  readonly bytes?: number;
  readonly priceMs?: number;
  /** Code that the API runs for /products. */
  readonly work?: string;
  readonly thresholds?: readonly object[];
}

// A token is valid only on the side that issued it, and the script asks for its cookie only once.
const SCRIPT = `import http from 'k6/http';
import { sleep } from 'k6';
export const options = { noCookiesReset: true, stages: [{ duration: '1m', target: 3 }], thresholds: { http_req_duration: ['avg<999999'] } };
const get = (path, token = '') => http.get('http://localhost:3000' + path, { headers: { token } });
export const setup = () => get('/login').body;
export const teardown = (token) => get('/teardown', token);
export default function (token) {
  if (__ITER === 0) get('/login');
  get('/orders', token);
  get('/products', token);
  sleep(0.05);
}`;

function writeShop({ folder }: GatedRepository, { items = 0, echoes = 0, bytes = 2_000, priceMs = 0, work = '' }: Shop): void {
  const files = {
    'load.js': SCRIPT,
    'shop.scenario.ts': `import { defineScenario, k6Script, processes } from '@windtunnel/harness/scenario';
      export default defineScenario({ name: 'shop', description: 'A shop', warmup: '0s', operationTimeout: '10m',
        loads: k6Script('./load.js'),
        system: processes({
          store: { command: ['node', 'store.cjs'] },
          echo: { command: ['node', 'echo.cjs'] },
          api: { command: ['node', 'api.cjs'], env: ({ address }) => ({ STORE: address('store'), ECHO: address('echo') }) },
        }) });`,
    'store.cjs': `require('node:http')
      .createServer((request, response) => AbortSignal.timeout(${priceMs}).addEventListener('abort', () => response.end()))
      .listen(process.env.PORT, '127.0.0.1');`,
    // No link knows this protocol.
    'echo.cjs': `require('node:net')
      .createServer((socket) => socket.on('error', () => {}).pipe(socket))
      .listen(process.env.PORT, '127.0.0.1');`,
    'api.cjs': `const log = (event) => require('node:fs').appendFileSync(${JSON.stringify(`${folder}.events`)}, event + ' ');
      const call = async (path) => (await fetch('http://' + process.env.STORE + path)).text();
      const socket = require('node:net').connect(process.env.ECHO.split(':')[1], '127.0.0.1').on('error', () => {});
      const echo = () => new Promise((resolve) => socket.once('data', resolve).write('?'));
      function renderProducts() { ${work}; return 'x'.repeat(${bytes}); }
      const token = String(process.pid);
      log('start');
      require('node:fs').writeFileSync(${JSON.stringify(join(folder, 'upload'))}, '');
      require('node:http').createServer(async ({ url, headers }, response) => {
        if (url === '/login') return response.setHeader('set-cookie', 'id=' + token).end(token);
        if (url === '/teardown') return log('teardown'), response.end();
        if (headers.token !== token || headers.cookie !== 'id=' + token) return response.writeHead(401).end();
        if (url === '/products') return response.end(renderProducts());
        await call('/prices');
        for (let id = 0; id < ${items}; id++) await call('/items/' + id);
        for (let id = 0; id < ${echoes}; id++) await echo();
        response.end();
      }).listen(process.env.PORT, '127.0.0.1');`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
}

async function gateShop(head: Shop, exitCode: number, ...flags: string[]) {
  using repository = new GatedRepository();
  const { folder } = repository;
  writeFileSync(`${folder}.events`, '');
  onTestFinished(() => rmSync(`${folder}.events`));
  writeShop(repository, {});
  repository.commit({ steps: 1, messages: 1 });
  writeShop(repository, head);
  if (head.thresholds) {
    mkdirSync(join(folder, 'results'), { recursive: true });
    writeFileSync(join(folder, 'results/thresholds.json'), JSON.stringify(head.thresholds));
  }
  const running = start(['gate', './shop.scenario.ts', '--base=HEAD', '--format=json', '--results=out', ...flags], {
    cwd: folder,
    env: { GITHUB_ACTIONS: 'true', WINDTUNNEL_ALLOW_OUTSIDE: `${folder}.events` },
  });
  expect((await running.ended).code, running.err() + running.out()).toBe(exitCode);
  expect(readdirSync(folder).includes('upload')).toBe(findMountProblem() !== undefined);
  const gate = gateSchema.parse(JSON.parse(running.out()));
  return {
    ...gate,
    stderr: running.err(),
    find: (name: string) => gate.subjects.find(({ id }) => id === `shop default: GET ${name}`),
    events: readFileSync(`${folder}.events`, 'utf8').trim(),
    files: readdirSync(join(folder, 'out', gate.id)),
  };
}

const NIGHTLY = { tags: 'nightly', timeout: 300_000 };

test('--counts-only names two loops and a larger response, although its clean-up fails', NIGHTLY, async () => {
  // git refuses to remove a locked worktree. An overlay would keep the lock out of the repository.
  vi.stubEnv('WINDTUNNEL_MOUNTS', 'off');
  onTestFinished(() => void vi.unstubAllEnvs());
  const flags = ['--counts-only', '--prepare=git worktree lock .'];
  const { subjects, scenarios, find, stderr, files } = await gateShop({ items: 20, echoes: 30, bytes: 40_000 }, 94, ...flags);
  expect(stderr).toContain('could not clean up');
  expect(files).toContain('gate.json');
  expect(subjects.map(({ verdict }) => verdict)).toEqual(['slower', 'slower', 'slower']);
  expect(find('/orders round trips to echo')).toMatchObject({ base: 0, head: 30, reason: expect.stringContaining('spans') });
  expect(find('/orders calls')).toMatchObject({
    base: 1,
    head: 21,
    causes: [{ name: expect.stringContaining('/items/'), head: 20 }],
  });
  const { base = 0, head = 0 } = find('/products response bytes') ?? {};
  // The header content-length has one more digit.
  expect(head - base).toBe(38_001);
  expect(scenarios).toMatchObject([{ countsOnly: true, countedRoutes: 2 }]);
});

test('a slower route names its call, and each side starts once', { timeout: 300_000 }, async () => {
  const { find, events, scenarios, subjects } = await gateShop({ priceMs: 300 }, 94, '--window=300ms');
  expect(find('/orders p50')).toMatchObject({
    verdict: 'slower',
    causes: [{ name: 'GET /prices', service: 'store', unit: 'ms' }],
  });
  expect(subjects.find(({ id }) => id === 'shop http_req_duration avg')?.verdict).toBe('slower');
  expect(scenarios).toMatchObject([{ turnMs: 300 }]);
  expect(events).toBe('start start teardown teardown');
});

test('one more call is listed and passes, also if the sides run one after the other', NIGHTLY, async () => {
  const { subjects, events } = await gateShop({ items: 1 }, 0, '--counts-only', '--restart');
  expect(subjects).toMatchObject([{ verdict: 'same', base: 1, head: 2 }]);
  expect(events).toBe('start teardown start teardown');
});

test('--counts-only does not pass a HEAD that crashes', NIGHTLY, async () => {
  const { find } = await gateShop({ work: 'process.exit(3)' }, 94, '--counts-only');
  expect(find('/products failures')).toMatchObject({ verdict: 'slower', head: 100 });
});

const LOOP = 'for (let step = 0; step < 4e7; step++) globalThis.state = Math.imul(globalThis.state, 31) + step | 0';
const CAUSE = { kind: 'function', name: 'renderProducts api.cjs', service: 'api' };

test('a slower route names the function that gained the time, and annotates its line', NIGHTLY, async () => {
  const { find, scenarios, stderr } = await gateShop({ work: LOOP }, 94, '--vus=1');
  expect(find('/products p50')?.causes?.[0]).toMatchObject(CAUSE);
  expect(scenarios?.[0]?.routeCpu?.[0]).toMatchObject({ route: 'GET /products', service: 'api', grew: true, profile: {} });
  expect(stderr).toMatch(/^::error file=api\.cjs,line=5,.*GET \/products.*renderProducts/m);
});

test('a route whose CPU time has risen fails although its time may rise', NIGHTLY, async () => {
  const thresholds = [
    { benchmark: 'GET /products CPU time of api', change: '50%' },
    { benchmark: 'shop', change: '99999999%' },
  ];
  const { find, events } = await gateShop({ work: LOOP, thresholds }, 94, '--vus=1', '--budget=20s');
  expect(find('/products CPU time of api')).toMatchObject({ verdict: 'slower', causes: [CAUSE] });
  // Each side starts to measure, to confirm, and with profilers to explain.
  expect(events.match(/start/g)).toHaveLength(6);
});

test('--cpu-profile also saves profiles of the load', NIGHTLY, async () => {
  const { find, files } = await gateShop({ work: LOOP }, 94, '--cpu-profile', '--vus=1');
  expect(find('/products p50')?.causes?.[0]).toMatchObject(CAUSE);
  expect(files).toContain('shop-head-api.cpuprofile');
});
