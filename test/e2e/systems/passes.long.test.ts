// Checks the two passes against the logs of the services, which say what they served and who their peers were.

import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { Project } from '../../../src/harness/benchmarks/micro/testing/project.ts';

// The API sends the port of its own socket, which the store compares with that of its peer.
const FILES = {
  'store.cjs': `require('node:http').createServer(({ headers, socket }, response) => {
  console.log(headers.from === String(socket.remotePort) ? 'peer is the API' : 'peer is a link');
  response.end();
}).listen(process.env.PORT, '127.0.0.1');`,
  'api.cjs': `const http = require('node:http');
const fs = require('node:fs');
fs.appendFileSync('started', 'x');
// A survey that fails is repeated without profilers.
const isFirst = fs.statSync('started').size <= 2;
const callStore = () => new Promise((done) => {
  const call = http.request('http://' + process.env.STORE + '/item', { agent: false }, (reply) => reply.resume().on('end', done));
  call.on('socket', (socket) => socket.on('connect', () => call.setHeader('from', socket.localPort).end()));
});
http.createServer(async ({ url }, response) => {
  console.log('served ' + url);
  if (isFirst && process.env.FAILS_FIRST === url) return response.writeHead(500).end();
  if (process.env.MISSING === url) return response.writeHead(404).end();
  for (let calls = url === '/list' ? 3 : 1; calls > 0; calls--) await callStore();
  response.end('ok');
}).listen(process.env.PORT, '127.0.0.1');`,
  'load.js': `import http from 'k6/http';
export const options = { vus: 1, iterations: 5 };
export default function () {
  for (const path of ['/list', '/one']) http.get('http://localhost' + path);
  console.log('visit');
}
export const handleSummary = ({ metrics }) => ({ 'summary.txt': String(metrics.http_reqs.values.count) });`,
  'shop.ts': `import { defineScenario, k6Script, processes } from '@windtunnel/harness/scenario';
export default defineScenario({ name: 'shop', description: 'An API calls a store.', passes: 'both', operationTimeout: '1m',
  system: processes({
    store: { command: ['node', 'store.cjs'] },
    api: { command: ['node', 'api.cjs'], env: ({ address }) => ({ STORE: address('store') }) },
  }),
  loads: k6Script('./load.js'),
  thresholds: { calls: ['max<=' + (process.env.MAX_CALLS ?? 3)], requests: ['count>0'] },
});`,
};

async function run(expectedCode: number, args: string[] = [], env: Record<string, string> = {}) {
  using project = new Project(FILES);
  const running = start(['run', 'shop.ts', ...args], { cwd: project.folder, env });
  expect((await running.ended).code, running.err() + running.out()).toBe(expectedCode);
  const [path = ''] = globSync(join(project.folder, 'results/*/run.json'));
  const logs = new Map(
    globSync('**/*.log', { cwd: dirname(path) }).map((file) => [file, readFileSync(join(dirname(path), file), 'utf8')]),
  );
  const { scenarios, questions } = JSON.parse(readFileSync(path, 'utf8'));
  return {
    result: scenarios[0],
    outside: questions.filter(({ answer }) => answer === 'outside the scope').map(({ name }) => name),
    err: running.err(),
    out: running.out(),
    summary: project.read('summary.txt'),
    served: (folder: string) => logs.get(`${folder}/api.log`)?.match(/served/g)?.length,
    peers: (folder: string) => [...new Set(logs.get(`${folder}/store.log`)?.match(/peer is [\w ]+$/gm))],
  };
}

const callsByRoute = ({ survey }) => Object.fromEntries(survey.routes.map(({ name, figures }) => [name, figures.calls.max]));

test('the survey reads calls on one system, and another is timed without links', async () => {
  const { result, out, err, summary, served, peers } = await run(0);
  expect([peers('survey/shop'), peers('shop')]).toEqual([['peer is a link'], ['peer is the API']]);
  expect(result.linkUse).toEqual({ used: false });
  expect(callsByRoute(result)).toEqual({ 'GET /list': 3, 'GET /one': 1 });
  expect(result.thresholds).toContainEqual(expect.objectContaining({ metric: 'calls', observed: 3, passed: true }));
  expect(result.calls.dependencies).toMatchObject([{ from: 'api', to: 'store', calls: 2 * result.survey.ownSystem.requests }]);
  expect([served('shop'), result.requests[0].count, summary, err.match(/visit/g)?.length]).toEqual([10, 10, '10', 5]);
  expect(out).toMatch(/ alone .* calls[^]*GET \/list .* 3\b/);
  expect((err + out).match(/^ +GET \/list {2}/gm), 'one table of routes').toHaveLength(1);
});

test("the threshold on calls fails by the survey's count", { tags: 'nightly' }, async () => {
  expect((await run(99, [], { MAX_CALLS: '2' })).out).toMatch(/calls +max<=2 +3/);
});

test('a route that fails only in the survey is no pass', { tags: 'nightly' }, async () => {
  const { out, err } = await run(96, [], { FAILS_FIRST: '/one' });
  expect(err).toContain('windtunnel: GET /one always failed, so the survey is repeated without profilers');
  expect(out.replaceAll(/\s+/g, ' ')).toContain('GET /one worked under load, but always failed in the survey');
});

test('a route that does not exist fails the run without a second survey', { tags: 'nightly' }, async () => {
  const { out, err } = await run(99, [], { MISSING: '/one' });
  expect(out).toContain('404');
  expect(err).not.toContain('the survey is repeated');
});

test('--passes timed sends only the load, and counts the threshold on calls as left out', { tags: 'nightly' }, async () => {
  const { result, outside, served, peers } = await run(0, ['--passes', 'timed']);
  expect([served('survey/shop'), served('shop'), peers('shop')]).toEqual([undefined, 10, ['peer is the API']]);
  expect([result.survey, outside]).toEqual([undefined, ['shop: calls max<=3']]);
});

test('--passes survey loads one system, and writes no summary of the script', { tags: 'nightly' }, async () => {
  const { result, outside, summary, peers } = await run(0, ['--passes', 'survey']);
  expect([callsByRoute(result), peers('shop')]).toEqual([{ 'GET /list': 3, 'GET /one': 1 }, ['peer is a link']]);
  expect([summary, outside]).toEqual(['', ['shop: requests count>0']]);
});
