// Checks that a profiler leaves a server and its own hooks working, and either names the hot function or says why it cannot.

import { join } from 'node:path';
import { build } from 'rolldown';
import { expect, test } from 'vitest';
import { Project } from '../../../src/harness/benchmarks/micro/testing/project.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';
import { profileServer } from './testing/profile-server.ts';
import { findLine, JAVA_PROGRAM, NODE_PROGRAM, OWN_HOOKS, PYTHON_PROGRAM } from './testing/profiled-programs.ts';

const FILES = {
  ...OWN_HOOKS,
  'package.json': '{ "scripts": { "start": "node cluster.cjs" } }',
  'cluster.cjs': "const cluster = require('cluster'); cluster.isPrimary ? cluster.fork() : require('./shop.cjs');",
  'shop.cjs': NODE_PROGRAM,
  'shop.py': PYTHON_PROGRAM,
  'src/shop/Shop.java': JAVA_PROGRAM,
};
const IN_NODE = { name: 'signReport', file: 'shop.cjs', line: findLine(NODE_PROGRAM, 'hot'), inRepository: true };
const IN_PYTHON = { name: 'sign_report', file: 'shop.py', line: findLine(PYTHON_PROGRAM, 'hot'), library: 'json' };
const JAVA = 'JAVA_TOOL_OPTIONS= javac -d classes src/shop/Shop.java && java -cp classes';

test.for<readonly [string, object]>([
  ['python3 shop.py', { hottest: IN_PYTHON }],
  ...nightly<readonly [string, object]>(
    ['gunicorn --preload --workers 2 --threads 2 --bind $BIND:$PORT shop', { hottest: IN_PYTHON }],
    ['npm start --no-update-notifier', { hottest: IN_NODE }],
    [
      `${JAVA} --limit-modules java.instrument,java.management,jdk.httpserver shop.Shop`,
      { problem: expect.stringContaining('no Flight Recorder') },
    ],
  ),
])('%s', { timeout: 120_000 }, async ([command, expected]) => {
  using project = new Project(FILES);
  expect(await profileServer(project.folder, command)).toMatchObject({ body: 'kept', problem: undefined, ...expected });
});

test('a function of a minified bundle has its name and line from the source', async () => {
  using project = new Project(FILES);
  // Compression would inline the function, and its name would be in neither the bundle nor the source map.
  const minify = { compress: false, mangle: { toplevel: true } };
  const output = { file: join(project.folder, 'dist/main.cjs'), format: 'cjs', minify, sourcemap: true } as const;
  await build({ input: join(project.folder, 'shop.cjs'), platform: 'node', output });
  expect(project.read('dist/main.cjs')).not.toContain('signReport');
  expect(await profileServer(project.folder, 'node dist/main.cjs')).toMatchObject({ body: 'kept', hottest: IN_NODE });
});

test('a loop that was optimised before the profile began is not charged to its caller', async () => {
  using project = new Project({
    ...OWN_HOOKS,
    'warm.cjs': `function countPairs(ids) {
  let count = 0;
  for (const a of ids) for (const b of ids) if ((a * b) % 7 === 3) count++;
  return count;
}
const ids = Array.from({ length: 5000 }, (_, id) => id);
for (let round = 0; round < 3; round++) countPairs(ids);
require('node:http').createServer((_, response) => response.end(String(countPairs(ids)))).listen(process.env.PORT, process.env.BIND);`,
  });
  expect(await profileServer(project.folder, 'node warm.cjs')).toMatchObject({ hottest: { name: 'countPairs' } });
});

test('a service with little memory gets no profiler', { tags: 'nightly' }, async () => {
  using project = new Project(FILES);
  const expected = { body: 'kept', hottest: undefined, problem: expect.stringContaining('its memory limit is 64') };
  expect(await profileServer(project.folder, 'node shop.cjs', 64 << 20)).toEqual(expected);
});
