// An application on SQLite without a compose file. Its machine has no Docker, and its project no Testcontainers.

import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import type { Run } from '../../../src/harness/result/schema.ts';
import { listen } from '../../../src/runtime/listen.ts';
import { makeTemporaryFolder } from '../../../src/runtime/temporary-folder.ts';

const USUAL = { timeout: 240_000 };
const NIGHTLY = { ...USUAL, tags: 'nightly' };

const SERVER = `const db = new (require('node:sqlite').DatabaseSync)('notes.db');
require('http').createServer((_, response) => (db.exec('INSERT INTO notes VALUES (1)'), response.end('ok'))).listen(process.env.PORT);`;

const HIDE_TESTCONTAINERS = `require('node:module').registerHooks({
  resolve: (name, context, next) => next(name === 'testcontainers' ? 'testcontainers-is-not-installed' : name, context),
});`;

async function findFreePort(): Promise<number> {
  await using server = createServer();
  return await listen(server);
}

async function makeProject(missingPrograms: readonly string[] = []) {
  const folder = makeTemporaryFolder('alone');
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const name of ['docker', 'docker-compose', ...missingPrograms])
    writeFileSync(join(folder, name), `#!/bin/sh\ntouch "$0.used"; echo 'Operation not permitted' >&2; exit 1`, { mode: 0o755 });
  writeFileSync(join(folder, 'hide.cjs'), HIDE_TESTCONTAINERS);
  const env = {
    PATH: `${folder}:${process.env['PATH']}`,
    DOCKER_HOST: `unix://${folder}/missing.sock`,
    NODE_OPTIONS: `--require ${folder}/hide.cjs`,
  };
  const cwd = join(folder, 'notes');
  mkdirSync(cwd);
  const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text);
  write('server.cjs', SERVER);
  using database = new DatabaseSync(join(cwd, 'notes.db'));
  database.exec('CREATE TABLE notes (id)');
  const run = async (...args: string[]) => {
    const running = start(args, { cwd, env });
    const { code } = await running.ended;
    expect(globSync('docker*.used', { cwd: folder })).toEqual([]);
    const [path] = globSync(join(cwd, 'results/*/run.json'));
    const result = path === undefined ? undefined : (JSON.parse(readFileSync(path, 'utf8')) as Run).scenarios[0];
    return { code, result, output: (running.out() + running.err()).replaceAll(/\s+/g, ' ') };
  };
  const inputs = [
    '--app',
    'node server.cjs',
    '--port',
    String(await findFreePort()),
    '--url',
    '/notes',
    '--vus=1',
    '--duration=1s',
  ];
  return { cwd, write, run, inputs };
}

async function checkRun(missingPrograms: readonly string[]): Promise<string> {
  const { cwd, run, inputs } = await makeProject(missingPrograms);
  const before = readFileSync(join(cwd, 'notes.db'));
  const { code, output, result } = await run('run', ...inputs);
  expect(code, output).toBe(0);
  expect(result?.survey?.routes).toMatchObject([{ name: 'GET /notes', figures: { statements: { max: 1 }, notSeen: ['calls'] } }]);
  expect(output).not.toContain('no queries were counted');
  expect(readFileSync(join(cwd, 'notes.db'))).toEqual(before);
  return output;
}

test("it is surveyed and timed, and the user's database stays unchanged", USUAL, async () => {
  expect(await checkRun([])).not.toContain('seems to need a database');
});

test("an application that works on the user's files can save them at its end", USUAL, async () => {
  const { cwd, run, write, inputs } = await makeProject();
  write('server.cjs', `${SERVER} process.on('SIGTERM', () => (require('fs').writeFileSync('saved', ''), process.exit()));`);
  const { code, output } = await run('run', ...inputs, '--app-files=shared', '--passes=timed');
  expect([code, existsSync(join(cwd, 'saved'))], output).toEqual([0, true]);
});

test('a server that gets no PORT is found at the port that the system chose', NIGHTLY, async () => {
  const { run } = await makeProject();
  const { code, output } = await run('run', '--app=node server.cjs', '--url=/notes', '--vus=1', '--duration=1s');
  expect(code, output).toBe(0);
  expect(output).toMatch(/app listens on the port [3-6]\d{4} /);
});

test('it runs where namespaces are denied', NIGHTLY, async () => {
  expect(await checkRun(['unshare'])).toContain('cannot be fully isolated');
});

test('a gate of counts alone does not pass if no agent sees the queries', USUAL, async () => {
  const { cwd, run, write, inputs } = await makeProject();
  for (const args of ['init -q', 'add .', '-c user.name=test -c user.email=test@example.com commit -qm base'])
    execFileSync('git', args.split(' '), { cwd });
  write('server.cjs', SERVER.replace('INSERT', `${'SELECT 1; '.repeat(20)}INSERT`));
  const withoutAgent = inputs.with(1, 'env -u NODE_OPTIONS node server.cjs');
  const { code, output } = await run('gate', ...withoutAgent, '--base=HEAD', '--counts-only');
  expect(code, output).toBe(96);
  expect(output).toMatch(/no queries were counted, because app uses SQLite.*Leave out --counts-only/);
});

test('a gRPC server gets the calls of a script', NIGHTLY, async () => {
  const { run, write } = await makeProject();
  const port = 50_051;
  write('notes.proto', 'syntax = "proto3"; package notes; message Empty {} service Notes { rpc List(Empty) returns (Empty); }');
  write(
    'server.cjs',
    `require('http2').createServer((request, response) => request.resume().on('end', () => {
      response.setHeader('content-type', 'application/grpc');
      response.addTrailers({ 'grpc-status': '0' });
      response.end(Buffer.alloc(5));
    })).listen(${port}, () => require('net').createServer().listen(40000)); // A tool's port is not taken for the server's.`,
  );
  write(
    'load.js',
    `import grpc from 'k6/net/grpc';
    const client = new grpc.Client();
    client.load([], 'notes.proto');
    export default function () {
      if (__ITER === 0) client.connect('localhost:${port}', { plaintext: true });
      client.invoke('notes.Notes/List', {});
    }`,
  );
  const { code, output, result } = await run(
    'run',
    '--app=node server.cjs',
    '--app-network=private',
    '--script=load.js',
    '--vus=1',
    '--duration=1s',
  );
  expect(code, output).toBe(0);
  expect(result?.survey?.routes).toMatchObject([{ name: expect.stringContaining('notes.Notes/List'), failed: 0 }]);
  expect(result?.totals.ok).toBeGreaterThan(0);
});

test('resilience says that no dependency could fail', NIGHTLY, async () => {
  const { run, inputs } = await makeProject();
  const { code, output } = await run('resilience', ...inputs.filter((arg) => !/^--(vus|duration)/.test(arg)));
  expect(code, output).toBe(96);
  expect(output).toContain('the system has only one service');
});

test.for([
  ['at its start', 1, 'connect();'],
  [
    'for a request',
    99,
    `require('http').createServer((_, response) =>
      connect().on('error', (error) => (console.error(error), response.writeHead(500).end()))).listen(process.env.PORT);`,
  ],
] as const)('a missing database that it needs %s is named', NIGHTLY, async ([, exitCode, source]) => {
  const { run, write, inputs } = await makeProject();
  write('server.cjs', `const connect = () => require('net').connect(${await findFreePort()}, '127.0.0.1'); ${source}`);
  const { code, output, result } = await run('run', ...inputs, '--passes=timed');
  expect(code, output).toBe(exitCode);
  expect([result?.statusReason, result?.notes].join()).toContain('without a compose file the run starts none');
});

test.for([
  ["compose([], { app: { port: PORT } }, { app: { command: 'node late.cjs', files: 'shared' } })"],
  ["processes({ api: { command: ['node', 'late.cjs'], readyWithin: '1h' } })"],
] as const)('the first signal ends the wait for %s', { timeout: 90_000 }, async ([system]) => {
  const { cwd, write } = await makeProject();
  write('late.cjs', "require('fs').writeFileSync('started', ''); require('fs').watch('.');");
  write(
    'late.ts',
    `import { compose, defineScenario, processes } from '@windtunnel/harness/scenario';
    export default defineScenario({
      name: 'late',
      description: 'The server never listens.',
      system: ${system.replace('PORT', String(await findFreePort()))},
      loads: { notes: { executor: 'constant-vus', vus: 1, duration: '1s', workload: { kind: 'http', url: '/' } } },
    });`,
  );
  const running = start(['run', './late.ts'], { cwd });
  onTestFinished(() => void running.child.kill('SIGKILL'));
  await expect.poll(() => existsSync(join(cwd, 'started')), { timeout: 60_000 }).toBe(true);
  running.child.kill('SIGTERM');
  expect((await running.ended).code, running.err()).toBe(105);
});
