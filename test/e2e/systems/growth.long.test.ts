// Checks the growth experiment against the service's own log.

import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { Project } from '../../../src/harness/benchmarks/micro/testing/project.ts';

// The notes are large, so that the size of the response ends the growth, and no time does.
const FILES = {
  'api.cjs': `const notes = [];
require('node:http').createServer(({ method, url }, response) => {
  if (method === 'POST') notes.push('x'.repeat(16000));
  if (method === 'DELETE') notes.pop();
  console.log(method + ' ' + url + ' with ' + notes.length);
  response.end(JSON.stringify({ '/all': notes, '/page': notes.slice(0, 20), '/drafts': [] }[url] ?? {}));
}).listen(process.env.PORT, '127.0.0.1');`,
  'notes.ts': `import { defineScenario, processes } from '@windtunnel/harness/scenario';
export default defineScenario({ name: 'notes', description: 'Notes.', passes: 'survey', operationTimeout: '1m',
  system: processes({ api: { command: ['node', 'api.cjs'] } }),
  loads: { users: { executor: 'per-vu-iterations', vus: 1, iterations: 3, workload: { kind: 'function', async run({ http }) {
    if (!process.env.ONLY_READS) await http.post('/notes');
    for (const path of ['/all', '/page', '/drafts']) (await http.get(path)).json();
    if (!process.env.ONLY_READS) await http.delete('/notes');
  } } } },
});`,
};

async function run(expectedCode, args, env = {}) {
  using project = new Project(FILES);
  const running = start(['run', ...args], { cwd: project.folder, env });
  expect((await running.ended).code, running.err() + running.out()).toBe(expectedCode);
  const [path] = globSync(join(project.folder, 'results/*/run.json'));
  const [log] = path === undefined ? [] : globSync(join(dirname(path), 'growth/**/api.log'));
  return {
    result: path && JSON.parse(readFileSync(path, 'utf8')).scenarios[0],
    log: log && readFileSync(log, 'utf8'),
    output: (running.err() + running.out()).replaceAll(/\s+/g, ' '),
  };
}

test('only the writes are repeated, and a list without a limit is told from a page', async () => {
  const { result, log } = await run(0, ['notes.ts', '--grow-for', '10m']);
  const { sizes, routes } = result.dataGrowth;
  const bytesOf = (route) =>
    routes.find(({ name }) => name === route).series.find(({ quantity }) => quantity === 'response bytes');
  expect(bytesOf('GET /all').values.map((bytes) => Math.round(bytes / 16_003))).toEqual(sizes);
  expect(['GET /all', 'GET /page', 'GET /drafts'].map((route) => bytesOf(route).shape)).toEqual(['linear', 'flat', undefined]);
  expect(result.diagnosis.findings.filter(({ kind }) => kind === 'unlimited-list')).toMatchObject([
    { routes: [{ name: 'GET /all' }] },
  ]);
  expect(result.survey.routes.filter(({ emptyList }) => emptyList)).toMatchObject([{ name: 'GET /drafts' }]);
  expect(log).not.toContain('DELETE');
  expect(log.match(/GET \/all/g).length).toBeLessThan(10 * sizes.length);
});

test('a load without writes has no answer', { tags: 'nightly' }, async () => {
  expect((await run(96, ['notes.ts', '--grow'], { ONLY_READS: '1' })).output).toMatch(/the load sends no write.*--grow-with/);
});

test('without growth, the screen counts the empty lists', { tags: 'nightly' }, async () => {
  expect((await run(0, ['notes.ts'], { ONLY_READS: '1' })).output).toMatch(/3 routes returned an empty list[^]*--grow/);
});

test('a running service gets no data', async () => {
  expect((await run(1, ['http://127.0.0.1:1/', '--grow'])).output).toContain('services that the run starts and throws away');
});
