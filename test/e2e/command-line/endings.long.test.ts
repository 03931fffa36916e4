// A scenario leaves sockets open in the main thread, as database drivers do.

import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { EXIT } from '../../../src/runtime/exit-code.ts';
import { listen } from '../../../src/runtime/listen.ts';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';

const folder = scenarioFolder('endings');

test.each([
  ['a run', () => ['--results', join(folder.path, 'results'), '--traces', 'off']],
  ['--once', () => ['--once']],
])('%s ends, and calls the functions of onStop while the member still serves', async (_, args) => {
  const server = "require('node:http').createServer((_, response) => response.end('up')).listen(process.env.PORT, '127.0.0.1')";
  writeFileSync(join(folder.path, 'server.cjs'), server);
  const keeping = (name: string) => `async ({ endpoint, onStop }) => {
    globalThis.${name} ??= (onStop(async () => console.error('${name} closed:', await (await fetch('http://' + endpoint)).text())), process.getBuiltinModule('node:net').createServer().listen(0, '127.0.0.1'));
    await fetch('http://' + endpoint);
    return 'leader';
  }`;
  const file = folder.writeOwn(`
    operationTimeout: '2m',
    system: { kind: 'processes', services: { api: { command: [process.execPath, 'server.cjs'], ready: ${keeping('ready')}, role: ${keeping('role')} } } },
    loads: { main: { executor: 'shared-iterations', vus: 1, iterations: 3, workload: { kind: 'function', run: ({ http, pause }) => http.get('/').then(() => pause('100ms')) } } }`);
  const running = folder.start(['run', file, ...args()]);
  expect((await running.ended).code, running.out() + running.err()).toBe(EXIT.passed);
  expect(
    running
      .err()
      .match(/\w+ closed: .*/g)
      ?.sort(),
  ).toEqual(['ready closed: up', 'role closed: up']);
});

test.each([
  [404, EXIT.passed],
  [500, EXIT.error],
])('--once of a k6 script whose request gets %i ends with %i', async (status, code) => {
  await using server = createServer((_, response) => response.writeHead(status).end());
  const file = join(folder.path, 'once.js');
  writeFileSync(
    file,
    `import http from 'k6/http'; export default () => { http.get('http://127.0.0.1:${await listen(server)}/'); };`,
  );
  const running = start(['run', file, '--once']);
  expect((await running.ended).code, running.out() + running.err()).toBe(code);
});
