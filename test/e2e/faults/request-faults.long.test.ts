// Runs faults on requests between two programs, and compares the result with the dependency's own log.

import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { readRun } from '../../../src/harness/result/storage/files.ts';

const folder = scenarioFolder('request-faults');

/** The API handles network errors. With PARSES, it reads the body as JSON without a look at the status. */
const SERVER = `const { PORT, PAY, PARSES } = process.env;
require('node:http').createServer(async (request, response) => {
  if (PAY === undefined) return console.log('charged'), response.end('{}');
  const reply = await fetch('http://' + PAY + '/charges', { method: 'POST' }).catch(() => {});
  const text = await reply?.text();
  if (PARSES !== undefined && text !== undefined) JSON.parse(text);
  response.end();
}).listen(PORT, '127.0.0.1');`;

function writeScenario(env: string, faults: string): string {
  writeFileSync(join(folder.path, 'server.cjs'), SERVER);
  const file = join(folder.path, 'shop.scenario.ts');
  writeFileSync(
    file,
    `import { processes } from '@windtunnel/harness/scenario';
    const command = [process.execPath, 'server.cjs'];
    export default {
      name: '${folder.scenario}',
      description: 'An API and its payment provider.',
      system: processes({ pay: { command }, api: { command, env: ({ address }) => ({ PAY: address('pay'), ${env} }) } }),
      loads: { users: { executor: 'constant-vus', vus: 2, duration: '8s', workload: { kind: 'http', url: '/buy' } } },
      recovery: '1s',
      faults: [${faults}],
    };`,
  );
  return file;
}

test("the links' counts in run.json equal the dependency's log", { timeout: 300_000 }, async () => {
  const common = "between: ['api', 'pay'], share: 0.5, at: '3s', duration: '2s'";
  const file = writeScenario('', `{ kind: 'error-status', ${common} }, { kind: 'lost-response', ${common} }`);
  const results = join(folder.path, 'counted');
  const command = folder.start(['run', file, '--results', results]);
  expect((await command.ended).code, command.out() + command.err()).toBe(0);
  const [run = '', log = ''] = ['**/run.json', '**/pay.log'].map((pattern) =>
    join(results, globSync(pattern, { cwd: results })[0] ?? ''),
  );
  const [scenario] = (await readRun(run)).scenarios;
  const { route, calls = 0, answered = 0, lost = 0 } = scenario?.links?.find(({ from }) => from === 'api')?.routes[0] ?? {};
  expect([route, answered > 0, lost > 0]).toEqual(['POST /charges', true, true]);
  expect(readFileSync(log, 'utf8').match(/charged/g)).toHaveLength(calls - answered);
});

test('resilience names a service that dies of an error status', { tags: 'nightly', timeout: 600_000 }, async () => {
  const command = folder.start(['resilience', writeScenario("PARSES: '1'", ''), '--only=error-status', '--results', folder.path]);
  expect((await command.ended).code, command.out() + command.err()).toBe(99);
  expect(command.out()).toContain('dies: api');
});
