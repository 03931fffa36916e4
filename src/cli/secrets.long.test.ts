// A member repeats all that it gets: in answers, in its log, and with control sequences.

import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { EXIT } from '../runtime/exit-code.ts';
import { scenarioFolder } from './testing/scenario-folder.ts';

const folder = scenarioFolder('secrets');

const SECRETS = {
  query: 'quince-1111',
  header: 'hazel-2222',
  body: 'birch-3333',
  variable: 'violet-4444',
  member: 'maple-5555',
  made: 'medlar-6666',
};

const ECHO = `require('node:http').createServer(async (request, response) => {
  const got = [request.url, request.headers['x-odd'], await require('node:stream/consumers').text(request), process.env.DB_PASS].join(' ');
  if (!request.url.startsWith('/made')) console.log(got);
  response.writeHead(400).end(got);
}).listen(process.env.PORT, '127.0.0.1');`;

test('no file of the result and no output has a secret or a control sequence', async () => {
  writeFileSync(join(folder.path, 'echo.cjs'), ECHO);
  const load = (workload: string) => `{ executor: 'shared-iterations', vus: 1, iterations: 3, workload: ${workload} }`;
  const file = folder.writeOwn(`
    system: { kind: 'processes', services: { api: { command: [process.execPath, 'echo.cjs'], env: { DB_PASS: '${SECRETS.member}' } } } },
    loads: {
      fixed: ${load(`{ kind: 'http', method: 'POST', url: '/' + process.env.TENANT + '?page=2&k=${SECRETS.query}',
        headers: { 'x-odd': '${SECRETS.header}' }, body: { word: '${SECRETS.body}' } }`)},
      made: ${load(`{ kind: 'http', url: '/made', request: () => ({ path: '/made?k=${SECRETS.made}' }) }`)},
      loud: ${load(`{ kind: 'function', run: async () => {
        console.log('printed \\x1b]0;title\\x07');
        throw new Error('\\x1b[2J' + process.env.TENANT);
      } }`)},
    }`);
  const results = join(folder.path, 'results');
  const outputs = ['--requests', join(folder.path, 'requests.csv'), '--traces', `file=${join(folder.path, 'spans.jsonl')}`];
  const running = folder.start(['run', file, '--results', results, ...outputs, '--sample', '1'], {
    env: { TENANT: SECRETS.variable },
  });
  expect((await running.ended).code, running.err()).toBe(EXIT.thresholds);

  const paths = globSync(['results/**', '*.csv', '*.jsonl'], { cwd: folder.path }).map((path) => join(folder.path, path));
  const texts: Record<string, string> = { output: running.out() + running.err() };
  for (const path of paths) if (statSync(path).isFile()) texts[basename(path)] = readFileSync(path, 'utf8');
  for (const name of ['output', 'run.json', 'report.html', 'api.log', 'requests.csv', 'traces.jsonl', 'spans.jsonl'])
    expect(texts[name]?.replaceAll('&amp;', '&'), name).toContain('/***?page=2&k=***');
  const leaks = Object.entries(texts).flatMap(([name, text]) =>
    Object.values(SECRETS).flatMap((secret) => (text.includes(secret) ? [`${secret} in ${name}`] : [])),
  );
  expect(leaks).toEqual([]);
  expect(texts['output']).toContain('printed');
  expect(texts['output']).not.toContain('\u001b');
});
