// Checks the survey of real processes against what their programs do.

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { Project } from '../../../src/harness/benchmarks/micro/testing/project.ts';

const CALL = `const http = require('node:http');
const callStore = () => new Promise((done) => http.get('http://' + process.env.STORE + '/item', (reply) => reply.resume().on('end', done)).on('error', done));`;
const FILES = {
  'store.cjs': `require('node:http').createServer((_, response) => response.end()).listen(process.env.PORT, '127.0.0.1');`,
  'worker.cjs': `${CALL} console.log('started'); setInterval(callStore, 20);`,
  'api.cjs': `${CALL}
http.createServer(async ({ url }, response) => {
  if (url === '/list') for (let calls = 3; calls > 0; calls--) await callStore();
  const before = process.cpuUsage();
  for (let used = 0; url === '/hash' && used < 30_000; ) { const { user, system } = process.cpuUsage(before); used = user + system; }
  response.end('ok');
}).listen(process.env.PORT, '127.0.0.1');`,
  'load.js': `import http from 'k6/http';
import { check, sleep } from 'k6';
export const options = { vus: 1, iterations: 1 };
export default function () {
  for (const path of ['/list', '/hash']) check(http.get('http://localhost' + path), { ok: ({ status }) => status === 200 });
  if (__ITER > 0) sleep(3600);
}
export const handleSummary = ({ metrics }) => ({ 'summary.txt': [metrics.http_reqs.values.count, metrics.checks.values.passes].join() });`,
  'shop.ts': `import { defineScenario, k6Script, processes } from '@windtunnel/harness/scenario';
const env = ({ address }) => ({ STORE: address('store') });
export default defineScenario({ name: 'shop', description: 'An API and a worker call a store.', operationTimeout: '1m',
  system: processes({
    store: { command: ['node', 'store.cjs'] },
    worker: { command: ['node', 'worker.cjs'], ready: { output: 'started' }, env },
    api: { command: ['node', 'api.cjs'], env },
  }),
  loads: k6Script('./load.js'),
  thresholds: { calls: ['max==3'] },
});`,
};

test("a script's routes are counted beside a worker, without its sleeps and outside its summary", async () => {
  using project = new Project(FILES);
  const running = start(['run', 'shop.ts', '--count-calls'], { cwd: project.folder });
  expect((await running.ended).code, running.err() + running.out()).toBe(0);
  const [path = ''] = globSync(join(project.folder, 'results/*/run.json'));
  const [list, hash] = JSON.parse(readFileSync(path, 'utf8')).scenarios[0].survey.routes;
  expect([list.open, hash.open, project.read('summary.txt')]).toEqual([undefined, undefined, '2,2']);
  expect([list.figures.links, hash.figures.links]).toMatchObject([[{ from: 'api', to: 'store', calls: { min: 3, max: 3 } }], []]);
  if (process.platform !== 'linux') return;
  expect([Object.keys(list.figures.cpuMs), Object.keys(hash.figures.cpuMs)]).toEqual([['api', 'store'], ['api']]);
  // The program uses this much CPU time on any machine.
  expect(hash.figures.cpuMs.api).toBeGreaterThan(25);
});
